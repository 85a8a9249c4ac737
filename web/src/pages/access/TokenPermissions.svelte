<script lang="ts">
  // A token's effective permissions: the rules of all its policies.
  import { live } from '../../api/live.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import { href } from '../../state/address.svelte';
  import { t } from '../../texts/text.svelte';
  import { hasNames, type Permissions } from './rules';

  let { id }: { id: string } = $props();

  const shownMax = 200;
  const permissions = live<Permissions>(() => `/v1/acl/token/${id}/rights`, { every: 10_000 });
</script>

<section class="card" aria-labelledby="rights">
  <div class="row apart padded">
    <h2 id="rights">{t('access.may')}</h2>
    <a class="button" href={href(['access', 'rights'], { token: id })}>{t('access.check')}</a>
  </div>
  <Loaded from={permissions}>
    {#snippet children({ Rules, DefaultPolicy })}
      {#if Rules.length > 0}
        <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
        <div class="scroll" tabindex="0" role="group" aria-labelledby="rights">
          <table>
            <thead>
              <tr>
                <th>{t('access.resource')}</th>
                <th>{t('common.name')}</th>
                <th>{t('access.level')}</th>
                <th>{t('access.policy')}</th>
              </tr>
            </thead>
            <tbody>
              {#each Rules.slice(0, shownMax) as rule, at (at)}
                <tr>
                  <td>{rule.Resource}</td>
                  <td>
                    {#if !hasNames(rule.Resource)}–{:else if rule.IsPrefix && !rule.Segment}
                      {t('access.every')}
                    {:else}
                      <span class="code">{rule.Segment}{rule.IsPrefix ? '…' : ''}</span>
                    {/if}
                  </td>
                  <td>{t(`access.level.${rule.Access}` as 'access.level.read')}</td>
                  <td>
                    <a href={href(['access', 'policies'], { filter: rule.Policy })}>
                      {rule.Policy}
                    </a>
                  </td>
                </tr>
              {/each}
            </tbody>
          </table>
        </div>
      {/if}
      <p class="muted padded">
        {#if Rules.length > shownMax}
          {t('common.more', { count: Rules.length - shownMax })}
        {/if}
        {t(`access.default.${DefaultPolicy}`)}
      </p>
    {/snippet}
  </Loaded>
</section>
