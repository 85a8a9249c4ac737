<script lang="ts">
  // Lists locked keys and the sessions that hold them.
  import { write } from '../../api/client';
  import { live } from '../../api/live.svelte';
  import type { HeldKey, Session } from '../../api/types';
  import Ago from '../../parts/Ago.svelte';
  import Confirm from '../../parts/Confirm.svelte';
  import List from '../../parts/List.svelte';
  import Note from '../../parts/Note.svelte';
  import { address, href } from '../../state/address.svelte';
  import { notices } from '../../state/notices.svelte';
  import { count, duration, number, t } from '../../texts/text.svelte';

  const sessions = live<Session[]>(() => '/v1/session/list');
  let toRemove = $state.raw<Session>();
  const end = (id: string) => (toRemove = sessions.data?.find((session) => session.ID === id));

  /** Maximum locks per response. If there are more, the filter text is sent as a prefix. */
  const most = 1000;
  const every = 3000;
  const path = `/v1/session/locks?limit=${most}`;
  const first = live<HeldKey[]>(() => path, { every });
  const isCut = $derived((first.data?.length ?? 0) >= most);
  const beginning = $derived(isCut ? address.query('held').trim() : '');
  const found = live<HeldKey[]>(
    () => (beginning ? `${path}&prefix=${encodeURIComponent(beginning)}` : undefined),
    { every },
  );
  const held = $derived(beginning ? found : first);
</script>

{#snippet lock(one: HeldKey)}
  <div class="line lock">
    <span class="who">
      <a class="name cut" href={href(['keys', ...one.Key.split('/')])}>{one.Key}</a>
      <span class="muted cut">
        {one.Name || t('locks.unnamed')}
        {#if one.Since}· <Ago time={one.Since} />{/if}
        {#if one.Node}· {one.Node}{/if}
      </span>
    </span>
    <span class="muted more">{t('keys.fence')} <span class="number">{one.Fence}</span></span>
    <button class="danger" onclick={() => end(one.Session)}>{t('locks.end')}</button>
  </div>
{/snippet}

<section class="stack tight" aria-labelledby="held">
  <h2 id="held">{t('locks.held')}</h2>
  <List
    from={held}
    items={held.data ?? []}
    label={t('locks.held')}
    filter={t('locks.held.filter')}
    name="held"
    words={(one) => [one.Key, one.Name, one.Node, one.Session]}
    filterFrom={12}
    height={60}
    id={(one) => one.Key}
    row={lock}
  >
    {#snippet none()}<p class="card padded muted">{t('locks.none')}</p>{/snippet}
  </List>
  {#if isCut && !beginning}
    <p class="muted">{t('locks.held.more', { count: number(most) })}</p>
  {/if}
</section>

{#snippet row(session: Session)}
  <div class="line">
    <span class="who">
      <b class="cut">{session.Name || t('locks.unnamed')}</b>
      <span class="code muted cut">{session.ID}</span>
    </span>
    <a class="name cut more" href={href(['nodes', session.Node])}>{session.Node}</a>
    <span class="muted more">{session.TTL ? `TTL ${session.TTL}` : t('locks.ttl.none')}</span>
    <span class="muted more">{t('locks.ends')}: {t(`locks.ends.${session.Behavior}`)}</span>
    <button class="danger" onclick={() => (toRemove = session)}>{t('locks.end')}</button>
  </div>
{/snippet}

<section class="stack tight" aria-labelledby="sessions">
  <div class="row wide">
    <h2 id="sessions">{t('locks.sessions')}</h2>
    {#if sessions.data?.length}<span class="muted">
        {count(sessions.data.length, 'sessions')}
      </span>{/if}
  </div>
  <List
    from={sessions}
    items={sessions.data ?? []}
    label={t('locks.sessions')}
    filter={t('locks.sessions.filter')}
    words={(one) => [one.Name, one.Node, one.ID]}
    filterFrom={12}
    height={60}
    id={(one) => one.ID}
    {row}
  >
    {#snippet none()}
      <Note title={t('locks.sessions.none')} text={t('locks.sessions.none.hint')} />
    {/snippet}
  </List>
</section>

{#if toRemove}
  {const session = $derived(toRemove)}
  <Confirm
    title={t('locks.end.title', { name: session.Name || session.ID })}
    text={t('locks.end.text', { delay: duration(session.LockDelay / 1e6) })}
    action={t('locks.end')}
    danger
    onyes={async () => {
      await write('PUT', `/v1/session/destroy/${session.ID}`);
      notices.show(t('locks.ended'));
    }}
    onclose={() => (toRemove = undefined)}
  />
{/if}

<style>
  .line {
    display: grid;
    grid-template-columns: minmax(0, 1.6fr) minmax(0, 1fr) 10rem minmax(0, 1.2fr) auto;
    align-items: center;
    gap: 0 16px;
    height: 100%;
    padding: 0 12px 0 16px;
  }
  .lock {
    grid-template-columns: minmax(0, 1fr) 12rem auto;
  }
  .who {
    display: grid;
  }
  @media (max-width: 1000px) {
    .line {
      grid-template-columns: minmax(0, 1fr) auto;
    }
    .more {
      display: none;
    }
  }
</style>
