<script lang="ts">
  // One page of the sessions.
  import { live, polled } from '../../api/live.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import Paging from '../../parts/Paging.svelte';
  import Table from '../../parts/Table.svelte';
  import { address } from '../../state/address.svelte';
  import { duration, number, t } from '../../texts/text.svelte';
  import { sessionHref, type Sessions } from './znodes';

  const sessions = live<Sessions>(
    () => `/v1/zookeeper/sessions?after=${encodeURIComponent(address.query('after'))}`,
    polled,
  );
  const columns = $derived([
    t('zookeeper.session'),
    t('zookeeper.client'),
    t('zookeeper.server'),
    t('zookeeper.timeout'),
    t('zookeeper.ephemerals'),
  ]);
</script>

<Loaded from={sessions}>
  {#snippet children(page)}
    {#if page.Sessions.length === 0}
      <Note title={t('zookeeper.sessions.none')} />
    {:else}
      <Table title={t('zookeeper.sessions.all')} {columns}>
        {#each page.Sessions as session (session.ID)}
          <tr>
            <td><a class="name code" href={sessionHref(session.ID)}>{session.ID}</a></td>
            <td>{session.Client || '–'}</td>
            <td>{session.Server || '–'}</td>
            <td class="number">{duration(session.TimeoutMilliseconds)}</td>
            <td class="number">{number(session.Ephemerals)}</td>
          </tr>
        {/each}
      </Table>
    {/if}
    <Paging last={page.More ? page.Sessions.at(-1)?.ID : undefined} />
  {/snippet}
</Loaded>
