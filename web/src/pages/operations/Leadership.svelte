<script lang="ts">
  import { write } from '../../api/client';
  import type { Live } from '../../api/live.svelte';
  import type { AutopilotState } from '../../api/types';
  import Confirm from '../../parts/Confirm.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import { notices } from '../../state/notices.svelte';
  import { t } from '../../texts/text.svelte';

  let { autopilot }: { autopilot: Live<AutopilotState> } = $props();

  const others = $derived(
    Object.values(autopilot.data?.Servers ?? {}).filter(
      (one) => one.Status === 'voter' && one.NodeStatus === 'alive',
    ),
  );
  let isAsked = $state(false);
  let next = $state('');
</script>

<section class="card padded stack tight" aria-labelledby="leadership">
  <h2 id="leadership">{t('operations.leader')}</h2>
  <Loaded from={autopilot}>
    {#snippet children(data)}
      {const leader = $derived(data.Servers[data.Leader])}
      {#if leader}<p>{t('operations.leader.now', { name: leader.Name })}</p>{/if}
      {#if others.length > 0}
        <p class="muted">{t('operations.leader.hint')}</p>
        <div class="row">
          <button onclick={() => (isAsked = true)}>{t('operations.leader.button')}</button>
        </div>
      {:else}
        <p class="muted">{t('operations.leader.only')}</p>
      {/if}
    {/snippet}
  </Loaded>
</section>

{#if isAsked}
  <Confirm
    title={t('operations.leader.title')}
    text={t('operations.leader.text')}
    action={t('operations.leader.button')}
    onyes={async () => {
      const query = { id: next || undefined };
      await write('POST', '/v1/operator/raft/transfer-leader', { query });
      notices.show(t('operations.leader.done'));
    }}
    onclose={() => (isAsked = false)}
  >
    <label class="field">
      {t('operations.leader.to')}
      <select bind:value={next}>
        <option value="">{t('operations.leader.any')}</option>
        {#each others as server (server.ID)}<option value={server.ID}>{server.Name}</option>{/each}
      </select>
    </label>
  </Confirm>
{/if}
