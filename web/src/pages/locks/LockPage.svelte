<script lang="ts">
  // One fair lock: its holders, its waiters, and a button to force a release.
  import { pathOf, write } from '../../api/client';
  import { live } from '../../api/live.svelte';
  import type { LockRequest, LockInfo } from '../../api/types';
  import Ago from '../../parts/Ago.svelte';
  import Confirm from '../../parts/Confirm.svelte';
  import Heading from '../../parts/Heading.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import { href } from '../../state/address.svelte';
  import { notices } from '../../state/notices.svelte';
  import { count, number, t } from '../../texts/text.svelte';
  import { ownerOf } from './Queued.svelte';

  let { name }: { name: string } = $props();

  const path = $derived(`/v1/lock/${pathOf(name)}`);
  const lock = live<LockInfo>(() => path);
  const next = $derived(lock.data?.Queue[0]);
  let toRemove = $state.raw<LockRequest>();

  /** Describes when the holder's lock expires. */
  function endOf(request: LockRequest): string {
    if (request.Revoked) return t('queued.revoked');
    if (request.Session) return t('queued.session');
    return request.TTL ? t('queued.ttl', { time: request.TTL }) : t('queued.connection');
  }
</script>

<Heading title={name} above={{ text: t('locks.title'), href: href(['locks']) }}>
  {#snippet aside()}
    {#if lock.data}
      <span class="tag">
        {t(lock.data.Holders.length > 0 ? 'queued.held' : 'queued.free')}
      </span>
    {/if}
  {/snippet}
</Heading>

{#snippet person(request: LockRequest)}
  <div class="who">
    <b>{ownerOf(request)}</b>
    {#if (request.Label || request.Owner) && request.Text}<span class="muted">
        {request.Text}
      </span>{/if}
    {#if request.Locks.length > 1}
      <span class="muted">
        {t('queued.together', { names: request.Locks.filter((one) => one !== name).join(', ') })}
      </span>
    {/if}
  </div>
{/snippet}

<Loaded from={lock}>
  {#snippet children({ Holders, Queue, Waiting })}
    <section class="stack tight" aria-labelledby="holders">
      <h2 id="holders">{t('queued.holders')}</h2>
      {#if Holders.length === 0}
        <Note title={t('queued.free')} text={t('queued.free.hint')} />
      {:else}
        <ul class="card">
          {#each Holders as request (request.Fence)}
            <li class="holder">
              {@render person(request)}
              <dl class="facts">
                <dt>{t('queued.since')}</dt>
                <dd><Ago time={request.Since} /></dd>
                <dt>{t('queued.lasts')}</dt>
                <dd>
                  {#if request.Session}
                    <a href={href(['locks'], { filter: request.Session })}>{endOf(request)}</a>
                  {:else}
                    {endOf(request)}
                  {/if}
                </dd>
                <dt>{t('keys.fence')}</dt>
                <dd class="number">{request.Fence}</dd>
                {#if request.Times > 1}
                  <dt>{t('locks.times')}</dt>
                  <dd class="number">{t('locks.times.value', { count: number(request.Times) })}</dd>
                {/if}
              </dl>
              <button class="danger" onclick={() => (toRemove = request)}>
                {t('queued.release')}
              </button>
            </li>
          {/each}
        </ul>
      {/if}
    </section>
    <section class="stack tight" aria-labelledby="queue">
      <div class="row wide">
        <h2 id="queue">{t('queued.queue')}</h2>
        {#if Waiting > 0}<span class="muted">{count(Waiting, 'waiting')}</span>{/if}
      </div>
      {#if Queue.length === 0}
        <p class="card padded muted">{t('queued.nobody')}</p>
      {:else}
        <ol class="card">
          {#each Queue as request, at (request.Fence)}
            <li>
              <span class="place number muted">{at + 1}</span>
              {@render person(request)}
              <span class="muted"><Ago time={request.Since} /></span>
            </li>
          {/each}
          {#if Waiting > Queue.length}
            <li class="muted">{t('common.more', { count: number(Waiting - Queue.length) })}</li>
          {/if}
        </ol>
      {/if}
    </section>
  {/snippet}
</Loaded>

{#if toRemove}
  {const request = $derived(toRemove)}
  <Confirm
    title={t('queued.release.title', { name: ownerOf(request) })}
    text={t('queued.release.text')}
    action={t('queued.release')}
    danger
    onyes={async () => {
      await write('DELETE', path, { query: { fence: request.Fence, all: '' } });
      notices.show(t('queued.released'));
    }}
    onclose={() => (toRemove = undefined)}
  >
    {#if request.Locks.length > 1}
      <p>{t('queued.release.together', { names: request.Locks.join(', ') })}</p>
    {/if}
    <p>{next ? t('queued.release.next', { name: ownerOf(next) }) : t('queued.release.nobody')}</p>
  </Confirm>
{/if}

<style>
  li {
    display: flex;
    align-items: center;
    gap: 8px 16px;
    min-height: 48px;
    padding: 10px 16px;
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  .holder {
    flex-wrap: wrap;
    align-items: start;
  }
  .who {
    display: grid;
    flex: 1 1 12rem;
    min-width: 0;
    overflow-wrap: anywhere;
  }
  .facts {
    flex: 1 1 18rem;
  }
  .place {
    min-width: 1.5rem;
  }
</style>
