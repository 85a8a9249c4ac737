<script lang="ts">
  import { address } from '../../state/address.svelte';
  import { kinds, type Kind } from './kinds';
  import PermissionsPage from './PermissionsPage.svelte';
  import ThingList from './ThingList.svelte';
  import ThingPage from './ThingPage.svelte';

  const given = $derived(address.path[1] ?? '');
  const kind = $derived((Object.hasOwn(kinds, given) ? given : 'tokens') as Kind);
  const id = $derived(address.path[2]);
</script>

{#if given === 'rights'}
  <PermissionsPage />
{:else if id}
  {#key `${kind} ${id}`}<ThingPage {kind} {id} />{/key}
{:else}
  {#key kind}<ThingList {kind} />{/key}
{/if}
