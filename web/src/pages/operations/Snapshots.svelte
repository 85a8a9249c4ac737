<script lang="ts">
  // Downloads and restores cluster snapshots.
  import { problemOf, send } from '../../api/client';
  import Icon from '../../parts/Icon.svelte';
  import Trouble from '../../parts/Trouble.svelte';
  import { bytes, t } from '../../texts/text.svelte';
  import { download } from '../keys/value';
  import Restore from './Restore.svelte';

  let received = $state<number>();
  let problem = $state.raw<unknown>();
  let file = $state.raw<File>();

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

{#if file}<Restore {file} onclose={() => (file = undefined)} />{/if}
