<script lang="ts">
  // The size of the keyspace, the servers' URLs, and what stops writes.
  import { live, polled } from '../../api/live.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import { bytes, number, t } from '../../texts/text.svelte';
  import { type EtcdStatus } from './keyspace';

  const status = live<EtcdStatus>(() => '/v1/etcd/status', polled);
</script>

<!-- A token for the keys need not be an operator's. -->
{#if !status.problem?.isForbidden}
  <Loaded from={status}>
    {#snippet children(now)}
      {#each new Set(now.Alarms.map((one) => one.Type)) as type (type)}
        <Note kind="bad" title={t('etcd.alarm', { type })} text={t('etcd.alarm.hint')} />
      {/each}
      {#if now.Importing}
        <Note kind="warn" title={t('etcd.importing')} text={t('etcd.importing.hint')} />
      {/if}
      <div class="card padded pair">
        <dl class="facts">
          <dt>{t('keys.title')}</dt>
          <dd class="number">{number(now.Keys)}</dd>
          <dt>{t('etcd.leases')}</dt>
          <dd class="number">{number(now.Leases)}</dd>
          <dt>{t('etcd.revision')}</dt>
          <dd class="number">{now.Revision}</dd>
          <dt>{t('etcd.compacted')}</dt>
          <dd class="number">{now.CompactRevision || '–'}</dd>
          <dt>{t('etcd.history')}</dt>
          <dd class="number">{bytes(now.HistoryBytes)}</dd>
        </dl>
        <dl class="facts">
          <dt>{t('etcd.authentication')}</dt>
          <dd>{t(now.Authentication ? 'etcd.on' : 'etcd.off')}</dd>
          {#each now.Servers as server (server.ID)}
            <dt>{server.Name}</dt>
            <dd>{server.ClientURL || t('etcd.port.none')}</dd>
          {/each}
        </dl>
      </div>
    {/snippet}
  </Loaded>
{/if}
