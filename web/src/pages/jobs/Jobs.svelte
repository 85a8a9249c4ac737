<script lang="ts">
  // Shows the list of task queues and periodic jobs, or the one selected in the URL.
  import Heading from '../../parts/Heading.svelte';
  import { address } from '../../state/address.svelte';
  import { t } from '../../texts/text.svelte';
  import OncePage from './OncePage.svelte';
  import Periodic from './Periodic.svelte';
  import QueuePage from './QueuePage.svelte';
  import Queues from './Queues.svelte';

  const kind = $derived(address.path[1]);
  const name = $derived(address.path.slice(2).join('/'));
</script>

{#if name && kind === 'queue'}
  {#key name}<QueuePage {name} />{/key}
{:else if name && kind === 'once'}
  {#key name}<OncePage {name} />{/key}
{:else}
  <Heading title={t('jobs.title')} />
  <Queues />
  <Periodic />
{/if}
