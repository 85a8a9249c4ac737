<script lang="ts">
  // Links to a node's ancestors, and a field for any path: a token may be unable to read a parent.
  import { t } from '../../texts/text.svelte';
  import { nodeHref } from './znodes';

  let { path }: { path: string } = $props();

  let typed = $state('');
  const names = $derived(path.split('/').filter(Boolean));

  function open(event: SubmitEvent) {
    event.preventDefault();
    location.hash = nodeHref(`/${typed.split('/').filter(Boolean).join('/')}`);
  }
</script>

<div class="row apart">
  {#if names.length > 0}
    <nav class="row" aria-label={t('zookeeper.path')}>
      <a href={nodeHref('/')}>{t('nav.zookeeper')}</a>
      {#each names as name, at (at)}
        <span class="muted" aria-hidden="true">/</span>
        {#if at + 1 < names.length}
          <a href={nodeHref(`/${names.slice(0, at + 1).join('/')}`)}>{name}</a>
        {:else}
          <span aria-current="page">{name}</span>
        {/if}
      {/each}
    </nav>
  {/if}
  <form onsubmit={open}>
    <input
      aria-label={t('zookeeper.path.label')}
      placeholder={t('zookeeper.path.label')}
      data-filter
      required
      autocomplete="off"
      spellcheck="false"
      bind:value={typed}
    />
    <button>{t('zookeeper.open')}</button>
  </form>
</div>

<style>
  nav {
    overflow-wrap: anywhere;
  }
  form {
    display: flex;
    flex: 0 1 28rem;
    gap: 8px;
  }
  button {
    flex: none;
  }
</style>
