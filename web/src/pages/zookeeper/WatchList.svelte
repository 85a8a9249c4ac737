<script lang="ts">
  // The first watches whose path begins with the prefix in the URL: of one session, or of all.
  import { live } from '../../api/live.svelte';
  import Filter from '../../parts/Filter.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import Table from '../../parts/Table.svelte';
  import { address } from '../../state/address.svelte';
  import { t } from '../../texts/text.svelte';
  import { nodeHref, sessionHref, type Watches } from './znodes';

  let { session = '' }: { session?: string } = $props();

  const prefix = $derived(address.query('prefix'));
  const watches = live<Watches>(
    () =>
      `/v1/zookeeper/watches?session=${encodeURIComponent(session)}&prefix=${encodeURIComponent(prefix)}`,
    // Each request makes every server search its watches.
    { every: 5000 },
  );
  const columns = $derived([
    t('zookeeper.path'),
    t('zookeeper.kind'),
    t('zookeeper.server'),
    ...(session ? [] : [t('zookeeper.session')]),
  ]);
</script>

<div class="row"><Filter label={t('zookeeper.watches.prefix')} name="prefix" /></div>
<Loaded from={watches}>
  {#snippet children(now)}
    {#if now.Unreachable.length > 0}
      <Note
        kind="warn"
        title={t('zookeeper.watches.unreachable', { servers: now.Unreachable.join(', ') })}
        text={t('zookeeper.watches.unreachable.hint')}
      />
    {/if}
    {#if now.Watches.length === 0}
      <Note title={prefix ? t('common.nothing', { text: prefix }) : t('zookeeper.watches.none')} />
    {:else}
      <Table title={t('zookeeper.watches.found')} {columns}>
        {#each now.Watches as watch, at (at)}
          <tr>
            <td><a class="name" href={nodeHref(watch.Path)}>{watch.Path}</a></td>
            <td>{watch.Kinds.join(', ')}</td>
            <td>{watch.Server}</td>
            {#if !session}
              <td><a class="code" href={sessionHref(watch.Session)}>{watch.Session}</a></td>
            {/if}
          </tr>
        {/each}
      </Table>
    {/if}
    {#if now.More}<p class="muted">{t('zookeeper.watches.more')}</p>{/if}
  {/snippet}
</Loaded>
