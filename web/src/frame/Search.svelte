<script lang="ts">
  // Finds pages, services, nodes and keys by partial name.
  import { ask, pathOf } from '../api/client';
  import type { CatalogNode } from '../api/types';
  import Dialog from '../parts/Dialog.svelte';
  import { href } from '../state/address.svelte';
  import { count, t } from '../texts/text.svelte';
  import { pageNames } from './pages';
  import { panels } from './panels.svelte';

  interface Found {
    kind: 'page' | 'service' | 'node' | 'key';
    name: string;
    href: string;
  }
  const each = 8;

  let text = $state('');
  let chosen = $state(0);
  let services = $state.raw<string[]>([]);
  let nodes = $state.raw<string[]>([]);
  let keys = $state.raw<string[]>([]);

  // Errors are ignored: objects that the token cannot read are left out of the results.
  ask<Record<string, string[]>>('/v1/catalog/services')
    .then(({ data }) => (services = Object.keys(data)))
    .catch(() => undefined);
  ask<CatalogNode[]>('/v1/catalog/nodes')
    .then(({ data }) => (nodes = data.map((node) => node.Node)))
    .catch(() => undefined);

  $effect(() => {
    const path = text.trim().replace(/^\//, '');
    keys = [];
    if (!path) return;
    const end = new AbortController();
    const timer = setTimeout(() => {
      const folders = { keys: '', separator: '/', limit: each };
      ask<string[] | null>(`/v1/kv/${pathOf(path)}`, { query: folders, signal: end.signal })
        .then(({ data }) => (keys = data ?? []))
        .catch(() => undefined);
    }, 120);
    return () => {
      clearTimeout(timer);
      end.abort();
    };
  });

  /** Returns the matching names, prefix matches first. */
  function named(names: string[], wanted: string): string[] {
    const fitting = names.filter((name) => name.toLowerCase().includes(wanted));
    const late = (name: string) => Number(!name.toLowerCase().startsWith(wanted));
    return fitting.sort((a, b) => late(a) - late(b)).slice(0, each);
  }
  const found = $derived.by((): Found[] => {
    const wanted = text.trim().toLowerCase();
    const titles = pageNames.filter((name) => t(`nav.${name}`).toLowerCase().includes(wanted));
    const fits: Found[] = titles.map((name) => ({
      kind: 'page',
      name: t(`nav.${name}`),
      href: href([name]),
    }));
    if (!wanted) return fits;
    for (const name of named(services, wanted)) {
      fits.push({ kind: 'service', name, href: href(['services', name]) });
    }
    for (const name of named(nodes, wanted)) {
      fits.push({ kind: 'node', name, href: href(['nodes', name]) });
    }
    for (const name of keys) {
      fits.push({ kind: 'key', name, href: href(['keys', ...name.split('/')]) });
    }
    return fits;
  });
  $effect(() => {
    void text;
    chosen = 0;
  });

  function press(event: KeyboardEvent) {
    const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
    if (step !== 0 && found.length > 0) {
      event.preventDefault();
      chosen = (chosen + step + found.length) % found.length;
      document.getElementById(`found-${chosen}`)?.scrollIntoView({ block: 'nearest' });
    } else if (event.key === 'Enter' && found[chosen]) {
      event.preventDefault();
      open(found[chosen]?.href ?? '');
    }
  }
  function open(target: string) {
    panels.close();
    location.hash = target;
  }
</script>

<Dialog title={t('search.open')} onclose={() => panels.close()} wide>
  <!-- svelte-ignore a11y_autofocus -->
  <input
    type="search"
    autofocus
    autocomplete="off"
    spellcheck="false"
    role="combobox"
    aria-label={t('search.label')}
    aria-expanded="true"
    aria-controls="found"
    aria-activedescendant={found.length > 0 ? `found-${chosen}` : undefined}
    placeholder={t('search.label')}
    bind:value={text}
    onkeydown={press}
  />
  <ul id="found" role="listbox" aria-label={t('search.open')}>
    {#each found as one, at (one.kind + one.name)}
      <!-- The search field above handles keyboard input. -->
      <!-- svelte-ignore a11y_click_events_have_key_events -->
      <li
        id="found-{at}"
        role="option"
        aria-selected={at === chosen}
        onclick={() => open(one.href)}
      >
        <span class="cut">{one.name}</span>
        <span class="tag">{t(`search.kind.${one.kind}`)}</span>
      </li>
    {/each}
  </ul>
  <p class="muted" role="status">
    {#if found.length === 0}{t('search.none')}
    {:else if text}{count(found.length, 'search.results')}
    {:else}{t('search.hint')}{/if}
  </p>
</Dialog>

<style>
  ul {
    max-height: min(24rem, 50dvh);
    overflow-y: auto;
  }
  li {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 12px;
    min-height: 36px;
    padding: 4px 10px;
    border-radius: 6px;
    cursor: pointer;
  }
  li:hover {
    background: var(--hover);
  }
  li[aria-selected='true'] {
    background: var(--accent-ground);
  }
</style>
