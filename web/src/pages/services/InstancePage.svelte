<script lang="ts">
  // One service instance with its checks, details and actions.
  import { pathOf } from '../../api/client';
  import { endpoint, isMaintenance } from '../../api/health';
  import { live } from '../../api/live.svelte';
  import type { Instance, Traffic } from '../../api/types';
  import Absent from '../../parts/Absent.svelte';
  import Facts from '../../parts/Facts.svelte';
  import Heading from '../../parts/Heading.svelte';
  import Health from '../../parts/Health.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import { href } from '../../state/address.svelte';
  import { number, t } from '../../texts/text.svelte';
  import CheckHistory from './CheckHistory.svelte';
  import Checks from './Checks.svelte';
  import InstanceActions from './InstanceActions.svelte';

  interface Props {
    name: string;
    node: string;
    id: string;
  }
  let { name, node, id }: Props = $props();

  const instances = live<Instance[]>(() => `/v1/health/service/${pathOf(name)}`);
  const found = $derived(
    instances.data?.find((one) => one.Node.Node === node && one.Service.ID === id),
  );
  const others = $derived(href(['services', name]));
  const traffic = live<Traffic>(() => `/v1/internal/ui/traffic/${pathOf(name)}`);
  const verdict = $derived(
    traffic.data?.Instances.find((one) => one.Node === node && one.ID === id),
  );
  const zone = $derived(found?.Service.Locality?.Zone);

  function zoneText(own: string): string {
    const lower = own.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
    const report = traffic.data?.Zones.find((one) => one.Zone === lower);
    if (!report) return own;
    return t(report.LeftBy.length === 0 ? 'instance.zone.enough' : 'instance.zone.short', {
      zone: own,
      healthy: number(report.Healthy),
      all: number(report.Registered),
      other: number(report.HealthyElsewhere),
      ways: report.LeftBy.join(', '),
    });
  }
</script>

<Heading title="{name} · {node}" above={{ text: t('instance.others', { name }), href: others }}>
  {#snippet aside()}
    {#if found}<Health checks={found.Checks} />{/if}
  {/snippet}
  {#snippet actions()}
    {#if found}<InstanceActions instance={found} />{/if}
  {/snippet}
</Heading>

<Loaded from={instances}>
  {#snippet children()}
    {#if found}
      <div class="columns">
        <div class="stack">
          {#if verdict?.Panic}
            <Note kind="warn" title={t('traffic.panic')} text={t('traffic.panic.hint')} />
          {/if}
          {#if verdict && verdict.Traffic !== 'served'}
            {const getsNone = $derived(['critical', 'maintenance'].includes(verdict.Traffic))}
            <Note
              kind="warn"
              title={t(getsNone ? 'traffic.none' : 'traffic.no-xds')}
              text={t(`traffic.${verdict.Traffic}`)}
            >
              {#if found.Checks.some((check) => isMaintenance(check) && !check.ServiceID)}
                <a href={href(['nodes', node])}>{t('maintenance.of-node', { node })}</a>
              {/if}
            </Note>
          {/if}
          <section class="stack tight" aria-labelledby="checks">
            <h2 id="checks">{t('service.checks')}</h2>
            {#if found.Checks.length > 0}
              <Checks checks={found.Checks} />
            {:else}
              <p class="card padded muted">{t('instance.no-checks')}</p>
            {/if}
          </section>
          <CheckHistory {node} service={name} {id} />
        </div>
        <section class="stack tight" aria-labelledby="about">
          <h2 id="about">{t('common.details')}</h2>
          <div class="card padded stack">
            <dl class="facts">
              <dt>{t('service.address')}</dt>
              <dd class="code">{endpoint(found)}</dd>
              {#if found.Service.Ports}
                <dt>{t('instance.ports')}</dt>
                <dd class="code">
                  {found.Service.Ports.map((one) => `${one.Name} ${one.Port}`).join(', ')}
                </dd>
              {/if}
              {#if zone}
                <dt>{t('instance.zone')}</dt>
                <dd>{zoneText(zone)}</dd>
              {/if}
              <dt>{t('service.node')}</dt>
              <dd><a href={href(['nodes', node])}>{node}</a></dd>
              <dt>{t('instance.id')}</dt>
              <dd class="code">{found.Service.ID}</dd>
              <dt>{t('services.tags')}</dt>
              <dd>
                {#each found.Service.Tags as tag (tag)}
                  <span class="tag">{tag}</span>{' '}
                {:else}
                  {t('common.none')}
                {/each}
              </dd>
            </dl>
            {#if Object.keys(found.Service.Meta ?? {}).length > 0}
              <h3>{t('instance.meta')}</h3>
              <Facts of={found.Service.Meta} />
            {/if}
          </div>
        </section>
      </div>
    {:else}
      <Absent from={instances}>
        <Note title={t('instance.missing')} text={t('instance.missing.hint')}>
          <a href={others}>{t('instance.others', { name })}</a>
        </Note>
      </Absent>
    {/if}
  {/snippet}
</Loaded>
