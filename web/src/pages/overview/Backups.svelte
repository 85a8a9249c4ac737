<script lang="ts">
  // The state of scheduled backups, or the command that turns them on.
  import type { BackupReport } from '../../api/types';
  import Ago from '../../parts/Ago.svelte';
  import Command from '../../parts/Command.svelte';
  import State from '../../parts/State.svelte';
  import { bytes, moment, number, t } from '../../texts/text.svelte';
  import { backupState } from './safety';

  let { report }: { report: BackupReport } = $props();
  const { kind, status } = $derived(backupState(report));
</script>

<section class="card padded stack tight" aria-labelledby="backups">
  <div class="row apart">
    <h2 id="backups">{t('backups.title')}</h2>
    <State {status} text={t(`backups.state.${kind}`)} />
  </div>
  {#if report.Enabled && report.Schedule}
    {const { Destination, Interval, Retain, PublicKey } = $derived(report.Schedule)}
    <dl class="facts">
      <dt>{t('backups.last')}</dt>
      <dd>
        {#if report.Last}
          <Ago time={report.Last.Time} /> · {bytes(report.Last.Bytes)} · {report.Last.Server}
        {:else}
          {t('common.none')}
        {/if}
      </dd>
      {#if report.Running}
        <dt>{t('backups.running')}</dt>
        <dd>{t(`backups.phase.${report.Running.Phase}`)} · {bytes(report.Running.DoneBytes)}</dd>
      {/if}
      {#if report.Test}
        <dt>{t('backups.test')}</dt>
        <dd>
          <Ago time={report.Test.Time} /> ·
          {report.Test.Error || t(report.Test.Built ? 'backups.built' : 'backups.compared')}
        </dd>
      {/if}
      {#if report.Restorable?.length}
        <dt>{t('backups.moments')}</dt>
        <dd>
          {#each report.Restorable.toReversed() as { From, Until }, index (index)}
            <div>{moment(new Date(From))} – {moment(new Date(Until))}</div>
          {/each}
        </dd>
      {:else if report.RestorableUntil}
        <dt>{t('backups.until')}</dt>
        <dd>{moment(new Date(report.RestorableUntil))}</dd>
      {/if}
      <dt>{t('backups.destination')}</dt>
      <dd>
        <span class="code">{Destination}</span>
        {#if PublicKey}<span class="tag">{t('backups.encrypted')}</span>{/if}
      </dd>
      <dt>{t('backups.schedule')}</dt>
      <dd>{t('backups.every', { interval: Interval, count: number(Retain) })}</dd>
    </dl>
  {:else}
    <p class="muted">{t('backups.off')}</p>
    <Command text="conclave backup schedule -to s3://BUCKET/conclave" />
  {/if}
</section>
