<script lang="ts">
  // One session: its connection, its first ephemeral nodes and its watches.
  import { live, polled } from '../../api/live.svelte';
  import Heading from '../../parts/Heading.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import Table from '../../parts/Table.svelte';
  import { href } from '../../state/address.svelte';
  import { duration, number, t } from '../../texts/text.svelte';
  import WatchList from './WatchList.svelte';
  import { nodeHref, type Session } from './znodes';

  let { id }: { id: string } = $props();

  const session = live<Session | null>(
    () => `/v1/zookeeper/session/${encodeURIComponent(id)}`,
    polled,
  );
</script>

<Heading
  title={id}
  above={{ text: t('zookeeper.sessions'), href: href(['zookeeper', 'sessions']) }}
/>

{#if session.data === null}<Note title={t('zookeeper.session.missing')} />{/if}
<Loaded from={session}>
  {#snippet children(now)}
    {const paths = $derived(now.Paths ?? [])}
    <dl class="facts card padded">
      <dt>{t('zookeeper.client')}</dt>
      <dd>{now.Client || '–'}</dd>
      <dt>{t('zookeeper.server')}</dt>
      <dd>{now.Server || '–'}</dd>
      <dt>{t('zookeeper.timeout')}</dt>
      <dd class="number">{duration(now.TimeoutMilliseconds)}</dd>
    </dl>
    {#if paths.length === 0}
      <Note title={t('zookeeper.ephemerals.none')} />
    {:else}
      <Table title={t('zookeeper.ephemerals')} columns={[t('zookeeper.path')]}>
        {#each paths as path (path)}
          <tr><td><a class="name" href={nodeHref(path)}>{path}</a></td></tr>
        {/each}
      </Table>
    {/if}
    {#if now.Ephemerals > paths.length}
      <p class="muted">{t('common.more', { count: number(now.Ephemerals - paths.length) })}</p>
    {/if}
    <WatchList session={id} />
  {/snippet}
</Loaded>
