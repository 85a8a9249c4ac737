<script lang="ts" generics="T">
  // A filterable list of any length. The filter state is stored in the URL.
  import type { Snippet } from 'svelte';
  import type { Live } from '../api/live.svelte';
  import type { Status } from '../api/types';
  import { address } from '../state/address.svelte';
  import { t } from '../texts/text.svelte';
  import Absent from './Absent.svelte';
  import Filter from './Filter.svelte';
  import Loaded from './Loaded.svelte';
  import Note from './Note.svelte';
  import Rows from './Rows.svelte';
  import StatusChoice from './StatusChoice.svelte';

  interface Props {
    /** The query that provides the items. */
    from: Live<unknown>;
    items: T[];
    label: string;
    /** The filter's placeholder. `name` is its URL query parameter. */
    filter: string;
    name?: string;
    /** Returns the searchable strings of an item. */
    words: (item: T) => string[];
    /** Returns an item's status. If set, the list can be filtered by status. */
    state?: (item: T) => Status;
    /** Minimum number of items for the filter to be shown. */
    filterFrom?: number;
    /** Row height in pixels. */
    height: number;
    id: (item: T) => string;
    row: Snippet<[T]>;
    /** Shown instead of the list when there are no items. */
    none: Snippet;
    /** Additional filter controls. */
    children?: Snippet;
  }
  let {
    from,
    items,
    label,
    filter,
    name = 'filter',
    words,
    state,
    filterFrom = 0,
    height,
    id,
    row,
    none,
    children,
  }: Props = $props();

  const text = $derived(address.query(name).trim().toLowerCase());
  const status = $derived(state ? (address.query('status') as Status | '') : '');
  const expression = $derived(children ? address.query('expression') : '');

  /** One search string per item, precomputed because each keystroke may filter thousands. */
  const texts = $derived(items.map((item) => words(item).join('\n').toLowerCase()));
  const named = $derived(text ? items.filter((_, at) => texts[at]?.includes(text)) : items);
  const shown = $derived(status ? named.filter((item) => state?.(item) === status) : named);
  const counts = $derived.by(() => {
    const sums: Record<Status, number> = { passing: 0, warning: 0, critical: 0 };
    if (state) for (const item of named) ++sums[state(item)];
    return sums;
  });

  const isEmpty = $derived(from.data !== undefined && items.length === 0 && !text && !expression);
  const isFiltered = $derived(!isEmpty && (items.length >= filterFrom || text !== ''));
</script>

{#if isFiltered}
  <div class="stack tight">
    <div class="row">
      <Filter label={filter} {name} />
      {#if state}<StatusChoice {counts} />{/if}
    </div>
    {@render children?.()}
  </div>
{/if}

<Loaded {from}>
  {#snippet children()}
    {#if isEmpty}
      <Absent {from}>{@render none()}</Absent>
    {:else if shown.length === 0}
      <Note
        title={t('common.nothing', {
          text: text || expression || (status && t(`status.${status}`)),
        })}
      >
        <button onclick={() => address.adjust({ [name]: '', status: '', expression: '' })}>
          {t('common.clear')}
        </button>
      </Note>
    {:else}
      <div class="card"><Rows items={shown} {height} {label} {id} {row} /></div>
    {/if}
  {/snippet}
</Loaded>
