<script lang="ts">
  // Shows the details of one change.
  import type { Change } from '../../api/changes.svelte';
  import By from '../../parts/By.svelte';
  import Dialog from '../../parts/Dialog.svelte';
  import Difference from '../../parts/Difference.svelte';
  import { moment, t } from '../../texts/text.svelte';
  import { fullText, placeOf } from './objects';

  interface Props {
    change: Change;
    onclose: () => void;
    /** Filters the list to changes by the same author. */
    onby: (by: string) => void;
  }
  let { change, onclose, onby }: Props = $props();
</script>

<Dialog title={change.Name} {onclose} wide>
  <dl class="facts">
    <dt>{t('changes.what')}</dt>
    <dd>{t(`changes.kind.${change.Kind}`)} · {t(`changes.${change.Change}`)}</dd>
    {#if change.Time}
      <dt>{t('changes.when')}</dt>
      <dd>{moment(new Date(change.Time))}</dd>
    {/if}
    <dt>{t('changes.by')}</dt>
    <dd class="row">
      <By who={change.By} />
      {#if change.By}
        {const by = $derived(change.By)}
        <button onclick={() => onby(by)}>{t('changes.by.only')}</button>
      {/if}
    </dd>
    <dt>{t('changes.revision')}</dt>
    <dd class="number">{change.ID}</dd>
  </dl>
  {#if change.WithoutValue}
    <p class="muted">{t('changes.without')}</p>
  {:else}
    <Difference
      before={fullText(change.Kind, change.Old)}
      after={fullText(change.Kind, change.New)}
    />
  {/if}
  <div class="row"><a class="button" href={placeOf(change)}>{t('changes.show')}</a></div>
</Dialog>
