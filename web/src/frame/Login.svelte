<script lang="ts">
  import { ask, Problem } from '../api/client';
  import { beginLogin, logOut, oidcMethods } from '../api/oidc';
  import { token, type OwnToken } from '../api/token.svelte';
  import Dialog, { whileMounted } from '../parts/Dialog.svelte';
  import Note from '../parts/Note.svelte';
  import Trouble from '../parts/Trouble.svelte';
  import { t } from '../texts/text.svelte';
  import { panels } from './panels.svelte';

  let secret = $state('');
  let keep = $state(false);
  let mistake = $state('');
  let problem = $state.raw<unknown>();
  const close = whileMounted(() => panels.close());
  /** Servers before 0.6.0 list none. */
  const methods = oidcMethods().catch(() => []);

  function begin(method: string) {
    beginLogin(method, keep).catch((error) => (panels.loginFailure = error));
  }

  async function enter(event: SubmitEvent) {
    event.preventDefault();
    problem = undefined;
    mistake = secret.trim() ? '' : t('login.empty');
    if (mistake) return;
    try {
      await ask<OwnToken>('/v1/acl/token/self', { secret: secret.trim() });
      token.use(secret.trim(), keep);
      close();
    } catch (error) {
      if (error instanceof Problem && error.isForbidden) mistake = t('login.unknown');
      else problem = error;
    }
  }
</script>

<Dialog title={t('login.title')} onclose={close}>
  {#if !token.isAnonymous && token.owner}
    {const owner = $derived(token.owner)}
    <div class="row apart">
      <p>{t('login.as', { name: token.name || owner.AccessorID })}</p>
      <button onclick={() => logOut().catch((error) => (problem = error))}>{t('login.out')}</button>
    </div>
  {/if}
  {#if panels.loginFailure}
    {const message = $derived(panels.loginFailure.message)}
    <Note kind="bad" title={t('login.failed')} text={message}>
      {#if message.includes('unauthorized redirect_uri')}
        <p>{t('login.failed.redirect')}</p>
      {:else if message === 'Permission denied'}
        <p>{t('login.failed.unbound')}</p>
      {/if}
    </Note>
  {/if}
  {#await methods then offered}
    {#each offered as { Name, DisplayName } (Name)}
      <button class="primary" onclick={() => begin(Name)}>
        {t('login.with', { name: DisplayName || Name })}
      </button>
    {/each}
  {/await}
  <form class="stack" onsubmit={enter}>
    <label class="field">
      {t('login.secret')}
      <!-- svelte-ignore a11y_autofocus -->
      <input
        type="password"
        autofocus
        autocomplete="current-password"
        bind:value={secret}
        aria-invalid={mistake ? 'true' : undefined}
        aria-describedby="login-hint login-mistake"
      />
    </label>
    <p class="muted" id="login-hint">{t('login.hint')}</p>
    <p class="mistake" id="login-mistake" role="alert">{mistake}</p>
    <label class="choice"><input type="checkbox" bind:checked={keep} />{t('login.keep')}</label>
    {#if problem}<Trouble {problem} />{/if}
    <div class="row"><button class="primary">{t('login.open')}</button></div>
  </form>
</Dialog>
