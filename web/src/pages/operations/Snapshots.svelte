<script lang="ts">
  // Downloads and restores cluster snapshots.
  import { problemOf, send } from '../../api/client';
  import Confirm from '../../parts/Confirm.svelte';
  import Icon from '../../parts/Icon.svelte';
  import Trouble from '../../parts/Trouble.svelte';
  import { notices } from '../../state/notices.svelte';
  import { bytes, number, t } from '../../texts/text.svelte';
  import { download } from '../keys/value';
  import { upload } from './upload';

  let received = $state<number>();
  let sent = $state(0);
  let problem = $state.raw<unknown>();
  let file = $state.raw<File>();
  let typed = $state('');

  async function save() {
    problem = undefined;
    received = 0;
    try {
      const response = await send('GET', '/v1/snapshot');
      if (!response.ok || !response.body) throw await problemOf(response);
      const pieces: Uint8Array<ArrayBuffer>[] = [];
      const reader = response.body.getReader();
      for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
        pieces.push(piece.value);
        received += piece.value.length;
      }
      const time = new Date().toISOString().slice(0, 19).replaceAll(':', '-');
      download(`conclave-${time}.snap`, new Blob(pieces));
    } catch (error) {
      problem = error;
    }
    received = undefined;
  }
  async function restore() {
    if (!file) return;
    sent = 0;
    await upload('/v1/snapshot', file, (share) => (sent = share));
    notices.show(t('operations.snapshot.done', { file: file.name }));
  }
</script>

<section class="card padded stack tight" aria-labelledby="snapshots">
  <h2 id="snapshots">{t('operations.snapshot')}</h2>
  <p class="muted">{t('operations.snapshot.hint')}</p>
  <div class="row">
    <button onclick={save} disabled={received !== undefined}>
      <Icon shape="download" />{t('operations.snapshot.save')}
    </button>
    <label class="button">
      <Icon shape="upload" />{t('operations.snapshot.restore')}
      <input
        class="hidden"
        type="file"
        onchange={(event) => {
          file = event.currentTarget.files?.[0];
          typed = '';
          sent = 0;
          event.currentTarget.value = '';
        }}
      />
    </label>
  </div>
  <p role="status">
    {#if received !== undefined}{t('operations.snapshot.saving', { size: bytes(received) })}{/if}
  </p>
  {#if problem}<Trouble {problem} />{/if}
</section>

{#if file}
  {const word = $derived(t('operations.snapshot.word'))}
  <Confirm
    title={t('operations.snapshot.title')}
    text={t('operations.snapshot.text', { file: file.name })}
    action={t('operations.snapshot.restore')}
    danger
    disabled={typed.trim() !== word}
    onyes={restore}
    onclose={() => (file = undefined)}
  >
    <label class="field">
      {t('operations.snapshot.confirm', { word })}
      <input bind:value={typed} autocomplete="off" spellcheck="false" />
    </label>
    <p role="status">
      {#if sent >= 1}
        {t('operations.snapshot.applying')}
      {:else if sent > 0}
        {t('operations.snapshot.restoring', { percent: number(sent * 100) })}
      {/if}
    </p>
  </Confirm>
{/if}
