<script lang="ts" module>
  import type { LockRequest, LockSummary } from '../../api/types';
  import { count, t } from '../../texts/text.svelte';

  /** Returns the display name of a holder or waiter. */
  export function ownerOf(request: LockRequest): string {
    return request.Label || request.Owner || request.Text || t('locks.unnamed');
  }
</script>

<script lang="ts">
  // Lists the fair locks and their holders.
  import { live } from '../../api/live.svelte';
  import Ago from '../../parts/Ago.svelte';
  import Command from '../../parts/Command.svelte';
  import List from '../../parts/List.svelte';
  import { href } from '../../state/address.svelte';

  const locks = live<LockSummary[]>(() => '/v1/locks');

  function holders({ Holders, Holding }: LockSummary): string {
    const [first] = Holders;
    if (!first) return t('queued.free');
    const more = Holding > 1 ? ` ${t('queued.others', { count: Holding - 1 })}` : '';
    return ownerOf(first) + more;
  }
</script>

{#snippet row(lock: LockSummary)}
  <a class="row-link" href={href(['locks', ...lock.Lock.split('/')])}>
    <span class="name cut">{lock.Lock}</span>
    <span class="cut">{holders(lock)}</span>
    <span class="muted since">
      {#if lock.Holders[0]}<Ago time={lock.Holders[0].Since} />{/if}
    </span>
    <span class="muted waiting">
      {lock.Waiting > 0 ? count(lock.Waiting, 'waiting') : ''}
    </span>
  </a>
{/snippet}

<section class="stack tight" aria-labelledby="queued">
  <div class="row wide">
    <h2 id="queued">{t('queued.title')}</h2>
    {#if locks.data?.length}<span class="muted">{count(locks.data.length, 'locks')}</span>{/if}
  </div>
  <List
    from={locks}
    items={locks.data ?? []}
    label={t('queued.title')}
    filter={t('queued.filter')}
    name="lock"
    words={(one) => [one.Lock, ...one.Holders.map(ownerOf)]}
    filterFrom={12}
    height={48}
    id={(one) => one.Lock}
    {row}
  >
    {#snippet none()}
      <div class="card padded stack tight">
        <p class="muted">{t('queued.none')}</p>
        <Command text="conclave lock -fair backup -- ./backup.sh" />
      </div>
    {/snippet}
  </List>
</section>

<style>
  .row-link {
    grid-template-columns: minmax(0, 1.4fr) minmax(0, 1.4fr) 8rem 7rem;
  }
  @media (max-width: 800px) {
    .row-link {
      grid-template-columns: minmax(0, 1fr) auto;
      align-content: center;
    }
    .since {
      display: none;
    }
    .name {
      grid-column: 1 / -1;
    }
  }
</style>
