<script lang="ts">
  // Actions on all keys under a prefix: export, import, undo and delete.
  import { ask, pathOf, write } from '../../api/client';
  import Confirm from '../../parts/Confirm.svelte';
  import Icon from '../../parts/Icon.svelte';
  import Trouble from '../../parts/Trouble.svelte';
  import { address } from '../../state/address.svelte';
  import { notices } from '../../state/notices.svelte';
  import { count, t } from '../../texts/text.svelte';
  import Undo from './Undo.svelte';
  import { exported, importKeys, readExport, type ExportedKey } from './transfer';
  import { parentOf } from './tree.svelte';
  import { download } from './value';

  let { path }: { path: string } = $props();

  let problem = $state.raw<unknown>();
  let toRemove = $state<number>();
  let isUndoOpen = $state(false);
  let read = $state.raw<ExportedKey[]>();

  async function attempt(work: () => Promise<void>) {
    problem = undefined;
    try {
      await work();
    } catch (error) {
      problem = error;
    }
  }
  const save = () =>
    attempt(async () => {
      const name = path.replace(/\/$/, '').replaceAll('/', '-') || 'keys';
      download(`${name}.json`, await exported(path));
    });
  const choose = (file: File | undefined) =>
    attempt(async () => {
      if (!file) return;
      read = readExport(await file.text());
      if (!read) throw new Error(t('keys.import.bad'));
    });
  const askToDelete = () =>
    attempt(async () => {
      const { data } = await ask<string[] | null>(`/v1/kv/${pathOf(path)}`, {
        query: { keys: '' },
      });
      toRemove = data?.length ?? 0;
    });
  async function remove() {
    await write('DELETE', `/v1/kv/${pathOf(path)}`, { query: { recurse: '' } });
    notices.show(t('keys.deleted', { key: path }));
    address.go(['keys', ...parentOf(path).split('/')]);
  }
</script>

<section class="card padded stack">
  <div class="stack tight">
    <h2>{path ? t('keys.folder', { path }) : t('keys.tree')}</h2>
    <p class="muted">{t('keys.folder.hint')}</p>
  </div>
  <div class="row">
    <button onclick={save}>
      <Icon shape="download" />{t(path ? 'keys.export' : 'keys.export.all')}
    </button>
    <label class="button">
      <Icon shape="upload" />{t('keys.import')}
      <input
        class="hidden"
        type="file"
        accept=".json,application/json"
        onchange={(event) => {
          void choose(event.currentTarget.files?.[0]);
          event.currentTarget.value = '';
        }}
      />
    </label>
    {#if path}
      <button onclick={() => (isUndoOpen = true)}>{t('undo.open')}</button>
      <button class="danger" onclick={askToDelete}>{t('common.delete')}</button>
    {/if}
  </div>
  {#if problem}<Trouble {problem} />{/if}
</section>

{#if toRemove !== undefined}
  {const amount = $derived(count(toRemove, 'keys'))}
  <Confirm
    title={t('keys.delete.folder', { count: amount, path })}
    text={t('keys.delete.folder.text')}
    action={t('keys.delete.folder.button', { count: amount })}
    danger
    onyes={remove}
    onclose={() => (toRemove = undefined)}
  />
{/if}
{#if isUndoOpen}<Undo {path} onclose={() => (isUndoOpen = false)} />{/if}
{#if read}
  {const keys = $derived(read)}
  <Confirm
    title={t('keys.import.title', { count: count(keys.length, 'keys') })}
    text={t('keys.import.text')}
    action={t('keys.import')}
    onyes={async () => {
      await importKeys(keys);
      notices.show(t('keys.imported', { count: count(keys.length, 'keys') }));
    }}
    onclose={() => (read = undefined)}
  />
{/if}
