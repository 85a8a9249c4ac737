<script lang="ts">
  // The result of the last comparison of the replicas.
  import type { VerificationReport } from '../../api/types';
  import Ago from '../../parts/Ago.svelte';
  import Command from '../../parts/Command.svelte';
  import State from '../../parts/State.svelte';
  import { t } from '../../texts/text.svelte';
  import { verdictStatus } from './safety';

  let { report }: { report: VerificationReport } = $props();
  const last = $derived(report.Last);
</script>

<section class="card padded stack tight" aria-labelledby="verification">
  <div class="row apart">
    <h2 id="verification">{t('verification.title')}</h2>
    {#if last}
      <State status={verdictStatus[last.Result]} text={t(`verification.result.${last.Result}`)} />
    {/if}
  </div>
  {#if last || report.Running || report.NextAt}
    <dl class="facts">
      {#if last}
        <dt>{t('verification.last')}</dt>
        <dd><Ago time={report.EndedAt} /></dd>
        {#each last.Servers as { ID, Name, Status, Problem, Ranges } (ID)}
          {#if Status !== 'agrees'}
            <dt>{Name || ID}</dt>
            <dd>
              {t(`verification.server.${Status}`)}
              {#each new Set(Ranges.map((range) => range.Table)) as table (table)}
                <span class="tag">{table}</span>{' '}
              {/each}
              {#if Problem}<p class="muted">{Problem}</p>{/if}
            </dd>
          {/if}
        {/each}
        {#if last.Result !== 'passed' && report.PassedAt}
          <dt>{t('verification.passed')}</dt>
          <dd><Ago time={report.PassedAt} /></dd>
        {/if}
      {/if}
      {#if report.Running}
        <dt>{t('backups.running')}</dt>
        <dd>{report.Running.Percent}%</dd>
      {:else if report.NextAt}
        <dt>{t('verification.next')}</dt>
        <dd><Ago time={report.NextAt} /></dd>
      {/if}
    </dl>
  {/if}
  {#if !report.Running && (!last || !report.NextAt)}
    <p class="muted">{t(report.NextAt ? 'verification.never' : 'verification.unscheduled')}</p>
    <Command text="conclave operator verify" />
  {/if}
</section>
