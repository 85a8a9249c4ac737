<script lang="ts">
  // Shows the server's plan for a snapshot, and then restores it. It sends the two requests of
  // `conclave restore`, and has no rules of its own.
  import { onMount } from 'svelte';
  import type { RestorePlan } from '../../api/types';
  import Confirm from '../../parts/Confirm.svelte';
  import Note from '../../parts/Note.svelte';
  import Trouble from '../../parts/Trouble.svelte';
  import { notices } from '../../state/notices.svelte';
  import { number, t } from '../../texts/text.svelte';
  import Sentences from '../overview/Sentences.svelte';
  import { upload } from './upload';

  let { file, onclose }: { file: File; onclose: () => void } = $props();

  let plan = $state.raw<RestorePlan>();
  let problem = $state.raw<unknown>();
  /** The share of the file that the current request has sent. */
  let sent = $state<number>();
  let typed = $state('');

  const origin = $derived(plan?.Origin);
  /** Only the source's ID overrides a refusal, as -cluster does for the command. */
  const word = $derived(origin?.Refusal ? origin.SourceID : t('operations.snapshot.word'));

  function sendFile(method: 'PUT' | 'POST', path: string): Promise<string> {
    sent = 0;
    return upload(method, `${path}?keep-shared`, file, (share) => (sent = share)).finally(
      () => (sent = undefined),
    );
  }
  onMount(async () => {
    try {
      plan = JSON.parse(await sendFile('POST', '/v1/operator/restore-plan')) as RestorePlan;
    } catch (error) {
      problem = error;
    }
  });
  async function restore() {
    const { name } = file;
    await sendFile('PUT', '/v1/snapshot');
    notices.show(t('operations.snapshot.done', { file: name }));
  }
  const cluster = (id: string, datacenter: string) =>
    id ? t('restore.cluster', { id, datacenter: datacenter || '–' }) : t('restore.unknown');
</script>

<Confirm
  title={t('operations.snapshot.title')}
  action={t('operations.snapshot.restore')}
  danger
  wide
  disabled={!origin || typed.trim() !== word}
  onyes={restore}
  {onclose}
>
  {#if problem}
    <Trouble {problem} />
  {:else if plan && origin}
    {const { Keys, Nodes, Services, Sessions, Tasks } = $derived(plan)}
    {#if origin.Refusal}
      <Note kind="bad" title={t('restore.refused', { reason: origin.Refusal })} />
    {:else}
      <p>{t('operations.snapshot.text', { file: file.name })}</p>
    {/if}
    <dl class="facts">
      <dt>{t('restore.source')}</dt>
      <dd>
        {#if origin.Foreign}<b class="mistake">
            {t('restore.foreign', { file: file.name })}
          </b>{:else}{file.name}{/if}
        <br />{cluster(origin.SourceID, origin.SourceDatacenter)}
      </dd>
      <dt>{t('restore.target')}</dt>
      <dd>{cluster(origin.TargetID, origin.TargetDatacenter)}</dd>
      <dt>{t('restore.deletes')}</dt>
      <dd><b>{plan.Deleted || t('restore.nothing')}</b></dd>
      <dt>{t('restore.restores')}</dt>
      <dd>{t('restore.counts', { Keys, Nodes, Services, Sessions, Tasks })}</dd>
    </dl>
    <ul class="stack tight muted">
      {#each new Set([...plan.Returning, ...plan.Notes]) as note (note)}
        <li><Sentences text={note} /></li>
      {/each}
    </ul>
    <label class="field">
      {origin.Refusal ? t('restore.override') : t('operations.snapshot.confirm', { word })}
      <input bind:value={typed} autocomplete="off" spellcheck="false" />
    </label>
  {:else if plan}
    <Note kind="warn" title={t('restore.old')} text={t('restore.old.hint')} />
  {/if}
  <p role="status">
    {#if sent === 1}
      {t(plan ? 'operations.snapshot.applying' : 'restore.checking')}
    {:else if sent !== undefined}
      {t('operations.snapshot.restoring', { percent: number(sent * 100) })}
    {/if}
  </p>
</Confirm>
