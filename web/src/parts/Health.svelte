<script lang="ts">
  // The status of an instance or a node. Maintenance is critical too, but has its own label.
  import { isDrain, isMaintenance, worst } from '../api/health';
  import type { Check } from '../api/types';
  import { t } from '../texts/text.svelte';
  import State from './State.svelte';

  let { checks }: { checks: Check[] } = $props();
  const maintenance = $derived(checks.find(isMaintenance));
</script>

{#if maintenance}
  <State
    status="critical"
    text={t(isDrain(maintenance) ? 'status.draining' : 'status.maintenance')}
  />
{:else}
  <State status={worst(checks)} />
{/if}
