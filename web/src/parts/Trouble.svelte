<script lang="ts">
  // Shows a failed request: a summary, the server's message and a suggested action.
  import { Problem } from '../api/client';
  import { refusalIn } from '../api/refusal';
  import { token } from '../api/token.svelte';
  import { panels } from '../frame/panels.svelte';
  import { href } from '../state/address.svelte';
  import { t } from '../texts/text.svelte';
  import Note from './Note.svelte';

  let { problem }: { problem: unknown } = $props();

  const known = $derived(problem instanceof Problem ? problem : new Problem(1, String(problem)));
  const words = $derived.by((): [string, string?] => {
    if (known.isLost) return [t('problem.lost'), t('problem.lost.hint')];
    if (known.isForbidden) {
      const who = token.isAnonymous ? 'anonymous' : 'token';
      return [t('problem.forbidden'), t(`problem.forbidden.${who}`)];
    }
    if (known.hasNoLeader) return [t('problem.leader'), t('problem.leader.hint')];
    if (known.status === 429 || known.status === 503) return [t('problem.busy')];
    return [t('problem.failed')];
  });
</script>

<Note kind="bad" title={words[0]} text={words[1] ?? ''}>
  {#if !known.isLost && known.message}<p class="muted">{known.message}</p>{/if}
  {#if known.isForbidden && token.isOn}
    {const refusal = $derived(refusalIn(known.message))}
    <div class="row">
      <button onclick={() => panels.show('login')}>
        {token.isAnonymous ? t('login.open') : t('login.other')}
      </button>
      {#if refusal}
        <a class="button" href={href(['access', 'rights'], { ...refusal, token: '' })}>
          {t('problem.why')}
        </a>
      {/if}
    </div>
  {/if}
</Note>
