<script lang="ts">
  // Shows both values after a concurrent edit of a key, and lets the user choose one.
  import type { KeyEntry } from '../../api/types';
  import Note from '../../parts/Note.svelte';
  import { bytes, t } from '../../texts/text.svelte';
  import { difference, type Line } from '../../parts/difference';
  import type { Draft } from './drafts.svelte';
  import { bytesOf, textOf } from './value';

  interface Props {
    draft: Draft;
    now: KeyEntry | null;
    ontheirs: () => void;
    onmine: () => void;
  }
  let { draft, now, ontheirs, onmine }: Props = $props();

  const theirBytes = $derived(bytesOf(now?.Value ?? null));
  const theirs = $derived(textOf(theirBytes) ?? bytes(theirBytes.length));
  const mine = $derived(draft.text ?? `${draft.file?.name} · ${bytes(draft.file?.size ?? 0)}`);
  const lines = $derived(difference(theirs, mine));
</script>

{#snippet side(title: string, other: Line['only'])}
  <div class="side">
    <h3>{title}</h3>
    <pre>{#each lines.filter((line) => line.only !== other) as { text, only }, at (at)}{#if only}<mark
            >{text || ' '}</mark
          >{:else}{text}{/if}{'\n'}{/each}</pre>
  </div>
{/snippet}

<Note
  kind="warn"
  title={t(now ? 'keys.conflict' : 'keys.conflict.deleted')}
  text={t(now ? 'keys.conflict.hint' : 'keys.conflict.deleted.hint')}
>
  {#if now}
    <div class="sides">
      {@render side(t('keys.conflict.theirs'), 'after')}
      {@render side(t('keys.conflict.mine'), 'before')}
    </div>
  {/if}
  <div class="row">
    <button onclick={ontheirs}>{t('keys.conflict.take')}</button>
    <button onclick={onmine}>{t('keys.conflict.keep')}</button>
  </div>
</Note>

<style>
  .sides {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(16rem, 100%), 1fr));
    gap: 12px;
    width: 100%;
  }
  .side {
    min-width: 0;
  }
  pre {
    max-height: 16rem;
    margin-top: 4px;
    padding: 8px 12px;
    overflow: auto;
    border: 1px solid var(--line);
    border-radius: 6px;
    background: var(--surface);
  }
  mark {
    background: light-dark(#ffe9a8, #5a4510);
    color: inherit;
  }
</style>
