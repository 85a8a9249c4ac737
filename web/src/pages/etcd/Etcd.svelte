<script lang="ts">
  // Shows the etcd keyspace, or the key or lease selected in the URL. It changes nothing.
  import Heading from '../../parts/Heading.svelte';
  import { address, href } from '../../state/address.svelte';
  import { t } from '../../texts/text.svelte';
  import KeyList from './KeyList.svelte';
  import KeyView from './KeyView.svelte';
  import LeaseList from './LeaseList.svelte';
  import LeaseView from './LeaseView.svelte';
  import Status from './Status.svelte';

  const kind = $derived(address.path[1]);
  const lease = $derived(address.path[2]);
  const name = $derived(address.query('name'));
</script>

{#if kind === 'key' && name}
  {#key name}<KeyView {name} />{/key}
{:else if kind === 'leases' && lease}
  {#key lease}<LeaseView id={lease} />{/key}
{:else if kind === 'leases'}
  <LeaseList />
{:else}
  <Heading title={t('nav.etcd')}>
    {#snippet actions()}
      <a class="button" href={href(['etcd', 'leases'])}>{t('etcd.leases')}</a>
    {/snippet}
  </Heading>
  <Status />
  <KeyList />
{/if}
