<script lang="ts">
  // One node with its services, checks and sessions.
  import { pathOf } from '../../api/client';
  import { byStatus, worst } from '../../api/health';
  import { live } from '../../api/live.svelte';
  import type {
    CatalogNode,
    CatalogService,
    Check,
    SecurityReport,
    Session,
  } from '../../api/types';
  import Absent from '../../parts/Absent.svelte';
  import Facts from '../../parts/Facts.svelte';
  import Heading from '../../parts/Heading.svelte';
  import Health from '../../parts/Health.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import { href } from '../../state/address.svelte';
  import { t } from '../../texts/text.svelte';
  import CheckHistory from '../services/CheckHistory.svelte';
  import Checks from '../services/Checks.svelte';
  import Maintenance from '../services/Maintenance.svelte';

  let { name }: { name: string } = $props();

  interface Found {
    Node: CatalogNode | null;
    Services: CatalogService[] | null;
  }
  const path = $derived(pathOf(name));
  const found = live<Found>(() => `/v1/catalog/node-services/${path}`);
  const checks = live<Check[]>(() => `/v1/health/node/${path}`);
  const sessions = live<Session[]>(() => `/v1/session/node/${path}`, { every: 10_000 });
  const security = live<SecurityReport>(() => '/v1/operator/security', { every: 60_000 });
  const release = $derived(
    security.data?.Nodes?.find((one) => one.ID === found.data?.Node?.ID)?.Version,
  );
  /** `consul-version` is the version of the API, which a reader would take for the release. */
  const meta = $derived(
    Object.entries(found.data?.Node?.Meta ?? {}).filter(([key]) => key !== 'consul-version'),
  );

  const all = $derived(checks.data ?? []);
  const own = $derived(all.filter((check) => !check.ServiceID));
  /** A check of the node counts for each of its instances. */
  const checksOf = (service: CatalogService) =>
    all.filter((check) => !check.ServiceID || check.ServiceID === service.ID);
  const stateOf = (service: CatalogService) => worst(checksOf(service));
  const services = $derived([...(found.data?.Services ?? [])].sort(byStatus(stateOf)));
</script>

<Heading title={name} above={{ text: t('nodes.title'), href: href(['nodes']) }}>
  {#snippet aside()}
    {#if found.data?.Node && checks.data}<Health checks={own} />{/if}
  {/snippet}
  {#snippet actions()}
    {#if found.data?.Node && checks.data && name !== 'agentless'}<Maintenance
        {name}
        node={name}
        checks={own}
      />{/if}
  {/snippet}
</Heading>

<Loaded from={found}>
  {#snippet children(data)}
    {#if !data.Node}
      <Absent from={found}>
        <Note title={t('node.missing', { name })} text={t('node.missing.hint')} />
      </Absent>
    {:else}
      <div class="columns">
        <div class="stack">
          <section class="stack tight" aria-labelledby="services">
            <h2 id="services">{t('node.services')}</h2>
            {#if services.length > 0}
              <ul class="card">
                {#each services as service (service.ID)}
                  <li>
                    <a
                      class="row-link"
                      href={href(['services', service.Service, name, ...service.ID.split('/')])}
                    >
                      <span class="name cut">{service.Service}</span>
                      <span><Health checks={checksOf(service)} /></span>
                      <span class="id code muted cut">
                        {service.ID === service.Service ? '' : service.ID}
                      </span>
                      <span class="port code muted">
                        {service.Port > 0 ? `:${service.Port}` : ''}
                      </span>
                    </a>
                  </li>
                {/each}
              </ul>
            {:else}
              <Absent from={found}><p class="card padded muted">{t('node.no-services')}</p></Absent>
            {/if}
          </section>
          <section class="stack tight" aria-labelledby="checks">
            <h2 id="checks">{t('node.checks')}</h2>
            {#if own.length > 0}
              <Checks checks={own} />
            {:else if checks.data}
              <p class="card padded muted">{t('node.no-checks')}</p>
            {/if}
          </section>
          <CheckHistory node={name} />
        </div>
        <div class="stack">
          <section class="stack tight" aria-labelledby="about">
            <h2 id="about">{t('common.details')}</h2>
            <div class="card padded stack">
              <Facts
                of={{
                  [t('nodes.address')]: data.Node.Address,
                  [t('node.id')]: data.Node.ID,
                  ...(release && { [t('node.release')]: release }),
                }}
              />
              {#if meta.length > 0}
                <h3>{t('instance.meta')}</h3>
                <Facts of={Object.fromEntries(meta)} />
              {/if}
            </div>
          </section>
          {#if sessions.data}
            <section class="stack tight" aria-labelledby="sessions">
              <h2 id="sessions">{t('node.sessions')}</h2>
              <ul class="card">
                {#each sessions.data as session (session.ID)}
                  <li class="session">
                    <a href={href(['locks'], { filter: session.ID })}>
                      {session.Name || t('locks.unnamed')}
                    </a>
                    <span class="code muted cut">{session.ID}</span>
                  </li>
                {:else}
                  <li class="session muted">
                    {t(sessions.isPartial ? 'hidden.all' : 'node.no-sessions')}
                  </li>
                {/each}
              </ul>
            </section>
          {/if}
        </div>
      </div>
    {/if}
  {/snippet}
</Loaded>

<style>
  li + li {
    border-top: 1px solid var(--line);
  }
  .row-link {
    grid-template-columns: minmax(0, 1.4fr) 8rem minmax(0, 1fr) 4rem;
    min-height: 44px;
  }
  .port {
    text-align: end;
  }
  .session {
    display: grid;
    padding: 10px 16px;
  }
  @media (max-width: 600px) {
    .row-link {
      grid-template-columns: minmax(0, 1fr) auto;
    }
    .id,
    .port {
      display: none;
    }
  }
</style>
