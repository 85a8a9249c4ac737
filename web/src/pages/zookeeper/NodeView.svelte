<script lang="ts">
  // One node: its Stat, its data, a page of its children and its ACL.
  import { live, polled } from '../../api/live.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import Paging from '../../parts/Paging.svelte';
  import Table from '../../parts/Table.svelte';
  import { address } from '../../state/address.svelte';
  import { bytes, duration, moment, number, t } from '../../texts/text.svelte';
  import { bytesOf } from '../keys/value';
  import ValueView from '../keys/ValueView.svelte';
  import {
    childPath,
    nodeHref,
    permissionsText,
    sessionHref,
    zxidText,
    type Znode,
  } from './znodes';

  let { path }: { path: string } = $props();

  const node = live<Znode | null>(() => {
    const after = encodeURIComponent(address.query('after'));
    return `/v1/zookeeper/node?path=${encodeURIComponent(path)}&after=${after}`;
  }, polled);
  const encoded = $derived(node.data?.Data ?? '');
  const value = $derived(bytesOf(encoded));
  const aclColumns = $derived([
    t('zookeeper.scheme'),
    t('zookeeper.id'),
    t('zookeeper.permissions'),
  ]);

  /** The nodes that always exist have the time 0. */
  const timeText = (milliseconds: number) => (milliseconds ? moment(new Date(milliseconds)) : '–');
</script>

{#if node.data === null}<Note title={t('zookeeper.missing', { path })} />{/if}
<Loaded from={node}>
  {#snippet children(now)}
    <div class="card padded pair">
      <dl class="facts">
        <dt>{t('zookeeper.kind')}</dt>
        <dd>{t(`zookeeper.kind.${now.Kind}`)}</dd>
        {#if now.Owner}
          <dt>{t('zookeeper.owner')}</dt>
          <dd><a class="code" href={sessionHref(now.Owner)}>{now.Owner}</a></dd>
        {/if}
        {#if now.TTLMilliseconds}
          <dt>TTL</dt>
          <dd class="number">{duration(now.TTLMilliseconds)}</dd>
        {/if}
        <dt>{t('zookeeper.created')}</dt>
        <dd>{timeText(now.Ctime)}</dd>
        <dt>{t('zookeeper.modified')}</dt>
        <dd>{timeText(now.Mtime)}</dd>
        <dt>{t('keys.size')}</dt>
        <dd class="number">{bytes(value.length)}</dd>
        <dt>{t('zookeeper.children')}</dt>
        <dd class="number">{number(now.NumChildren)}</dd>
      </dl>
      <!-- These are the names that ZooKeeper's shell prints. -->
      <dl class="facts">
        <dt>cZxid</dt>
        <dd class="number">{zxidText(now.Czxid)}</dd>
        <dt>mZxid</dt>
        <dd class="number">{zxidText(now.Mzxid)}</dd>
        <dt>pZxid</dt>
        <dd class="number">{zxidText(now.Pzxid)}</dd>
        <dt>dataVersion</dt>
        <dd class="number">{now.Version}</dd>
        <dt>cversion</dt>
        <dd class="number">{now.Cversion}</dd>
        <dt>aclVersion</dt>
        <dd class="number">{now.Aversion}</dd>
      </dl>
    </div>
    {#if value.length > 0}<ValueView title={t('zookeeper.data')} name={path} {value} />{/if}
    {#if now.Children.length > 0}
      <Table title={t('zookeeper.children')} columns={[t('common.name')]}>
        {#each now.Children as name (name)}
          <tr><td><a class="name" href={nodeHref(childPath(path, name))}>{name}</a></td></tr>
        {/each}
      </Table>
    {/if}
    <Paging last={now.More ? now.Children.at(-1) : undefined} query={{ path }} />
    <Table title={t('zookeeper.acl')} columns={aclColumns}>
      {#each now.ACL as entry, at (at)}
        <tr>
          <td>{entry.Scheme}</td>
          <td>{entry.ID}</td>
          <td class="code">{permissionsText(entry.Perms) || t('common.none')}</td>
        </tr>
      {/each}
    </Table>
  {/snippet}
</Loaded>
