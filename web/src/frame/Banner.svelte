<script lang="ts">
  // Warns that the data shown may be stale or incomplete.
  import { connection } from '../api/connection.svelte';
  import { partialSources } from '../api/hidden.svelte';
  import { token } from '../api/token.svelte';
  import { href } from '../state/address.svelte';
  import { duration, t } from '../texts/text.svelte';
  import { panels } from './panels.svelte';

  let now = $state(Date.now());
  /** Milliseconds since the connection was lost. Outages under a second are not shown. */
  const lost = $derived(connection.lostSince ? now - connection.lostSince.getTime() : 0);
  $effect(() => {
    if (!connection.lostSince) return;
    now = Date.now();
    const timer = setInterval(() => (now = Date.now()), 1000);
    return () => clearInterval(timer);
  });
</script>

<div role="status">
  {#if lost >= 1000}
    <div class="banner bad">
      <p>{t('connection.lost', { time: duration(Math.floor(lost / 1000) * 1000) })}</p>
      <button onclick={() => connection.retry()}>{t('connection.retry')}</button>
    </div>
  {:else if connection.leaderless && !connection.lostSince}
    <div class="banner">
      <p>{t('connection.leaderless')}</p>
      <a class="button" href={href(['overview'])}>{t('connection.servers')}</a>
    </div>
  {:else if partialSources.size > 0}
    <div class="banner quiet">
      <p>{t(token.secret ? 'hidden.token' : 'hidden.anonymous')}</p>
      <button onclick={() => panels.show('login')}>
        {t(token.secret ? 'login.other' : 'login.open')}
      </button>
    </div>
  {/if}
</div>

<style>
  [role='status']:empty {
    display: none;
  }
  .banner {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: 8px 16px;
    padding: 10px 16px;
    border: 1px solid var(--warn);
    border-radius: var(--radius);
    background: var(--warn-ground);
  }
  .quiet {
    border-color: var(--accent);
    background: var(--accent-ground);
  }
  .bad {
    border-color: var(--bad);
    background: var(--bad-ground);
  }
  p {
    flex: 1 1 20rem;
  }
</style>
