<script lang="ts">
  // Lists the cluster's servers and agents. Members that are not alive come first.
  import { pathOf, write } from '../../api/client';
  import type { Live } from '../../api/live.svelte';
  import type { Member, Status } from '../../api/types';
  import Confirm from '../../parts/Confirm.svelte';
  import List from '../../parts/List.svelte';
  import State from '../../parts/State.svelte';
  import { href } from '../../state/address.svelte';
  import { notices } from '../../state/notices.svelte';
  import { count, t, type TextName } from '../../texts/text.svelte';

  let { members }: { members: Live<Member[]> } = $props();

  const failed = 4;
  const states: Record<number, Status> = {
    1: 'passing',
    2: 'warning',
    3: 'warning',
    4: 'critical',
  };
  const isServer = (member: Member) => member.Tags['role'] === 'consul';
  const order = (member: Member) => (member.Status === 1 ? 2 : 0) + (isServer(member) ? 0 : 1);

  const sorted = $derived(
    [...(members.data ?? [])].sort((a, b) => order(a) - order(b) || a.Name.localeCompare(b.Name)),
  );
  let toRemove = $state.raw<Member>();
</script>

{#snippet row(member: Member)}
  <div class="line">
    <a class="name cut" href={href(['nodes', member.Name])}>{member.Name}</a>
    <State
      status={states[member.Status] ?? 'warning'}
      text={t(`operations.member.${member.Status}` as TextName)}
    />
    <span class="role">
      {t(isServer(member) ? 'operations.member.server' : 'operations.member.agent')}
    </span>
    <span class="code muted cut address">{member.Addr}</span>
    <span class="action">
      {#if member.Status === failed}
        <button class="danger" onclick={() => (toRemove = member)}>{t('operations.remove')}</button>
      {/if}
    </span>
  </div>
{/snippet}

<section class="stack tight" aria-labelledby="members">
  <div class="row wide">
    <h2 id="members">{t('operations.members')}</h2>
    {#if members.data}<span class="muted">{count(members.data.length, 'nodes')}</span>{/if}
  </div>
  <div class="members">
    <List
      from={members}
      items={sorted}
      label={t('operations.members')}
      filter={t('operations.members.filter')}
      words={(one) => [one.Name, one.Addr]}
      filterFrom={12}
      height={44}
      id={(one) => one.Name}
      {row}
    >
      {#snippet none()}{/snippet}
    </List>
  </div>
</section>

{#if toRemove}
  {const member = $derived(toRemove)}
  <Confirm
    title={t('operations.remove.title', { name: member.Name })}
    text={t('operations.remove.text')}
    action={t('operations.remove')}
    danger
    onyes={async () => {
      await write('PUT', `/v1/agent/force-leave/${pathOf(member.Name)}`, { query: { prune: '' } });
      notices.show(t('operations.removed', { name: member.Name }));
    }}
    onclose={() => (toRemove = undefined)}
  />
{/if}

<style>
  .members {
    max-height: 30rem;
    overflow-y: auto;
  }
  .line {
    display: grid;
    grid-template-columns: minmax(0, 1.4fr) 7rem 6rem minmax(0, 1fr) 6rem;
    align-items: center;
    gap: 0 16px;
    height: 100%;
    padding: 0 12px 0 16px;
  }
  .action {
    text-align: end;
  }
  @media (max-width: 800px) {
    .line {
      grid-template-columns: minmax(0, 1fr) auto auto;
    }
    .role,
    .address {
      display: none;
    }
  }
</style>
