<script lang="ts">
  // Shows the service list, one service or one instance, depending on the URL.
  import { address } from '../../state/address.svelte';
  import InstancePage from './InstancePage.svelte';
  import ServiceList from './ServiceList.svelte';
  import ServicePage from './ServicePage.svelte';

  const name = $derived(address.path[1]);
  const node = $derived(address.path[2]);
  const id = $derived(address.path.slice(3).join('/'));
</script>

{#if name && node && id}
  <InstancePage {name} {node} {id} />
{:else if name}
  <ServicePage {name} />
{:else}
  <ServiceList />
{/if}
