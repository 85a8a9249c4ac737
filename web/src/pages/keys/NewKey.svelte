<script lang="ts">
  // Creates a key. Never overwrites an existing one.
  import { pathOf, write } from '../../api/client';
  import Trouble from '../../parts/Trouble.svelte';
  import { address } from '../../state/address.svelte';
  import { notices } from '../../state/notices.svelte';
  import { t } from '../../texts/text.svelte';
  import Editor from './Editor.svelte';
  import { languageOf } from './language';

  let { folder }: { folder: string } = $props();

  // svelte-ignore state_referenced_locally
  let path = $state(folder);
  let value = $state('');
  let mistake = $state('');
  let problem = $state.raw<unknown>();

  async function create(event: SubmitEvent) {
    event.preventDefault();
    problem = undefined;
    const key = path.trim().replace(/^\/+/, '');
    mistake = key === '' ? t('keys.path.missing') : key.endsWith('/') ? t('keys.path.folder') : '';
    if (mistake) return;
    try {
      const query = { cas: 0 };
      const isDone = await write<boolean>('PUT', `/v1/kv/${pathOf(key)}`, { query, body: value });
      if (!isDone) {
        mistake = t('keys.exists');
        return;
      }
      notices.show(t('keys.created', { key }));
      address.go(['keys', ...key.split('/')]);
    } catch (error) {
      problem = error;
    }
  }
</script>

<form class="card padded stack" onsubmit={create}>
  <h2>{t('keys.new')}</h2>
  <label class="field">
    {t('keys.path')}
    <!-- svelte-ignore a11y_autofocus -->
    <input
      class="code"
      autofocus
      autocomplete="off"
      spellcheck="false"
      bind:value={path}
      aria-invalid={mistake ? 'true' : undefined}
      aria-describedby="path-mistake"
    />
    <span class="muted">{t('keys.path.hint')}</span>
  </label>
  <p class="mistake" id="path-mistake" role="alert">{mistake}</p>
  <div class="card">
    <Editor
      label={t('keys.value')}
      {value}
      language={languageOf(path, value)}
      oninput={(typed) => (value = typed)}
    />
  </div>
  {#if problem}<Trouble {problem} />{/if}
  <div class="row">
    <button class="primary">{t('common.create')}</button>
    <button type="button" onclick={() => history.back()}>{t('common.cancel')}</button>
  </div>
</form>
