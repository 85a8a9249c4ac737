<script lang="ts">
  // One service with its instances, failing instances first.
  import { pathOf } from '../../api/client';
  import { byStatus, endpoint, isMaintenance, summary, worst } from '../../api/health';
  import { live } from '../../api/live.svelte';
  import type { Instance, Status, Traffic } from '../../api/types';
  import Heading from '../../parts/Heading.svelte';
  import Health from '../../parts/Health.svelte';
  import List from '../../parts/List.svelte';
  import Note from '../../parts/Note.svelte';
  import Reason from '../../parts/Reason.svelte';
  import { href } from '../../state/address.svelte';
  import { count, t } from '../../texts/text.svelte';

  let { name }: { name: string } = $props();

  const instances = live<Instance[]>(() => `/v1/health/service/${pathOf(name)}`);
  const traffic = live<Traffic>(() => `/v1/internal/ui/traffic/${pathOf(name)}`);
  const verdicts = $derived(
    new Map(traffic.data?.Instances.map((one) => [`${one.Node}\0${one.ID}`, one.Traffic])),
  );

  interface Row {
    one: Instance;
    state: Status;
  }
  const rows = $derived(
    (instances.data ?? [])
      .map((one): Row => ({ one, state: worst(one.Checks) }))
      .sort(byStatus((row) => row.state)),
  );
  const words = ({ one }: Row) => [
    one.Node.Node,
    endpoint(one),
    one.Service.ID,
    ...one.Service.Tags,
    ...one.Checks.map((check) => check.Output),
  ];

  /** Explains the instance's status in one line. */
  function reason({ one, state }: Row): string {
    const verdict = verdicts.get(`${one.Node.Node}\0${one.Service.ID}`) ?? 'served';
    if (verdict !== 'served' && state === 'passing') return t(`traffic.${verdict}`);
    if (one.Checks.length === 0) return t('service.unchecked');
    if (state === 'passing') return count(one.Checks.length, 'service.allpass');
    const check =
      one.Checks.find(isMaintenance) ?? one.Checks.find((check) => check.Status === state);
    return check ? [check.Name, summary(check)].filter(Boolean).join(': ') : '';
  }
</script>

<Heading title={name} above={{ text: t('services.title'), href: href(['services']) }}>
  {#snippet aside()}
    {#if instances.data?.length}<span class="muted">
        {count(instances.data.length, 'instances')}
      </span>{/if}
  {/snippet}
</Heading>

{#if traffic.data?.Instances.some((one) => one.Panic)}
  <Note kind="warn" title={t('traffic.panic')} text={t('service.panic')} />
{:else if !traffic.isLoading && !instances.isPartial && rows.at(-1)?.state === 'critical'}
  <Note kind="bad" title={t('service.down', { name })} text={t('service.down.hint')} />
{/if}

{#snippet row(shown: Row)}
  {const one = $derived(shown.one)}
  <a class="row-link" href={href(['services', name, one.Node.Node, ...one.Service.ID.split('/')])}>
    <span class="who">
      <span class="name cut">{one.Node.Node}</span>
      <span class="code muted cut">{endpoint(one)}</span>
    </span>
    <span class="state"><Health checks={one.Checks} /></span>
    <span class="tags cut">
      {#each one.Service.Tags.slice(0, 6) as tag (tag)}<span class="tag">{tag}</span>{' '}{/each}
    </span>
    <span class="reason"><Reason text={reason(shown)} /></span>
  </a>
{/snippet}

<List
  from={instances}
  items={rows}
  label={t('services.instances')}
  filter={t('service.filter')}
  {words}
  state={(row) => row.state}
  height={60}
  id={({ one }) => `${one.Node.Node} ${one.Service.ID}`}
  {row}
>
  {#snippet none()}
    <Note title={t('service.missing', { name })} text={t('service.missing.hint')} />
  {/snippet}
</List>

<style>
  .row-link {
    grid-template-columns: minmax(0, 1.5fr) 9rem minmax(0, 1fr);
    align-content: center;
  }
  .who {
    display: flex;
    align-items: baseline;
    gap: 8px;
  }
  .reason {
    grid-column: 1 / -1;
  }
  @media (max-width: 900px) {
    .row-link {
      grid-template-columns: minmax(0, 1fr) auto;
    }
    .tags {
      display: none;
    }
  }
</style>
