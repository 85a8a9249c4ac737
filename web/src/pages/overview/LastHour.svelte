<script lang="ts">
  // The cluster's main figures of the last hour, as the servers keep them.
  import type { Live } from '../../api/live.svelte';
  import type { MetricsPoint, RecentMetrics } from '../../api/types';
  import { count, duration, t } from '../../texts/text.svelte';
  import { timelineOf } from './chart';
  import Chart, { type Series } from './Chart.svelte';

  let { recent }: { recent: Live<RecentMetrics> } = $props();

  let cursor = $state<number>();
  const points = $derived(recent.data?.Points ?? []);
  const changes = $derived(points.reduce((sum, point) => sum + point.LeaderChanges, 0));

  const writes: Series[] = [{ colour: 'var(--accent)', value: (one) => one.WritesPerSecond }];
  const latency: Series[] = [
    { name: 'p50', colour: 'var(--accent)', value: (one) => one.LatencyP50Ms },
    { name: 'p99', colour: 'var(--code-word)', value: (one) => one.LatencyP99Ms },
  ];
  const kinds: Series[] = $derived([
    { name: t('hour.queries'), colour: 'var(--accent)', value: (one) => one.BlockingQueries },
    { name: t('hour.streams'), colour: 'var(--code-word)', value: (one) => one.Streams },
    { name: 'etcd', colour: 'var(--code-number)', value: (one) => one.EtcdWatches },
    { name: 'ZooKeeper', colour: 'var(--muted)', value: (one) => one.ZooKeeperWatches },
  ]);
  const watchers = $derived(kinds.filter(({ value }, at) => at === 0 || points.some(value)));
  const checks: Series[] = $derived([
    { name: t('status.warning'), colour: 'var(--amber)', value: (one) => one.ChecksWarning },
    { name: t('status.critical'), colour: 'var(--bad)', value: (one) => one.ChecksCritical },
  ]);
  const elections: Series[] = [{ colour: 'var(--accent)', value: (one) => one.LeaderChanges }];

  function leadership({ HasLeader, Leader: name, LeaderChanges }: MetricsPoint): string {
    const leader = HasLeader ? name && t('hour.leader', { name }) : t('hour.leaderless');
    const total = t('hour.changes.total', { changes: count(changes, 'hour.changes') });
    const counted = cursor === undefined ? total : count(LeaderChanges, 'hour.changes');
    return [counted, leader].filter(Boolean).join(' · ');
  }
</script>

<section class="stack tight" aria-labelledby="hour">
  <h2 id="hour">{t('hour.title')}</h2>
  {#if recent.data}
    {const timeline = $derived(
      timelineOf(points, recent.data.UnixTime, recent.data.IntervalSeconds),
    )}
    {const all = $derived({ timeline, points })}
    <div class="charts">
      <Chart {...all} bind:cursor title={t('overview.writes')} series={writes} />
      <Chart
        {...all}
        bind:cursor
        title={t('overview.latency')}
        series={latency}
        format={duration}
      />
      <Chart {...all} bind:cursor title={t('hour.watchers')} series={watchers} />
      <Chart {...all} bind:cursor title={t('hour.checks')} series={checks} />
      <Chart
        {...all}
        bind:cursor
        title={t('hour.elections')}
        series={elections}
        isCount
        describe={leadership}
        isBad={(point) => !point.HasLeader}
      />
    </div>
    {#if points.length === 0}<p class="muted">{t('hour.empty')}</p>{/if}
    {#each recent.data.Unanswered as { Node: name, Error: reason } (name)}
      <p class="muted note">{t('hour.unanswered', { name, reason })}</p>
    {/each}
  {:else if recent.problem?.isForbidden}
    <p class="muted">{t('hour.forbidden')}</p>
  {:else if recent.problem?.status === 404}
    <p class="muted">{t('hour.unsupported')}</p>
  {:else if recent.problem}
    <p class="muted note">{recent.problem.message}</p>
  {:else}
    <p class="muted loading" role="status">{t('common.loading')}</p>
  {/if}
</section>

<style>
  section {
    --amber: light-dark(#bf8700, #e5b454); /* As a thin line, --warn is too close to --bad. */
    container-type: inline-size;
  }
  .charts {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 12px;
  }
  .note {
    overflow-wrap: anywhere;
  }
  @container (min-width: 32rem) {
    .charts {
      grid-template-columns: repeat(6, minmax(0, 1fr));
    }
    .charts > :global(*) {
      grid-column: span 3;
    }
    .charts > :global(:first-child) {
      grid-column: span 6;
    }
  }
  @container (min-width: 52rem) {
    .charts > :global(:first-child) {
      grid-column: span 3;
    }
    .charts > :global(:nth-child(n + 3)) {
      grid-column: span 2;
    }
  }
</style>
