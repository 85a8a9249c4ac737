<script lang="ts">
  // Shows the list of all locks, or the fair lock selected in the URL.
  import Heading from '../../parts/Heading.svelte';
  import { address } from '../../state/address.svelte';
  import { t } from '../../texts/text.svelte';
  import LockPage from './LockPage.svelte';
  import Queued from './Queued.svelte';
  import Sessions from './Sessions.svelte';

  const name = $derived(address.path.slice(1).join('/'));
</script>

{#if name}
  {#key name}<LockPage {name} />{/key}
{:else}
  <Heading title={t('locks.title')} />
  <Queued />
  <Sessions />
{/if}
