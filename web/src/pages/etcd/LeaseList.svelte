<script lang="ts">
  // One page of the leases.
  import { live, polled } from '../../api/live.svelte';
  import Heading from '../../parts/Heading.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import Paging from '../../parts/Paging.svelte';
  import Table from '../../parts/Table.svelte';
  import { address, href } from '../../state/address.svelte';
  import { number, t } from '../../texts/text.svelte';
  import { leaseHref, type EtcdLeases } from './keyspace';

  const leases = live<EtcdLeases>(
    () => `/v1/etcd/leases?after=${encodeURIComponent(address.query('after'))}`,
    polled,
  );
</script>

<Heading title={t('etcd.leases')} above={{ text: t('nav.etcd'), href: href(['etcd']) }} />

<Loaded from={leases}>
  {#snippet children(page)}
    {#if page.Leases.length === 0}
      <Note title={t('etcd.leases.none')} />
    {:else}
      <Table title={t('etcd.leases.all')} columns={[t('etcd.lease'), t('etcd.ttl.granted')]}>
        {#each page.Leases as lease (lease.ID)}
          <tr>
            <td><a class="name code" href={leaseHref(lease.ID)}>{lease.ID}</a></td>
            <td class="number">{number(lease.GrantedTTL)} s</td>
          </tr>
        {/each}
      </Table>
    {/if}
    <Paging last={page.More ? page.Leases.at(-1)?.ID : undefined} />
  {/snippet}
</Loaded>
