<script lang="ts">
  // Status transitions of the checks of a node or service instance, with the check output at the
  // time.
  import { changes, type Change } from '../../api/changes.svelte';
  import type { Check, Status } from '../../api/types';
  import Ago from '../../parts/Ago.svelte';
  import State from '../../parts/State.svelte';
  import Trouble from '../../parts/Trouble.svelte';
  import { number, t } from '../../texts/text.svelte';

  interface Props {
    node: string;
    service?: string;
    id?: string;
  }
  let { node, service = '', id = '' }: Props = $props();

  const found = changes(() => {
    const query = new URLSearchParams({ on: `check:${node}` });
    if (service) query.append('on', `check:${service}`);
    const [place, own] = [node, id].map((name) => JSON.stringify(name));
    query.set('filter', `Node == ${place} and (ServiceID == "" or ServiceID == ${own})`);
    return query;
  }, true);

  const most = 20;
  let isAllShown = $state(false);
  const before = (change: Change) => (change.Old as Partial<Check> | undefined)?.Status;
  const transitions = $derived(
    found.list.flatMap((change) => {
      const check = (change.New ?? change.Old) as Partial<Check> | undefined;
      // This check is a request to the agent. The removed maintenance has a row of its own.
      if (check?.CheckID?.startsWith('_maintenance_end:')) return [];
      const isTransition = change.Change === 'delete' || check?.Status !== before(change);
      return check && isTransition ? [{ change, check }] : [];
    }),
  );
</script>

<section class="stack tight" aria-labelledby="history">
  <h2 id="history">{t('checks.history')}</h2>
  {#if found.problem}<Trouble problem={found.problem} />{/if}
  {#if transitions.length > 0}
    <ol class="card">
      {#each isAllShown ? transitions : transitions.slice(0, most) as { change, check } (change.ID + check.CheckID)}
        <li>
          {#if change.Change === 'delete'}
            <span class="muted">{t('checks.removed')}</span>
          {:else}
            <State status={check.Status as Status} />
          {/if}
          <span class="what">
            {check.Name || check.CheckID}
            {#if change.Change === 'set' && check.Output}
              <span class="muted">· {check.Output}</span>
            {/if}
          </span>
          <span class="muted">
            {#if change.Time}<Ago time={change.Time} />{/if}
          </span>
        </li>
      {/each}
    </ol>
    {#if !isAllShown && transitions.length > most}
      <button class="plain" onclick={() => (isAllShown = true)}>
        {t('common.more', { count: number(transitions.length - most) })}
      </button>
    {/if}
  {:else if found.isLive}
    <p class="card padded muted">{t('checks.history.none')}</p>
  {/if}
</section>

<style>
  li {
    display: grid;
    grid-template-columns: 6rem minmax(0, 1fr) auto;
    align-items: baseline;
    gap: 4px 12px;
    padding: 8px 16px;
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  .what {
    display: -webkit-box;
    overflow: hidden;
    overflow-wrap: anywhere;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 2;
    line-clamp: 2;
  }
  @media (max-width: 600px) {
    li {
      grid-template-columns: minmax(0, 1fr) auto;
    }
    .what {
      grid-row: 2;
      grid-column: 1 / -1;
    }
  }
</style>
