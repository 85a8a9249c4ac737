<script lang="ts">
  // The application shell: menu, search and connection status.
  import { ask, Problem } from '../api/client';
  import { connection } from '../api/connection.svelte';
  import { datacenterHref, remoteDatacenter } from '../api/datacenter';
  import { startHeartbeat } from '../api/heartbeat.svelte';
  import { token, type OwnToken } from '../api/token.svelte';
  import Icon from '../parts/Icon.svelte';
  import { address, href } from '../state/address.svelte';
  import { notices } from '../state/notices.svelte';
  import { inUse } from '../state/protocols.svelte';
  import { settings } from '../state/settings.svelte';
  import { t } from '../texts/text.svelte';
  import Banner from './Banner.svelte';
  import Help from './Help.svelte';
  import Login from './Login.svelte';
  import { allPageNames, optionalPages, pageNames, pages, type PageName } from './pages';
  import { panels } from './panels.svelte';
  import Search from './search/Search.svelte';
  import Settings from './Settings.svelte';

  startHeartbeat();

  let datacenters = $state.raw<string[]>([]);
  const datacenter = $derived(remoteDatacenter || datacenters[0]);
  const choices = $derived([...new Set([datacenter, ...datacenters])].sort());
  let isMenuOpen = $state(false);
  const page = $derived(allPageNames.find((name) => name === address.page));
  const Page = $derived(page && pages[page]);

  async function findOwner() {
    try {
      const { data } = await ask<OwnToken>('/v1/acl/token/self');
      token.isOn = true;
      token.owner = data;
    } catch (error) {
      token.isOn = error instanceof Problem && error.isForbidden;
    }
  }
  async function findDatacenters() {
    const { data } = await ask<string[]>('/v1/catalog/datacenters');
    datacenters = data;
  }
  $effect(() => {
    void token.secret;
    if (connection.lostSince) return;
    void findOwner();
    findDatacenters().catch(() => undefined);
    for (const [name, isInUse] of optionalPages) {
      isInUse().then(
        (found) => (inUse[name] = found),
        () => (inUse[name] = false),
      );
    }
  });
  $effect(() => {
    void address.path;
    isMenuOpen = false;
    panels.leave();
  });

  function isTyping(target: EventTarget | null): boolean {
    return target instanceof HTMLElement && !!target.closest('input, textarea, select');
  }
  function press(event: KeyboardEvent) {
    if (event.key === 'Escape') isMenuOpen = false;
    if ((event.ctrlKey || event.metaKey) && event.key === 'k') {
      event.preventDefault();
      panels.show('search');
      return;
    }
    if (!settings.shortcuts || event.ctrlKey || event.metaKey || event.altKey) return;
    if (isTyping(event.target) || document.querySelector('dialog[open]')) return;
    const filter = document.querySelector<HTMLInputElement>('[data-filter]');
    const chosen = pageNames[Number(event.key) - 1];
    if (event.key === '/') panels.show('search');
    else if (event.key === '?') panels.show('help');
    else if (event.key === 'f' && filter) filter.focus();
    else if (chosen) address.go([chosen]);
    else return;
    event.preventDefault();
  }
</script>

