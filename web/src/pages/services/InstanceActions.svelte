<script lang="ts">
  // Maintenance and deregistration. Only an instance's own agent can deregister it, so for other
  // hosts the dialog shows the command to run there. Instances without an agent are deregistered
  // directly in the catalog.
  import { pathOf, write } from '../../api/client';
  import { here } from '../../api/here.svelte';
  import type { Instance } from '../../api/types';
  import Command from '../../parts/Command.svelte';
  import Confirm from '../../parts/Confirm.svelte';
  import { t } from '../../texts/text.svelte';
  import Maintenance from './Maintenance.svelte';

  let { instance }: { instance: Instance } = $props();

  let isAsked = $state(false);

  const id = $derived(instance.Service.ID);
  const node = $derived(instance.Node.Node);
  const name = $derived(`${instance.Service.Service} · ${node}`);
  const isOurs = $derived(node === here.node || (node === 'agentless' && here.isServer));
  const hasAgent = $derived(instance.Checks.some((check) => check.CheckID === 'serfHealth'));

  async function deregister() {
    if (isOurs && hasAgent) await write('PUT', `/v1/agent/service/deregister/${pathOf(id)}`);
    else await write('PUT', '/v1/catalog/deregister', { body: { Node: node, ServiceID: id } });
  }
  /** Quotes the text as a shell argument. */
  function quoted(text: string): string {
    return /^[\w.:@/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
  }
</script>

<Maintenance {name} {node} service={id} checks={instance.Checks} />
<button class="danger" onclick={() => (isAsked = true)}>{t('instance.deregister')}</button>

{#if isAsked}
  <Confirm
    title={t('instance.deregister.title', { name })}
    text={t('instance.deregister.text')}
    action={t('instance.deregister')}
    danger
    disabled={hasAgent && !isOurs}
    onyes={deregister}
    onclose={() => (isAsked = false)}
  >
    {#if hasAgent && !isOurs}
      <p>{t('instance.elsewhere', { node })}</p>
      <Command text="conclave services deregister -id={quoted(id)}" />
    {/if}
  </Confirm>
{/if}
