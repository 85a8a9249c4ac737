<script lang="ts">
  // Wraps a statement that something does not exist, which only a complete response can support.
  import type { Snippet } from 'svelte';
  import type { Live } from '../api/live.svelte';
  import { t } from '../texts/text.svelte';

  let { from, children }: { from: Live<unknown>; children: Snippet } = $props();
</script>

{#if from.isPartial}
  <p class="card padded muted">{t('hidden.all')}</p>
{:else}
  {@render children()}
{/if}
