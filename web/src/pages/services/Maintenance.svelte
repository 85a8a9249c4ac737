<script lang="ts">
  // The button that starts or ends the maintenance of any instance or node.
  import { pathOf, problemOf, send } from '../../api/client';
  import { connection } from '../../api/connection.svelte';
  import { isDrain, isMaintenance, summary } from '../../api/health';
  import { token } from '../../api/token.svelte';
  import type { Check } from '../../api/types';
  import Confirm from '../../parts/Confirm.svelte';
  import Dialog from '../../parts/Dialog.svelte';
  import { t } from '../../texts/text.svelte';

  interface Props {
    name: string;
    node: string;
    /** The instance's ID. Without it, the button is for the whole node. */
    service?: string;
    checks: Check[];
  }
  let { name, node, service, checks }: Props = $props();

  let asked = $state<'start' | 'end'>();
  let reason = $state('');
  let warning = $state('');
  const current = $derived(
    checks.find((check) => isMaintenance(check) && check.ServiceID === (service ?? '')),
  );
  const offered = $derived(current ? 'end' : 'start');

  async function change() {
    // In a description such as the admin token's, an explanation follows the colon.
    const by = token.name.split(':', 1)[0] || undefined;
    const start = { enable: 'true', reason: reason || undefined, by };
    const query = { service, ...(asked === 'start' ? start : { enable: 'false' }) };
    const response = await send('PUT', `/v1/catalog/maintenance/${pathOf(node)}`, { query });
    if (!response.ok) throw await problemOf(response);
    warning = response.headers.get('X-Conclave-Warning') ?? '';
    reason = '';
    connection.retry(); // The page's queries may be resting.
  }
</script>

{#if !current || !isDrain(current)}
  <button onclick={() => (asked = offered)}>{t(`maintenance.${offered}`)}</button>
{/if}

{#if asked}
  <Confirm
    title={t(`maintenance.${asked}.title`, { name })}
    action={t(`maintenance.${asked}`)}
    onyes={change}
    onclose={() => (asked = undefined)}
  >
    {#if asked === 'start'}
      <p>{t(service ? 'maintenance.instance' : 'maintenance.node')}</p>
      <label class="field">
        {t('instance.reason')}
        <input bind:value={reason} autocomplete="off" />
        <span class="muted">{t('instance.reason.hint')}</span>
      </label>
    {:else if current}
      <p>{summary(current)}</p>
    {/if}
  </Confirm>
{:else if warning}
  <Dialog title={t('maintenance.warning')} onclose={() => (warning = '')}>
    <p lang="en">{warning}</p>
  </Dialog>
{/if}
