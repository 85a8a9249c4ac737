<script lang="ts">
  import { live } from '../../api/live.svelte';
  import Ago from '../../parts/Ago.svelte';
  import Heading from '../../parts/Heading.svelte';
  import Icon from '../../parts/Icon.svelte';
  import List from '../../parts/List.svelte';
  import Note from '../../parts/Note.svelte';
  import { href } from '../../state/address.svelte';
  import { t } from '../../texts/text.svelte';
  import { kinds, nameOf, permissionsOf, type Kind, type Thing } from './kinds';
  import Off from './Off.svelte';
  import Tabs from './Tabs.svelte';

  let { kind }: { kind: Kind } = $props();

  const things = live<Thing[]>(() => `/v1/acl/${kind}`, { every: 10_000 });
  const isOff = $derived(things.problem?.status === 401);
  const sorted = $derived(
    [...(things.data ?? [])].sort((a, b) => nameOf(kind, a).localeCompare(nameOf(kind, b))),
  );
  const words = (one: Thing) => [
    nameOf(kind, one),
    one.Description ?? '',
    kinds[kind].idOf(one),
    ...permissionsOf(one),
  ];
</script>

<Heading title={t('access.title')}>
  {#snippet actions()}
    {#if things.data}
      <a class="button" href={href(['access', kind, 'new'])}>
        <Icon shape="add" />{t(`access.${kind}.new`)}
      </a>
    {/if}
  {/snippet}
</Heading>

{#if isOff}
  <Off />
{:else}
  <Tabs chosen={kind} />

  {#snippet row(thing: Thing)}
    <a class="row-link" href={href(['access', kind, kinds[kind].idOf(thing)])}>
      <span class="name cut">{nameOf(kind, thing)}</span>
      <span class="muted cut rest">
        {#if kind === 'policies'}
          {thing.Description}
        {:else}
          {#each permissionsOf(thing).slice(0, 6) as permission (permission)}<span class="tag">
              {permission}
            </span>{' '}{:else}
            {t('access.nothing')}
          {/each}
        {/if}
      </span>
      <span class="muted cut time">
        {#if thing.ExpirationTime}<Ago time={thing.ExpirationTime} />{/if}
      </span>
    </a>
  {/snippet}

  <List
    from={things}
    items={sorted}
    label={t(`access.${kind}`)}
    filter={t('access.filter')}
    {words}
    height={44}
    id={(one) => kinds[kind].idOf(one)}
    {row}
  >
    {#snippet none()}<Note title={t('access.none')} />{/snippet}
  </List>
{/if}

<style>
  .row-link {
    grid-template-columns: minmax(0, 1.4fr) minmax(0, 2fr) 8rem;
  }
  @media (max-width: 800px) {
    .row-link {
      grid-template-columns: minmax(0, 1fr) minmax(0, 1fr);
    }
    .time {
      display: none;
    }
  }
</style>
