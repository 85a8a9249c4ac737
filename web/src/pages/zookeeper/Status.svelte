<script lang="ts">
  // The size of the tree, the servers' ports, and what keeps clients out.
  import { live, polled } from '../../api/live.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import { bytes, number, t } from '../../texts/text.svelte';
  import { zxidText, type TreeStatus } from './znodes';

  const status = live<TreeStatus>(() => '/v1/zookeeper/status', polled);
</script>

<!-- A token for the nodes need not be an operator's. -->
{#if !status.problem?.isForbidden}
  <Loaded from={status}>
    {#snippet children(now)}
      {#if now.Importing}
        <Note kind="warn" title={t('zookeeper.importing')} text={t('zookeeper.importing.hint')} />
      {/if}
      {#if now.BrokenIdentities > 0}
        <Note
          kind="warn"
          title={t('zookeeper.identities', { count: number(now.BrokenIdentities) })}
          text={t('zookeeper.identities.hint')}
        />
      {/if}
      <div class="card padded pair">
        <dl class="facts">
          <dt>{t('zookeeper.nodes')}</dt>
          <dd class="number">{number(now.Nodes)}</dd>
          <dt>{t('zookeeper.ephemerals')}</dt>
          <dd class="number">{number(now.Ephemerals)}</dd>
          <dt>{t('zookeeper.sessions')}</dt>
          <dd class="number">{number(now.Sessions)}</dd>
          <dt>{t('zookeeper.data')}</dt>
          <dd class="number">{bytes(now.DataBytes)}</dd>
          <dt>{t('zookeeper.zxid')}</dt>
          <dd class="number">{zxidText(now.Zxid)}</dd>
        </dl>
        <dl class="facts">
          {#each now.Servers as server (server.ID)}
            {const ports = $derived([
              server.Address,
              server.TLSAddress && `${server.TLSAddress} (TLS)`,
            ])}
            <dt>{server.Name}</dt>
            <dd>{ports.filter(Boolean).join(', ') || t('zookeeper.port.none')}</dd>
          {/each}
        </dl>
      </div>
    {/snippet}
  </Loaded>
{/if}
