<script lang="ts">
  // Maintenance and deregistration. Only an instance's own agent can do either, so for other hosts
  // the dialog shows the command to run there. Any server does both for the node `agentless`. Other
  // instances without an agent are deregistered directly in the catalog.
  import { pathOf, write } from '../../api/client';
  import { maintenance } from '../../api/health';
  import { here } from '../../api/here.svelte';
  import type { Instance } from '../../api/types';
  import Command from '../../parts/Command.svelte';
  import Confirm from '../../parts/Confirm.svelte';
  import { notices } from '../../state/notices.svelte';
  import { t } from '../../texts/text.svelte';

  let { instance }: { instance: Instance } = $props();

  let asked = $state<'maintenance' | 'deregister'>();
  let reason = $state('');

  const id = $derived(instance.Service.ID);
  const node = $derived(instance.Node.Node);
  const name = $derived(`${instance.Service.Service} · ${node}`);
  const isOurs = $derived(node === here.node || (node === 'agentless' && here.isServer));
  const hasAgent = $derived(instance.Checks.some((check) => check.CheckID === 'serfHealth'));
  const isInMaintenance = $derived(
    instance.Checks.some((check) => check.CheckID === maintenance.service(id)),
  );

  function maintain(enable: boolean): Promise<unknown> {
    const query = { enable: String(enable), reason: enable && reason ? reason : undefined };
    return write('PUT', `/v1/agent/service/maintenance/${pathOf(id)}`, { query });
  }
  function endMaintenance() {
    maintain(false).catch((error) => notices.show(String(error.message)));
  }
  async function deregister() {
    if (isOurs && hasAgent) await write('PUT', `/v1/agent/service/deregister/${pathOf(id)}`);
    else await write('PUT', '/v1/catalog/deregister', { body: { Node: node, ServiceID: id } });
  }
  /** Quotes the text as a shell argument. */
  function quoted(text: string): string {
    return /^[\w.:@/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
  }
  const commands = $derived({
    maintenance: `conclave maint ${isInMaintenance ? '-disable' : '-enable'} -service=${quoted(id)}`,
    deregister: `conclave services deregister -id=${quoted(id)}`,
  });
</script>

{#if hasAgent || isOurs}
  <button onclick={() => (isOurs && isInMaintenance ? endMaintenance() : (asked = 'maintenance'))}>
    {t(isInMaintenance ? 'instance.maintenance.end' : 'instance.maintenance')}
  </button>
{/if}
<button class="danger" onclick={() => (asked = 'deregister')}>{t('instance.deregister')}</button>

{#if asked}
  <Confirm
    title={t(`instance.${asked}.title`, { name })}
    text={t(`instance.${asked}.text`)}
    action={t(`instance.${asked}`)}
    danger={asked === 'deregister'}
    disabled={hasAgent && !isOurs}
    onyes={async () => {
      await (asked === 'maintenance' ? maintain(true) : deregister());
    }}
    onclose={() => (asked = undefined)}
  >
    {#if hasAgent && !isOurs}
      <p>{t('instance.elsewhere', { node })}</p>
      <Command text={commands[asked]} />
    {:else if asked === 'maintenance'}
      <label class="field">
        {t('instance.reason')}
        <input bind:value={reason} autocomplete="off" />
        <span class="muted">{t('instance.reason.hint')}</span>
      </label>
    {/if}
  </Confirm>
{/if}
