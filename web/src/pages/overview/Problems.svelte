<script lang="ts">
  // Presents the problems that the servers report. The page has no rules of its own.
  import { connection } from '../../api/connection.svelte';
  import { datacenterHref } from '../../api/datacenter';
  import { live, polled } from '../../api/live.svelte';
  import { token } from '../../api/token.svelte';
  import type { ClusterProblem, ProblemReport } from '../../api/types';
  import { panels } from '../../frame/panels.svelte';
  import Ago from '../../parts/Ago.svelte';
  import Command from '../../parts/Command.svelte';
  import State from '../../parts/State.svelte';
  import Trouble from '../../parts/Trouble.svelte';
  import { href } from '../../state/address.svelte';
  import { objectHref } from '../../state/links';
  import { count, number, t } from '../../texts/text.svelte';
  import Sentences from './Sentences.svelte';

  const report = live<ProblemReport>(() => '/v1/operator/problems', polled);
  const problems = $derived(report.data?.Problems ?? []);
  /** A proxy may answer with something that is no report. */
  const isInvalid = $derived(report.data !== undefined && !Array.isArray(report.data?.Problems));
  /** The last report stays on the page after a failure, but it may no longer be true. */
  const isUnknown = $derived(!!report.problem || !!connection.lostSince || isInvalid);

  const shownAtFirst = 4;
  let isAllShown = $state(false);
  const shown = $derived(isAllShown ? problems : problems.slice(0, shownAtFirst));

  const pages: Partial<Record<string, (name: string) => string>> = {
    ...objectHref,
    datacenter: (name) => datacenterHref(name, 'overview'),
  };
  function hrefOf({ Kind, Object: name }: ClusterProblem): string {
    return (name && pages[Kind]?.(name)) || href(['operations']);
  }
</script>

{#if report.data || isUnknown}
  <section class="card" aria-labelledby="state">
    <div class="head">
      {#if isUnknown}
        <State status="warning" small />
        <h2 id="state">{t('overview.unknown')}</h2>
      {:else if problems[0]}
        <State status={problems[0].Severity} small />
        <h2 id="state">{count(problems.length, 'overview.attention')}</h2>
      {:else}
        <State status="passing" small />
        <h2 id="state">{t('overview.well')}</h2>
      {/if}
      {#if report.data?.CheckedAt}
        <span class="checked muted">
          {t('overview.checked')}
          <Ago time={report.data.CheckedAt} />
        </span>
      {/if}
    </div>
    {#if report.problem}<div class="trouble"><Trouble problem={report.problem} /></div>{/if}
    {#if problems.length > 0}
      {#if isUnknown}<p class="hint muted">{t('overview.unknown.last')}</p>{/if}
      <ul>
        {#each shown as problem}
          <li>
            <State status={problem.Severity} small />
            <div class="what">
              <div class="row">
                <a href={hrefOf(problem)}>{problem.Object || t('overview.cluster')}</a>
                <span class="tag" lang="en">{problem.Name}</span>
                {#if problem.Since}
                  <span class="muted">{t('overview.since')} <Ago time={problem.Since} /></span>
                {/if}
              </div>
              <p><Sentences text={problem.Evidence} /></p>
              {#if problem.Remedy}<p class="muted"><Sentences text={problem.Remedy} /></p>{/if}
            </div>
            {#if /^export \w+_HTTP_TOKEN=/.test(problem.Command ?? '')}
              <!-- A shell's variable does not reach the browser. -->
              <div class="command">
                <button onclick={() => panels.show('login')}>
                  {token.isAnonymous ? t('login.open') : t('login.other')}
                </button>
              </div>
            {:else if problem.Command}
              <div class="command"><Command text={problem.Command} /></div>
            {/if}
          </li>
        {/each}
      </ul>
      {#if shown.length < problems.length}
        <button class="plain rest" onclick={() => (isAllShown = true)}>
          {t('overview.rest', { count: number(problems.length - shown.length) })}
        </button>
      {/if}
    {/if}
    {#if report.data?.Notes?.length}
      <div class="notes muted">
        {#each report.data.Notes as note}<p><Sentences text={note} /></p>{/each}
      </div>
    {/if}
  </section>
{/if}

<style>
  .head {
    display: flex;
    align-items: center;
    gap: 10px;
    padding: 14px 16px;
  }
  .checked {
    margin-inline-start: auto;
    text-align: end;
  }
  .notes {
    padding: 10px 16px 10px 40px;
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
  .hint {
    padding: 0 16px 14px 40px;
  }
  .trouble {
    padding: 0 16px 16px;
  }
  li {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr) minmax(0, 19rem);
    align-items: baseline;
    gap: 6px 10px;
    padding: 10px 16px;
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
  .row {
    row-gap: 0;
  }
  a {
    font-weight: 600;
  }
  .what p {
    white-space: pre-line;
  }
  .command {
    align-self: start;
  }
  .rest {
    margin: 0 0 8px 32px;
    color: var(--accent);
  }
  @media (max-width: 1000px) {
    li {
      grid-template-columns: auto minmax(0, 1fr);
    }
    .command {
      grid-column: 2;
    }
  }
</style>
