<script lang="ts">
  // Confirms an action that affects other clients. The dialog stays open if the action fails.
  import type { Snippet } from 'svelte';
  import { t } from '../texts/text.svelte';
  import Dialog, { whileMounted } from './Dialog.svelte';
  import Trouble from './Trouble.svelte';

  interface Props {
    title: string;
    text?: string;
    /** The label of the confirm button. */
    action: string;
    danger?: boolean;
    disabled?: boolean;
    wide?: boolean;
    onyes: () => Promise<void> | void;
    onclose: () => void;
    children?: Snippet;
  }
  let {
    title,
    text,
    action,
    danger = false,
    disabled = false,
    wide = false,
    onyes,
    onclose,
    children,
  }: Props = $props();

  let problem = $state.raw<unknown>();
  let isBusy = $state(false);
  const close = whileMounted(() => onclose());

  async function confirm(event: SubmitEvent) {
    event.preventDefault();
    isBusy = true;
    problem = undefined;
    try {
      await onyes();
      close();
    } catch (error) {
      problem = error;
    }
    isBusy = false;
  }
</script>

<Dialog {title} {onclose} {wide}>
  <form class="stack" onsubmit={confirm}>
    {#if text}<p>{text}</p>{/if}
    {@render children?.()}
    {#if problem}<Trouble {problem} />{/if}
    <div class="row buttons">
      <button type="button" onclick={onclose}>{t('common.cancel')}</button>
      <button class={['primary', { danger }]} disabled={isBusy || disabled}>{action}</button>
    </div>
  </form>
</Dialog>

<style>
  .buttons {
    justify-content: end;
  }
</style>
