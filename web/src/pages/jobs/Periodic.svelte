<script lang="ts">
  // Lists the `conclave once` jobs, each with its latest run.
  import { live } from '../../api/live.svelte';
  import type { OnceJob } from '../../api/types';
  import Ago from '../../parts/Ago.svelte';
  import Command from '../../parts/Command.svelte';
  import List from '../../parts/List.svelte';
  import State from '../../parts/State.svelte';
  import { href } from '../../state/address.svelte';
  import { count, t } from '../../texts/text.svelte';
  import { pollMilliseconds, runStatus } from './runs';

  const jobs = live<OnceJob[]>(() => '/v1/once', { every: pollMilliseconds });
</script>

{#snippet row(job: OnceJob)}
  {const last = $derived(job.Runs[0])}
  <a class="row-link" href={href(['jobs', 'once', ...job.Name.split('/')])}>
    <span class="name cut">{job.Name}</span>
    {#if job.Missed > 0}
      <State status="critical" text={count(job.Missed, 'missed')} />
    {:else if last}
      <State status={runStatus[last.State]} text={t(`run.${last.State}`)} />
    {/if}
    <span class="more cut">{last?.Host}</span>
    <span class="muted more">
      {#if last}<Ago time={last.Began} />{/if}
    </span>
  </a>
{/snippet}

<section class="stack tight" aria-labelledby="once">
  <h2 id="once">{t('once.title')}</h2>
  <List
    from={jobs}
    items={jobs.data ?? []}
    label={t('once.title')}
    filter={t('jobs.filter')}
    name="job"
    words={(one) => [one.Name]}
    filterFrom={12}
    height={48}
    id={(one) => one.Name}
    {row}
  >
    {#snippet none()}
      <div class="card padded stack tight">
        <p class="muted">{t('once.none')}</p>
        <Command text="conclave once -per 24h backup -- ./backup.sh" />
      </div>
    {/snippet}
  </List>
</section>

<style>
  .row-link {
    grid-template-columns: minmax(0, 1.4fr) minmax(0, 1fr) minmax(0, 1.2fr) 8rem;
  }
  @media (max-width: 800px) {
    .row-link {
      grid-template-columns: minmax(0, 1fr) auto;
    }
    .more {
      display: none;
    }
  }
</style>
