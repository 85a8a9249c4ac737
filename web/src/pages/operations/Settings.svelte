<script lang="ts">
  // Lists the settings that differ between servers.
  import { live } from '../../api/live.svelte';
  import type { ConfigurationReport } from '../../api/types';
  import Loaded from '../../parts/Loaded.svelte';
  import { t } from '../../texts/text.svelte';

  const report = live<ConfigurationReport>(() => '/v1/operator/configuration', { every: 30_000 });
</script>

<section class="card padded stack tight" aria-labelledby="settings">
  <h2 id="settings">{t('operations.settings')}</h2>
  <Loaded from={report}>
    {#snippet children({ Servers, Differences })}
      {const known = $derived(
        Servers.filter((server) => !server.Error).sort((a, b) => a.Node.localeCompare(b.Node)),
      )}
      {#each Servers.filter((server) => server.Error) as server (server.ID)}
        <p>{t('operations.settings.unknown', { name: server.Node, error: server.Error })}</p>
      {/each}
      {#if Differences.length === 0}
        <p class="muted">{t('operations.settings.alike')}</p>
      {:else}
        <p class="muted">{t('operations.settings.hint')}</p>
        {#each Differences as one (one.Setting)}
          <h3 class="code">{one.Setting}</h3>
          <dl>
            {#each known as server (server.ID)}
              <div>
                <dt class="muted">{server.Node}</dt>
                <dd class="code">
                  {#if one.Values[server.Node]}
                    {one.Values[server.Node]}
                  {:else}
                    <span class="muted">{t('operations.settings.none')}</span>
                  {/if}
                </dd>
              </div>
            {/each}
          </dl>
        {/each}
      {/if}
    {/snippet}
  </Loaded>
</section>

<style>
  h3 {
    overflow-wrap: anywhere;
  }
  /* Side by side if there is room. */
  dl {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(12rem, 1fr));
    gap: 4px 16px;
  }
  div {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 0 12px;
  }
  dd {
    overflow-wrap: anywhere;
  }
</style>
