<script lang="ts" generics="T">
  // Renders a live query: its data, its error or a loading indicator.
  import type { Snippet } from 'svelte';
  import type { Live } from '../api/live.svelte';
  import { t } from '../texts/text.svelte';
  import Trouble from './Trouble.svelte';

  let { from, children }: { from: Live<T>; children: Snippet<[NonNullable<T>]> } = $props();
</script>

{#if from.problem}<Trouble problem={from.problem} />{/if}
{#if from.data !== undefined && from.data !== null}
  {@render children(from.data)}
{:else if from.isLoading}
  <p class="loading" role="status">{t('common.loading')}</p>
{/if}

<style>
  /* Appears after a delay, so that fast responses cause no flicker. */
  .loading {
    padding: 32px 16px;
    text-align: center;
    color: var(--muted);
    animation: appear 0.2s 0.4s both;
  }
  @keyframes appear {
    from {
      opacity: 0;
    }
  }
</style>
