<script lang="ts">
  // A message box for an empty state, an error or a warning, with an optional hint.
  import type { Snippet } from 'svelte';

  interface Props {
    title: string;
    text?: string;
    kind?: 'empty' | 'bad' | 'warn';
    children?: Snippet;
  }
  let { title, text, kind = 'empty', children }: Props = $props();
</script>

<div class="note {kind}" role={kind === 'bad' ? 'alert' : undefined}>
  <h2>{title}</h2>
  {#if text}<p>{text}</p>{/if}
  {@render children?.()}
</div>

<style>
  .note {
    display: flex;
    flex-direction: column;
    align-items: start;
    gap: 8px;
    padding: 16px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    overflow-wrap: anywhere;
  }
  .note p {
    max-width: 44rem;
  }
  .empty {
    padding: 32px 16px;
    align-items: center;
    text-align: center;
    background: var(--surface);
  }
  .empty p {
    color: var(--muted);
  }
  .bad {
    border-color: var(--bad);
    background: var(--bad-ground);
  }
  .warn {
    border-color: var(--warn);
    background: var(--warn-ground);
  }
</style>
