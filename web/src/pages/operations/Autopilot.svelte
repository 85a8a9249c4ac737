<script lang="ts">
  // The cluster-wide Autopilot settings. Saving uses check-and-set to detect concurrent edits.
  import { ask, write } from '../../api/client';
  import type { AutopilotConfiguration } from '../../api/types';
  import Trouble from '../../parts/Trouble.svelte';
  import { notices } from '../../state/notices.svelte';
  import { t } from '../../texts/text.svelte';

  const path = '/v1/operator/autopilot/configuration';
  let settings = $state<AutopilotConfiguration>();
  let problem = $state.raw<unknown>();
  let mistake = $state('');

  async function load() {
    settings = (await ask<AutopilotConfiguration>(path)).data;
  }
  load().catch((error) => (problem = error));

  async function save(event: SubmitEvent) {
    event.preventDefault();
    if (!settings) return;
    problem = undefined;
    mistake = '';
    try {
      const query = { cas: settings.ModifyIndex };
      const isDone = await write<boolean>('PUT', path, { query, body: $state.snapshot(settings) });
      if (isDone) notices.show(t('operations.autopilot.saved'));
      else mistake = t('operations.autopilot.conflict');
      await load();
    } catch (error) {
      problem = error;
    }
  }
</script>

<section class="card padded stack" aria-labelledby="autopilot">
  <div>
    <h2 id="autopilot">{t('operations.autopilot')}</h2>
    <p class="muted">{t('operations.autopilot.hint')}</p>
  </div>
  {#if problem}<Trouble {problem} />{/if}
  {#if settings}
    <form class="stack" onsubmit={save}>
      <label class="choice">
        <input type="checkbox" bind:checked={settings.CleanupDeadServers} />
        {t('operations.autopilot.cleanup')}
      </label>
      <div class="fields">
        <label class="field">
          {t('operations.autopilot.contact')}
          <input bind:value={settings.LastContactThreshold} autocomplete="off" />
        </label>
        <label class="field">
          {t('operations.autopilot.trailing')}
          <input type="number" min="1" bind:value={settings.MaxTrailingLogs} />
        </label>
        <label class="field">
          {t('operations.autopilot.quorum')}
          <input type="number" min="0" bind:value={settings.MinQuorum} />
        </label>
        <label class="field">
          {t('operations.autopilot.stable')}
          <input bind:value={settings.ServerStabilizationTime} autocomplete="off" />
        </label>
      </div>
      <p class="mistake" role="alert">{mistake}</p>
      <div class="row"><button class="primary">{t('common.save')}</button></div>
    </form>
  {/if}
</section>

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(26rem, 100%), 1fr));
    gap: 12px 20px;
  }
  .field {
    display: flex;
    flex-direction: column;
    justify-content: end;
  }
</style>
