<script lang="ts">
  // One lease: its remaining time and a page of its keys.
  import { live, polled } from '../../api/live.svelte';
  import Heading from '../../parts/Heading.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import Paging from '../../parts/Paging.svelte';
  import Table from '../../parts/Table.svelte';
  import { address, href } from '../../state/address.svelte';
  import { number, t } from '../../texts/text.svelte';
  import { keyHref, nameOf, parameterOf, type EtcdLease } from './keyspace';

  let { id }: { id: string } = $props();

  const lease = live<EtcdLease | null>(
    () => `/v1/etcd/lease/${encodeURIComponent(id)}?after=${parameterOf(address.query('after'))}`,
    polled,
  );
</script>

<Heading title={id} above={{ text: t('etcd.leases'), href: href(['etcd', 'leases']) }} />

{#if lease.data === null}<Note title={t('etcd.lease.missing')} />{/if}
<Loaded from={lease}>
  {#snippet children(now)}
    {const names = $derived(now.Keys.map(nameOf))}
    <dl class="facts card padded">
      <dt>{t('etcd.ttl.granted')}</dt>
      <dd class="number">{number(now.GrantedTTL)} s</dd>
      <dt>{t('etcd.ttl.remaining')}</dt>
      <dd class="number">{number(now.TTL)} s</dd>
    </dl>
    {#if names.length === 0}
      <Note title={t('keys.empty')} />
    {:else}
      <Table title={t('keys.title')} columns={[t('common.name')]}>
        {#each names as name (name)}
          <tr><td><a class="name" href={keyHref(name)}>{name}</a></td></tr>
        {/each}
      </Table>
    {/if}
    <Paging last={now.More ? names.at(-1) : undefined} />
  {/snippet}
</Loaded>