{#snippet link(name: PageName)}
  <a href={href([name])} aria-current={page === name ? 'page' : undefined}>
    <Icon shape={name} />{t(`nav.${name}`)}
  </a>
{/snippet}

<svelte:window onkeydown={press} />

<a
  class="skip"
  href="#content"
  onclick={(event) => {
    event.preventDefault();
    document.querySelector<HTMLElement>('h1')?.focus();
  }}
>
  {t('app.skip')}
</a>

<div class="frame">
  <header>
    <a class="brand" href={href(['overview'])}>
      <svg width="26" height="26" viewBox="0 0 32 32" aria-hidden="true">
        <rect width="32" height="32" rx="8" />
        <circle class="ring" cx="16" cy="16" r="8" />
        <circle cx="16" cy="8" r="3.4" />
        <circle cx="9.1" cy="20" r="3.4" />
        <circle cx="22.9" cy="20" r="3.4" />
      </svg>
      <span>{t('app.title')}</span>
      {#if datacenter && choices.length === 1}<span class="tag">{datacenter}</span>{/if}
    </a>
    {#if choices.length > 1}
      <select
        aria-label={t('datacenters.one')}
        value={datacenter}
        onchange={(event) =>
          location.assign(datacenterHref(event.currentTarget.value, address.page))}
      >
        {#each choices as name (name)}<option>{name}</option>{/each}
      </select>
    {/if}
    <button class="search" onclick={() => panels.show('search')}>
      <Icon shape="search" /><span class="word">{t('search.open')}</span>
      {#if settings.shortcuts}<kbd class="word" aria-hidden="true">/</kbd>{/if}
    </button>
    <div class="tools">
      {#if token.isOn}
        <button class="plain" onclick={() => panels.show('login')}>
          <Icon shape="person" />
          <span class="who cut">
            {token.isAnonymous
              ? t('login.open')
              : token.name || token.owner?.AccessorID.slice(0, 8)}
          </span>
        </button>
      {/if}
      <button class="plain" onclick={() => panels.show('help')} aria-label={t('help.open')}>
        <Icon shape="help" />
      </button>
      <button class="plain" onclick={() => panels.show('settings')} aria-label={t('settings.open')}>
        <Icon shape="settings" />
      </button>
      <button
        class="plain menu"
        aria-expanded={isMenuOpen}
        aria-controls="menu"
        aria-label={t('nav.open')}
        onclick={() => (isMenuOpen = !isMenuOpen)}
      >
        <Icon shape={isMenuOpen ? 'close' : 'menu'} size={18} />
      </button>
    </div>
  </header>

  <nav id="menu" aria-label={t('nav.label')} class={{ open: isMenuOpen }}>
    {#each pageNames as name (name)}{@render link(name)}{/each}
    {#each optionalPages.keys() as name (name)}
      {#if inUse[name] || page === name}{@render link(name)}{/if}
    {/each}
  </nav>

  <main id="content">
    <Banner />
    {#if Page}
      <Page />
    {:else}
      <h1 tabindex="-1">{t('common.missing')}</h1>
      <p><a href={href(['overview'])}>{t('common.overview')}</a></p>
    {/if}
  </main>
</div>

<div class="notice" role="status">
  {#if notices.text}<p>{notices.text}</p>{/if}
</div>

{#key panels.generation}
  {#if panels.open === 'search'}<Search />{/if}
  {#if panels.open === 'help'}<Help />{/if}
  {#if panels.open === 'settings'}<Settings />{/if}
  {#if panels.open === 'login'}<Login />{/if}
{/key}

<style>
  .skip {
    position: fixed;
    z-index: 3;
    top: 8px;
    left: 8px;
    padding: 8px 12px;
    border-radius: 6px;
    background: var(--surface);
    translate: 0 -80px;
  }
  .skip:focus {
    translate: 0;
  }
  .frame {
    display: grid;
    grid-template: 'header header' auto 'nav main' 1fr / 12.5rem minmax(0, 1fr);
    min-height: 100dvh;
  }
  header {
    grid-area: header;
    position: sticky;
    z-index: 2;
    top: 0;
    display: flex;
    align-items: center;
    gap: 16px;
    height: 52px;
    padding: 0 16px;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  .brand {
    display: flex;
    align-items: center;
    gap: 10px;
    min-width: calc(12.5rem - 16px);
    color: var(--text);
    font-size: 1rem;
    font-weight: 650;
    text-decoration: none;
  }
  .brand rect {
    fill: light-dark(#0b6b7c, #1b7f91);
  }
  .brand circle {
    fill: #fff;
  }
  .brand .ring {
    fill: none;
    stroke: #fff;
    stroke-width: 2;
    stroke-opacity: 0.55;
  }
  select {
    width: auto;
    min-width: 4rem;
    max-width: 12rem;
  }
  .search {
    flex: 0 1 22rem;
    justify-content: start;
    background: var(--ground);
    border-color: var(--line);
    color: var(--muted);
    font-weight: 400;
  }
  kbd {
    margin-left: auto;
    padding: 0 6px;
    border: 1px solid var(--line);
    border-radius: 4px;
    background: var(--surface);
    font-family: var(--code);
    font-size: 0.75rem;
  }
  .tools {
    display: flex;
    gap: 2px;
    min-width: 0;
    margin-left: auto;
  }
  .who {
    max-width: 12rem;
  }
  .menu {
    display: none;
  }
  nav {
    grid-area: nav;
    position: sticky;
    top: 52px;
    align-self: start;
    display: flex;
    flex-direction: column;
    gap: 2px;
    padding: 16px 8px;
  }
  nav a {
    display: flex;
    align-items: center;
    gap: 10px;
    min-height: 34px;
    padding: 4px 10px;
    border-radius: 6px;
    color: var(--text);
    text-decoration: none;
  }
  nav a:hover {
    background: var(--hover);
  }
  nav a[aria-current] {
    background: var(--accent-ground);
    color: var(--accent);
    font-weight: 600;
  }
  main {
    grid-area: main;
    display: flex;
    flex-direction: column;
    gap: 20px;
    width: 100%;
    max-width: 84rem;
    padding: 20px 24px 48px 16px;
  }
  .notice {
    position: fixed;
    z-index: 3;
    bottom: 20px;
    left: 50%;
    translate: -50%;
    max-width: calc(100vw - 32px);
  }
  .notice p {
    padding: 10px 16px;
    border-radius: var(--radius);
    background: light-dark(#1a2129, #e4e9ee);
    color: light-dark(#ffffff, #0f1317);
    box-shadow: 0 6px 20px rgb(0 0 0 / 0.25);
    overflow-wrap: anywhere;
  }
  @media (max-width: 420px) {
    .brand .tag {
      display: none;
    }
  }
  @media (max-width: 800px) {
    .frame {
      grid-template: 'header' auto 'main' 1fr / minmax(0, 1fr);
    }
    header {
      gap: 4px;
      padding: 0 8px 0 12px;
    }
    .brand {
      min-width: 0;
    }
    .search {
      flex: none;
      margin-left: auto;
      border-color: transparent;
      background: none;
      color: var(--text);
      padding-inline: 8px;
    }
    .word,
    .who {
      position: absolute;
      clip-path: inset(50%);
    }
    .tools {
      margin-left: 0;
    }
    .menu {
      display: inline-flex;
    }
    nav {
      display: none;
      position: fixed;
      z-index: 2;
      top: 52px;
      right: 0;
      left: 0;
      border-bottom: 1px solid var(--line);
      background: var(--surface);
      box-shadow: 0 16px 32px rgb(0 0 0 / 0.18);
      padding: 8px;
    }
    nav.open {
      display: flex;
    }
    nav a {
      min-height: 44px;
    }
    main {
      padding: 16px 12px 48px;
    }
  }
</style>
