<script lang="ts">
  import { byDamage, statusOf } from '../../api/health';
  import { live } from '../../api/live.svelte';
  import type { ServiceSummary } from '../../api/types';
  import Command from '../../parts/Command.svelte';
  import Expression from '../../parts/Expression.svelte';
  import Heading from '../../parts/Heading.svelte';
  import List from '../../parts/List.svelte';
  import Note from '../../parts/Note.svelte';
  import State from '../../parts/State.svelte';
  import { address, href } from '../../state/address.svelte';
  import { count, number, t } from '../../texts/text.svelte';

  const expression = $derived(address.query('expression'));
  const services = live<ServiceSummary[]>(() =>
    expression
      ? `/v1/internal/ui/services?filter=${encodeURIComponent(expression)}`
      : '/v1/internal/ui/services',
  );
  const sorted = $derived((services.data ?? []).toSorted(byDamage));

  /** An expression may have left out the healthy instances. */
  const isDown = (service: ServiceSummary) => statusOf(service) === 'critical' && !expression;

  function stateText(service: ServiceSummary): string {
    const status = statusOf(service);
    if (status === 'passing') return t('status.passing');
    if (isDown(service)) return t('services.down');
    const bad = service.InstancesCritical || service.InstancesWarning;
    const values = { bad: number(bad), all: number(service.InstanceCount) };
    return t(service.InstancesCritical > 0 ? 'services.state' : 'services.state.warning', values);
  }
</script>

<Heading title={t('services.title')}>
  {#snippet aside()}
    {#if services.data?.length}<span class="muted">
        {count(services.data.length, 'services')}
      </span>{/if}
  {/snippet}
</Heading>

{#snippet row(service: ServiceSummary)}
  <a class={['row-link', { outage: isDown(service) }]} href={href(['services', service.Name])}>
    <span class="name cut">{service.Name}</span>
    <span class="state"><State status={statusOf(service)} text={stateText(service)} /></span>
    <span class="count muted">{count(service.InstanceCount, 'instances')}</span>
    <span class="tags cut">
      {#each service.Tags.slice(0, 6) as tag (tag)}<span class="tag">{tag}</span>{' '}{/each}
    </span>
  </a>
{/snippet}

<List
  from={services}
  items={sorted}
  label={t('services.title')}
  filter={t('services.filter')}
  words={(one) => [one.Name, ...one.Tags, ...one.Nodes]}
  state={statusOf}
  height={44}
  id={(one) => one.Name}
  {row}
>
  {#snippet none()}
    <Note title={t('services.empty')} text={t('services.empty.hint')}>
      <Command text={'conclave services register -name=web -port=8080'} />
    </Note>
  {/snippet}
  <Expression hint={t('services.expression.hint')} />
</List>

<style>
  .row-link {
    grid-template-columns: minmax(0, 2fr) 13rem 7.5rem minmax(0, 2fr);
  }
  @media (max-width: 900px) {
    .row-link {
      grid-template-columns: minmax(0, 1fr) auto;
    }
    .count,
    .tags {
      display: none;
    }
  }
</style>
