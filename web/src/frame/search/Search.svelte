<script lang="ts">
  // Finds pages and objects of every kind by a part of their name.
  import { token } from '../../api/token.svelte';
  import { onDestroy, untrack } from 'svelte';
  import Dialog from '../../parts/Dialog.svelte';
  import { href } from '../../state/address.svelte';
  import { count, t, words } from '../../texts/text.svelte';
  import { allPageNames, pageNames } from '../pages';
  import { panels } from '../panels.svelte';
  import { best, Finder, identityOf } from './finder.svelte';
  import type { Found, FoundKind } from './sources';

  /** The servers are asked once the typing has paused for this long. */
  const pauseMilliseconds = 200;

  let typed = $state('');
  const text = $derived(typed.trim());
  let field: HTMLElement;
  const finder = new Finder();
  let isWaiting = $state(false);
  let search = new AbortController();

  const dialog = new AbortController();
  finder.load(dialog.signal);
  onDestroy(() => dialog.abort());

  $effect(() => {
    const wanted = text;
    untrack(() => finder.clear());
    picked = '';
    isWaiting = wanted !== '';
    if (!wanted) return;
    search = new AbortController();
    const timer = setTimeout(() => {
      finder.begin(wanted, search.signal);
      isWaiting = false;
    }, pauseMilliseconds);
    return () => {
      clearTimeout(timer);
      search.abort();
    };
  });

  const found = $derived.by(() => {
    const pages = (text ? allPageNames : pageNames).map((name): Found => ({
      kind: 'page',
      name: t(`nav.${name}`),
      href: href([name]),
    }));
    return text ? best(pages.concat(finder.listed, finder.matched), text) : pages;
  });
  /** The result that the arrow keys chose. It stays chosen when others arrive. */
  let picked = $state('');
  const chosen = $derived(
    Math.max(
      0,
      found.findIndex((one) => identityOf(one) === picked),
    ),
  );

  const listOf = (kinds: FoundKind[]) =>
    new Intl.ListFormat(words.language, { type: 'unit', style: 'short' }).format(
      kinds.map((kind) => t(`search.kind.${kind}`)),
    );
  function finish() {
    finder.finish(text, search.signal);
    field.focus();
  }

  function press(event: KeyboardEvent) {
    const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
    if (step !== 0 && found.length > 0) {
      event.preventDefault();
      const next = found[(chosen + step + found.length) % found.length];
      picked = next ? identityOf(next) : '';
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
    bind:this={field}
    bind:value={typed}
    onkeydown={press}
  />
  <ul id="found" role="listbox" tabindex="-1" aria-label={t('search.open')}>
    {#each found as one, at (identityOf(one))}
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
    {#if !text}{t('search.hint')}
    {:else if isWaiting || finder.pending > 0}{t('search.busy')}
    {:else if found.length === 0}{t('search.none')} {token.isOn ? t('hidden.unmarked') : ''}
    {:else}{count(found.length, 'search.results')}{/if}
  </p>
  {#if text && finder.failed.length > 0}
    <p class="mistake" role="alert">{t('search.failed', { kinds: listOf(finder.failed) })}</p>
  {/if}
  {#if finder.unfinished.length > 0}
    <div class="row apart">
      <p>{t('search.partly', { kinds: listOf(finder.unfinished.map(([{ kind }]) => kind)) })}</p>
      <button onclick={finish}>{t('search.rest')}</button>
    </div>
  {/if}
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
  .tag {
    flex: none;
  }
  li:hover {
    background: var(--hover);
  }
  li[aria-selected='true'] {
    background: var(--accent-ground);
  }
</style>
