<script lang="ts">
  // A value that cannot be edited: as text if possible, otherwise its first bytes.
  import Icon from '../../parts/Icon.svelte';
  import { t } from '../../texts/text.svelte';
  import { download, hexOf, textOf } from './value';

  interface Props {
    title: string;
    /** Its last part names the downloaded file. */
    name: string;
    value: Uint8Array<ArrayBuffer>;
  }
  let { title, name, value }: Props = $props();

  const text = $derived(textOf(value));
</script>

<section class="stack tight">
  <div class="row wide">
    <h2>{title}</h2>
    <button onclick={() => download(name.split('/').at(-1) || 'value', value)}>
      <Icon shape="download" />{t('keys.download')}
    </button>
  </div>
  {#if text === undefined}<p class="muted">{t('common.binary')}</p>{/if}
  <pre class="card padded">{text ?? hexOf(value)}</pre>
</section>
