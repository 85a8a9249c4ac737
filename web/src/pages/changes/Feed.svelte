<script lang="ts">
  // A live feed of all changes and their authors.
  import { changeKinds, changes, type Change, type ChangeKind } from '../../api/changes.svelte';
  import { token } from '../../api/token.svelte';
  import By from '../../parts/By.svelte';
  import Expression from '../../parts/Expression.svelte';
  import Filter from '../../parts/Filter.svelte';
  import Heading from '../../parts/Heading.svelte';
  import Note from '../../parts/Note.svelte';
  import Rows from '../../parts/Rows.svelte';
  import Trouble from '../../parts/Trouble.svelte';
  import { address } from '../../state/address.svelte';
  import { t, words } from '../../texts/text.svelte';
  import ChangeDialog from './ChangeDialog.svelte';
  import { summaryOf } from './objects';
  import Sources from './Sources.svelte';

  const kinds = $derived(
    changeKinds.filter((kind) => address.query('kinds').split(',').includes(kind)),
  );
  const name = $derived(address.query('name').trim());
  const expression = $derived(address.query('expression'));
  const by = $derived(address.query('by'));

  /** Debounce delay for the filter, so that partial input sends no request. */
  const pauseMilliseconds = 300;
  let asked = $state.raw<URLSearchParams>();
  let pause = 0;
  $effect(() => {
    const query = new URLSearchParams();
    const subject = name && (name.endsWith('*') ? name : `${name}*`);
    const chosen = kinds.length > 0 || !subject ? kinds : changeKinds;
    for (const kind of chosen) query.append('on', subject ? `${kind}:${subject}` : kind);
    if (expression) query.set('filter', expression);
    const timer = setTimeout(() => (asked = query), pause);
    pause = pauseMilliseconds;
    return () => clearTimeout(timer);
  });
  const found = changes(() => asked);

  /** A copy of the list, frozen when the user paused the feed. */
  let paused = $state.raw<Change[]>();
  const shown = $derived(
    (paused ?? found.list).filter((change) => !by || (change.By ?? 'server') === by),
  );
  let opened = $state.raw<Change>();

  function toggle(kind: ChangeKind) {
    const next = kinds.includes(kind) ? kinds.filter((one) => one !== kind) : [...kinds, kind];
    address.adjust({ kinds: next.join(',') });
  }
  const time = (change: Change) =>
    change.Time ? new Date(change.Time).toLocaleTimeString(words.language) : '';
</script>

<Heading title={t('changes.title')}>
  {#snippet aside()}
    <span class="muted" role="status">
      {t(paused ? 'changes.paused' : found.isLive ? 'changes.live' : 'changes.connecting')}
    </span>
  {/snippet}
  {#snippet actions()}
    <button onclick={() => (paused = paused ? undefined : found.list)}>
      {t(paused ? 'changes.continue' : 'changes.pause')}
    </button>
  {/snippet}
</Heading>
<Sources />

<div class="stack tight">
  <div class="row" role="group" aria-label={t('changes.kinds')}>
    {#each changeKinds as kind (kind)}
      <button aria-pressed={kinds.includes(kind)} onclick={() => toggle(kind)}>
        {t(`changes.kind.${kind}`)}
      </button>
    {/each}
  </div>
  <div class="row">
    <Filter label={t('changes.name')} name="name" />
    {#if by}
      <button onclick={() => address.adjust({ by: '' })}>
        {t('changes.by.chosen', { name: by })} ×
      </button>
    {/if}
  </div>
  <Expression hint={t('changes.expression.hint')} />
</div>

{#snippet row(change: Change)}
  <button class="row-link" onclick={() => (opened = change)}>
    <span class="muted number time">{time(change)}</span>
    <span class="tag">{t(`changes.kind.${change.Kind}`)}</span>
    <span class={['name cut', change.Change]}>{change.Name}</span>
    <span class="muted cut gist">
      {#if change.Change === 'delete'}{t('changes.delete')}{' '}{/if}{summaryOf(change)}
    </span>
    <span class="muted cut by"><By who={change.By} /></span>
  </button>
{/snippet}

{#if found.problem}<Trouble problem={found.problem} />{/if}
{#if shown.length > 0}
  <div class="card">
    <Rows
      items={shown}
      height={44}
      label={t('changes.title')}
      id={(one) => `${one.ID} ${one.Kind} ${one.Name} ${one.Node} ${one.Change}`}
      {row}
    />
  </div>
{:else if found.isLive}
  <Note title={t('changes.none')} text={t(token.isOn ? 'hidden.unmarked' : 'changes.none.hint')} />
{/if}

{#if opened}
  <ChangeDialog
    change={opened}
    onclose={() => (opened = undefined)}
    onby={(name) => {
      opened = undefined;
      address.adjust({ by: name });
    }}
  />
{/if}

<style>
  .row-link {
    grid-template-columns: 5.5rem 5.5rem minmax(0, 1.4fr) minmax(0, 2fr) minmax(0, 1fr);
    width: 100%;
    border: 0;
    border-radius: 0;
    background: none;
    font-weight: 400;
    text-align: start;
  }
  .tag {
    justify-self: start;
  }
  .delete {
    text-decoration: line-through;
  }
  @media (max-width: 900px) {
    .row-link {
      grid-template-columns: 4.5rem minmax(0, 1fr) auto;
    }
    .gist,
    .by {
      display: none;
    }
    .time {
      order: 1;
    }
  }
</style>
