<script lang="ts">
  // Lists the clients of all servers by what they use, and limits or disconnects one.
  import { write } from '../../api/client';
  import { live } from '../../api/live.svelte';
  import type { ClientReport } from '../../api/types';
  import Confirm from '../../parts/Confirm.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Table from '../../parts/Table.svelte';
  import { notices } from '../../state/notices.svelte';
  import { bytes, moment, number, t } from '../../texts/text.svelte';

  type Client = ClientReport['Clients'][number];

  const path = '/v1/operator/clients';
  const shown = 10;
  const percent = (share: number) => `${number(share * 100, 1)}%`;
  /** The columns, by the names under which the servers sort them. */
  const figures = {
    cpu: (one: Client) => percent(one.PerSecond.CPUSeconds),
    requests: (one: Client) => number(one.PerSecond.Requests, 1),
    received: (one: Client) => bytes(one.PerSecond.ReceivedBytes),
    sent: (one: Client) => bytes(one.PerSecond.SentBytes),
    writes: (one: Client) => number(one.PerSecond.Writes, 1),
    written: (one: Client) => bytes(one.Total.WrittenBytes),
    connections: (one: Client) => number(one.Connections),
    watches: (one: Client) => number(one.Watches),
    memory: (one: Client) => bytes(one.MemoryBytes),
  };
  const orders = Object.keys(figures) as (keyof typeof figures)[];

  let order = $state('cpu');
  const report = live<ClientReport>(() => `${path}?sort=${order}&limit=${shown}`, { every: 3000 });
  let asked = $state.raw<{ action: 'limit' | 'lift' | 'disconnect'; name: string }>();
  let share = $state(10);
  let duration = $state('1h');
  const close = () => (asked = undefined);
</script>

<div class="clients">
  <Table
    title={t('clients.title')}
    columns={[t('clients.name'), ...orders.map((one) => t(`clients.${one}`)), t('clients.actions')]}
  >
    {#snippet aside()}
      <label class="choice">
        {t('clients.sort')}
        <select bind:value={order}>
          {#each orders as one (one)}<option value={one}>{t(`clients.${one}`)}</option>{/each}
        </select>
      </label>
    {/snippet}
    {#each report.data?.Clients ?? [] as client (client.Name)}
      {const name = $derived(client.Name)}
      <tr>
        <td class="client">
          <span class="code">{name}</span>
          {#if client.Description}<div class="muted">{client.Description}</div>{/if}
        </td>
        {#each orders as one (one)}<td class="number">{figures[one](client)}</td>{/each}
        <td>
          <button onclick={() => (asked = { action: 'limit', name })}>{t('clients.limit')}</button>
          <button class="danger" onclick={() => (asked = { action: 'disconnect', name })}>
            {t('clients.disconnect')}
          </button>
        </td>
      </tr>
    {/each}
  </Table>
</div>
<Loaded from={report}>
  {#snippet children({ More, Limits, Unanswered })}
    {#if More}<p class="muted">{t('clients.more', { count: shown })}</p>{/if}
    {#each Unanswered as server (server.Node)}
      <p>{t('clients.missing', { name: server.Node, error: server.Error })}</p>
    {/each}
    {#each Limits as { Client: name, CPU, Until } (name)}
      <div class="row">
        <p>
          {t(Until ? 'clients.limited.until' : 'clients.limited', {
            name,
            share: percent(CPU),
            time: Until && moment(new Date(Until)),
          })}
        </p>
        <button onclick={() => (asked = { action: 'lift', name })}>{t('clients.lift')}</button>
      </div>
    {/each}
  {/snippet}
</Loaded>

{#if asked}
  {const name = $derived(asked.name)}
  {#if asked.action === 'limit'}
    <Confirm
      title={t('clients.limit.title', { name })}
      text={t('clients.limit.text')}
      action={t('clients.limit')}
      onyes={async () => {
        const query = { client: name, cpu: `${share}%`, ttl: duration || undefined };
        await write('PUT', `${path}/limit`, { query });
      }}
      onclose={close}
    >
      <label class="field">
        {t('clients.limit.share')}
        <input type="number" min="0.1" max="100" step="0.1" required bind:value={share} />
      </label>
      <label class="field">
        {t('clients.limit.duration')}
        <input type="text" autocomplete="off" bind:value={duration} />
      </label>
    </Confirm>
  {:else if asked.action === 'lift'}
    <Confirm
      title={t('clients.lift.title', { name })}
      action={t('clients.lift')}
      onyes={() => write<void>('DELETE', `${path}/limit`, { query: { client: name } })}
      onclose={close}
    />
  {:else}
    <Confirm
      title={t('clients.disconnect.title', { name })}
      text={t('clients.disconnect.text')}
      action={t('clients.disconnect')}
      danger
      onyes={async () => {
        const query = { client: name };
        const done = await write<{ Connections: number }>('POST', `${path}/disconnect`, { query });
        notices.show(t('clients.disconnected', { count: done.Connections }));
      }}
      onclose={close}
    />
  {/if}
{/if}

<style>
  .clients :global(:is(th, td):not(:first-child)) {
    padding-inline: 8px;
  }
  .client {
    min-width: 9rem;
    white-space: normal;
    overflow-wrap: anywhere;
  }
  p {
    overflow-wrap: anywhere;
  }
  label {
    white-space: nowrap;
  }
</style>
