<script lang="ts">
  // Lists checks with their notes and output, failing checks first.
  import { byStatus } from '../../api/health';
  import type { Check } from '../../api/types';
  import State from '../../parts/State.svelte';
  import { t } from '../../texts/text.svelte';

  let { checks }: { checks: Check[] } = $props();
  const sorted = $derived([...checks].sort(byStatus((check) => check.Status)));
</script>

<ul class="card">
  {#each sorted as check (check.CheckID)}
    <li>
      <div class="row apart">
        <div class="row wide">
          <State status={check.Status} />
          <h3>{check.Name || check.CheckID}</h3>
        </div>
        <div class="row muted">
          {#if !check.ServiceID}<span class="tag">{t('instance.of-node')}</span>{/if}
          {#if check.Type}<span class="tag">{check.Type}</span>{/if}
          {#if check.Interval}<span>{t('instance.every', { time: check.Interval })}</span>{/if}
        </div>
      </div>
      {#if check.Notes}<p>{check.Notes}</p>{/if}
      {#if check.Output}
        <pre>{check.Output}</pre>
      {:else if !check.Notes}
        <p class="muted">{t('instance.no-output')}</p>
      {/if}
    </li>
  {/each}
</ul>

<style>
  li {
    display: flex;
    flex-direction: column;
    gap: 8px;
    padding: 12px 16px;
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  h3,
  p {
    overflow-wrap: anywhere;
  }
  pre {
    max-height: 24rem;
    padding: 8px 12px;
    overflow: auto;
    border-radius: 6px;
    background: var(--ground);
  }
</style>
