<script lang="ts">
  import { byStatus, summary, worst } from '../../api/health';
  import { live } from '../../api/live.svelte';
  import type { CatalogNode, Check, Status } from '../../api/types';
  import Heading from '../../parts/Heading.svelte';
  import Health from '../../parts/Health.svelte';
  import List from '../../parts/List.svelte';
  import Note from '../../parts/Note.svelte';
  import Reason from '../../parts/Reason.svelte';
  import State from '../../parts/State.svelte';
  import { href } from '../../state/address.svelte';
  import { count, t } from '../../texts/text.svelte';

  interface Row {
    node: CatalogNode;
    /** The failing checks of the node itself. A failing service does not make its node fail. */
    own: Check[];
    status: Status;
    /** The first failing check. `others` counts the remaining failing checks. */
    problem: string;
    others: number;
  }
  const failing = encodeURIComponent('Status != "passing"');
  const nodes = live<CatalogNode[]>(() => '/v1/catalog/nodes');
  const checks = live<Check[]>(() => `/v1/health/state/any?filter=${failing}`);

  const rows = $derived.by((): Row[] => {
    const byNode = Map.groupBy(checks.data ?? [], (check) => check.Node);
    const order = byStatus((check: Check) => check.Status);
    const all = (nodes.data ?? []).map((node): Row => {
      const failed = (byNode.get(node.Node) ?? []).sort(order);
      const own = failed.filter((check) => !check.ServiceID);
      const first = own[0] ?? failed[0];
      const words = first ? [first.ServiceName || first.Name, summary(first)] : [];
      return {
        node,
        own,
        status: worst(own),
        problem: words.filter(Boolean).join(': '),
        others: Math.max(0, failed.length - 1),
      };
    });
    return all
      .sort((a, b) => Number(!a.problem) - Number(!b.problem))
      .sort(byStatus((row) => row.status));
  });
  function words({ node }: Row): string[] {
    const meta = Object.entries(node.Meta ?? {}).map((entry) => entry.join('='));
    return [node.Node, node.Address, ...meta];
  }
</script>

<Heading title={t('nodes.title')}>
  {#snippet aside()}
    {#if nodes.data?.length}<span class="muted">{count(nodes.data.length, 'nodes')}</span>{/if}
  {/snippet}
</Heading>

{#snippet row({ node, own, problem, others }: Row)}
  <a class="row-link" href={href(['nodes', node.Node])}>
    <span class="name cut">{node.Node}</span>
    <span class="state"><Health checks={own} /> </span>
    <span class="address code muted cut">{node.Address}</span>
    <span class="problem">
      {#if problem && own.length === 0}<State status="warning" small />{/if}
      <Reason text={others > 0 ? `${problem} (${t('common.more', { count: others })})` : problem} />
    </span>
  </a>
{/snippet}

<List
  from={nodes}
  items={rows}
  label={t('nodes.title')}
  filter={t('nodes.filter')}
  {words}
  state={(row) => row.status}
  height={44}
  id={(one) => one.node.Node}
  {row}
>
  {#snippet none()}<Note title={t('nodes.empty')} />{/snippet}
</List>

<style>
  .row-link {
    grid-template-columns: minmax(0, 1.3fr) 8rem minmax(0, 1fr) minmax(0, 3fr);
  }
  .problem {
    display: flex;
    gap: 6px;
  }
  @media (max-width: 900px) {
    .row-link {
      grid-template-columns: minmax(0, 1fr) auto;
    }
    .address,
    .problem {
      display: none;
    }
  }
</style>
