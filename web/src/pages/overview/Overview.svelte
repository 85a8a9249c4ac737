<script lang="ts">
  // Cluster health at a glance, with the cause of each problem.
  import { remoteDatacenter } from '../../api/datacenter';
  import { live } from '../../api/live.svelte';
  import type {
    AutopilotState,
    BackupReport,
    Check,
    Federation,
    Metrics,
    RecentMetrics,
    Self,
    ServiceSummary,
    VerificationReport,
  } from '../../api/types';
  import Heading from '../../parts/Heading.svelte';
  import State from '../../parts/State.svelte';
  import { href } from '../../state/address.svelte';
  import { bytes, count, duration, number, t } from '../../texts/text.svelte';
  import { alarms, gauge, headline, mean, rate } from './alarms';
  import Backups from './Backups.svelte';
  import Datacenters from './Datacenters.svelte';
  import Figure from './Figure.svelte';
  import LastHour from './LastHour.svelte';
  import Servers from './Servers.svelte';
  import Verification from './Verification.svelte';

  const autopilot = live<AutopilotState>(() => '/v1/operator/autopilot/state', { every: 3000 });
  const federation = live<Federation>(() => '/v1/operator/datacenters', { every: 3000 });
  const recent = live<RecentMetrics>(() => '/v1/operator/recent-metrics', { every: 10_000 });
  const backup = live<BackupReport>(() => '/v1/operator/backup', { every: 5000 });
  const verification = live<VerificationReport>(() => '/v1/operator/verification', { every: 5000 });
  const own = (path: string) => () => (remoteDatacenter ? undefined : path);
  const metrics = live<Metrics>(own('/v1/agent/metrics'), { every: 5000 });
  const self = live<Self>(own('/v1/agent/self'), { every: 60_000 });
  const services = live<ServiceSummary[]>(() => '/v1/internal/ui/services');

  const checks = live<Check[]>(() => '/v1/health/state/critical');

  const name = $derived(self.data?.Config.NodeName ?? '');
  const found = $derived(
    alarms({
      servers: autopilot.data,
      federation: federation.data,
      backup: backup.data,
      verification: verification.data,
      metrics: metrics.data,
      services: services.data,
      checks: checks.data,
      node: name,
    }),
  );
  const alarmsMax = 6;
  let isAllShown = $state(false);
  /** Avoids reporting a healthy cluster when the token cannot read its status. */
  const isKnown = $derived(found.length > 0 || (!!autopilot.data && !!services.data));
  const servers = $derived(Object.keys(autopilot.data?.Servers ?? {}).length);
  const free = $derived(gauge(metrics.data, 'conclave.disk.free_bytes'));
  const size = $derived(gauge(metrics.data, 'conclave.disk.size_bytes'));
  const latency = $derived(mean(metrics.data, 'consul.raft.commitTime'));

  const contents = [
    ['services', 'consul.state.services', 'services'],
    ['services', 'consul.state.service_instances', 'instances'],
    ['nodes', 'consul.state.nodes', 'nodes'],
    ['keys', 'consul.state.kv_entries', 'keys'],
    ['locks', 'consul.state.sessions', 'sessions'],
  ] as const;
</script>

<Heading title={t('nav.overview')} />

{#if isKnown}
  <section class="card" aria-labelledby="state">
    <div class="head">
      <State status={found[0]?.status ?? 'passing'} small />
      <h2 id="state">{headline(found)}</h2>
    </div>
    {#if found.length === 0}
      <p class="well muted">
        {servers === 1 ? t('overview.single') : t('overview.well.hint')}
      </p>
    {:else}
      <ul>
        {#each isAllShown ? found : found.slice(0, alarmsMax) as alarm (alarm.id)}
          <li>
            <State status={alarm.status} small />
            <div>
              {#if alarm.href}<a href={alarm.href}>{alarm.title}</a>{:else}<b>{alarm.title}</b>{/if}
              <p class="muted">{alarm.hint}</p>
            </div>
          </li>
        {/each}
      </ul>
      {#if !isAllShown && found.length > alarmsMax}
        <button class="plain rest" onclick={() => (isAllShown = true)}>
          {t('overview.alarm.rest', { count: number(found.length - alarmsMax) })}
        </button>
      {/if}
    {/if}
  </section>
{/if}

<LastHour {recent} />

{#if backup.data || verification.data}
  <div class="safety">
    {#if backup.data}<Backups report={backup.data} />{/if}
    {#if verification.data}<Verification report={verification.data} />{/if}
  </div>
{/if}

{#if metrics.data}
  <dl class="figures">
    {#if !recent.data && recent.problem}
      <Figure
        label={t('overview.writes')}
        value={number(rate(metrics.data, 'consul.raft.apply'), 1)}
      />
      <Figure
        label={t('overview.latency')}
        value={latency === undefined ? '–' : duration(latency)}
      />
    {/if}
    {#if free !== undefined && size}
      <Figure
        label={t('overview.disk')}
        value={bytes(free)}
        hint={t('overview.of', { total: bytes(size) })}
      />
    {/if}
    {#if autopilot.data}
      <Figure
        label={t('overview.tolerance')}
        value={number(autopilot.data.FailureTolerance)}
        hint={t('overview.of', { total: number(servers) })}
        isBad={servers >= 2 && autopilot.data.FailureTolerance === 0}
      />
    {/if}
  </dl>
{/if}

<Servers {autopilot} />

{#if federation.data}<Datacenters federation={federation.data} />{/if}

<!-- Only servers count the objects. -->
{#if gauge(metrics.data, 'consul.state.nodes') !== undefined}
  <section class="stack tight" aria-labelledby="contents">
    <h2 id="contents">{t('overview.catalog')}</h2>
    <ul class="contents">
      {#each contents as [page, metric, thing] (metric)}
        {const value = $derived(gauge(metrics.data, metric))}
        {#if value !== undefined}
          <li><a class="card" href={href([page])}>{count(value, thing)}</a></li>
        {/if}
      {/each}
    </ul>
    {#if name}<p class="muted">{t('overview.measured', { name })}</p>{/if}
  </section>
{/if}

<style>
  .rest {
    margin: 0 0 8px 32px;
    color: var(--accent);
  }
  .head {
    display: flex;
    align-items: center;
    gap: 10px;
    padding: 14px 16px;
  }
  .well {
    padding: 0 16px 14px 40px;
  }
  li {
    display: flex;
    gap: 10px;
  }
  section > ul:not(.contents) > li {
    align-items: baseline;
    padding: 10px 16px;
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
  section > ul > li a:not(.card) {
    font-weight: 600;
  }
  .safety {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(22rem, 100%), 1fr));
    gap: 12px;
  }
  .figures {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(8.25rem, 1fr));
    gap: 12px;
  }
  .contents {
    display: flex;
    flex-wrap: wrap;
    gap: 8px;
  }
  .contents a {
    display: block;
    padding: 6px 14px;
    text-decoration: none;
  }
  .contents a:hover {
    background: var(--hover);
  }
</style>
