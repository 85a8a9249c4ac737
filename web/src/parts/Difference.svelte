<script lang="ts">
  // A unified diff of two texts.
  import { t } from '../texts/text.svelte';
  import { difference, type Line } from './difference';

  let { before, after }: { before: string; after: string } = $props();

  /** Number of context lines shown around each change. */
  const around = 3;

  interface Part extends Line {
    /** Number of unchanged lines collapsed at this position. */
    hidden?: number;
  }
  const parts = $derived.by((): Part[] => {
    if (before === '' || after === '') {
      const only = before === '' ? 'after' : 'before';
      return (before + after).split('\n').map((text) => ({ text, only }));
    }
    const lines = difference(before, after);
    const isNear = (at: number) =>
      lines.slice(Math.max(0, at - around), at + around + 1).some((line) => line.only);
    const shown: Part[] = [];
    lines.forEach((line, at) => {
      const last = shown.at(-1);
      if (isNear(at)) shown.push(line);
      else if (last?.hidden) ++last.hidden;
      else shown.push({ text: '', hidden: 1 });
    });
    return shown;
  });
  const marks = { before: '−', after: '+' } as const;
  const names = { before: 'difference.before', after: 'difference.after' } as const;
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div class="code" tabindex="0" role="group" aria-label={t('difference')}>
  {#each parts as { text, only, hidden }, at (at)}
    {#if hidden}
      <p class="muted">{t('difference.same', { count: hidden })}</p>
    {:else}
      <p class={only}>
        <span class="mark" aria-hidden="true">{only ? marks[only] : ''}</span>
        {#if only}<span class="hidden">{t(names[only])}</span>{/if}
        <span class="text">{text}</span>
      </p>
    {/if}
  {/each}
</div>

<style>
  div {
    max-height: 24rem;
    padding: 8px 0;
    overflow: auto;
    border: 1px solid var(--line);
    border-radius: 6px;
    background: var(--surface);
  }
  p {
    position: relative;
    display: flex;
    padding: 0 12px;
    min-height: 1.5em;
  }
  .mark {
    flex: none;
    width: 1.25rem;
  }
  .text {
    min-width: 0;
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  .before {
    background: var(--bad-ground);
  }
  .after {
    background: light-dark(#e3f4e9, #14311f);
  }
</style>
