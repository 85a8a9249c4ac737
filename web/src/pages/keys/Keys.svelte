<script lang="ts">
  // The key browser: the tree on the left, the selected key on the right.
  import { untrack } from 'svelte';
  import { reportHidden } from '../../api/hidden.svelte';
  import { live } from '../../api/live.svelte';
  import Absent from '../../parts/Absent.svelte';
  import Heading from '../../parts/Heading.svelte';
  import Icon from '../../parts/Icon.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import Note from '../../parts/Note.svelte';
  import Panes from '../../parts/Panes.svelte';
  import { address } from '../../state/address.svelte';
  import { objectHref } from '../../state/links';
  import { t } from '../../texts/text.svelte';
  import { drafts } from './drafts.svelte';
  import FolderPage from './FolderPage.svelte';
  import KeyPage from './KeyPage.svelte';
  import NewKey from './NewKey.svelte';
  import Tree from './Tree.svelte';
  import { isFolder, kvKeys, Tree as Keys } from './tree.svelte';

  const tree = new Keys(kvKeys);
  reportHidden(tree);
  /** A blocking query that returns whenever any key changes. */
  const root = live<string[] | null>(() => '/v1/kv/?keys&separator=/&limit=1');
  const isLoaded = $derived(root.data !== undefined);
  const isEmpty = $derived(root.data === null || root.data?.length === 0);
  const chosen = $derived(address.path.slice(1).join('/'));
  const isNew = $derived(address.query('new') !== '');

  $effect(() => {
    if (root.data !== undefined) untrack(() => tree.renew().catch(() => undefined));
  });
  $effect(() => {
    const key = chosen;
    if (isLoaded) untrack(() => tree.reveal(key).catch(() => undefined));
  });
</script>

<Heading title={chosen || t('keys.title')}>
  {#snippet actions()}
    <button
      class="primary"
      onclick={() => address.go(address.path.length > 1 ? address.path : ['keys'], { new: '1' })}
    >
      <Icon shape="add" />{t('keys.new')}
    </button>
  {/snippet}
</Heading>

<Panes narrow={isFolder(chosen) ? 'below' : 'none'}>
  {#snippet side()}
    <Loaded from={root}>
      {#snippet children()}
        <Tree {tree} {chosen} hrefOf={objectHref.key} isUnsaved={(key) => drafts.has(key)} />
      {/snippet}
    </Loaded>
    {#if isEmpty && !root.isPartial}<p class="muted none">{t('keys.empty')}</p>{/if}
  {/snippet}
  <div>
    {#if isNew}
      <NewKey folder={chosen.slice(0, chosen.lastIndexOf('/') + 1)} />
    {:else if isEmpty && chosen === ''}
      <Absent from={root}><Note title={t('keys.empty')} text={t('keys.empty.hint')} /></Absent>
    {:else if isFolder(chosen)}
      <FolderPage path={chosen} />
    {:else}
      {#key chosen}<KeyPage key={chosen} />{/key}
    {/if}
  </div>
</Panes>

<style>
  .none {
    padding: 8px 12px;
  }
</style>
