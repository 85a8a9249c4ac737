<script lang="ts">
  // Shows the ZooKeeper node or session selected in the URL, or a list. It changes nothing.
  import Heading from '../../parts/Heading.svelte';
  import { address, href } from '../../state/address.svelte';
  import { t } from '../../texts/text.svelte';
  import NodeView from './NodeView.svelte';
  import Path from './Path.svelte';
  import SessionList from './SessionList.svelte';
  import SessionView from './SessionView.svelte';
  import Status from './Status.svelte';
  import WatchList from './WatchList.svelte';

  const kind = $derived(address.path[1]);
  const session = $derived(address.path[2]);
  const path = $derived(address.query('path') || '/');
  const above = $derived({ text: t('nav.zookeeper'), href: href(['zookeeper']) });
</script>

{#if kind === 'sessions' && session}
  {#key session}<SessionView id={session} />{/key}
{:else if kind === 'sessions'}
  <Heading title={t('zookeeper.sessions')} {above} />
  <SessionList />
{:else if kind === 'watches'}
  <Heading title={t('zookeeper.watches')} {above} />
  <WatchList />
{:else}
  {#key path}
    <Heading title={path === '/' ? t('nav.zookeeper') : path}>
      {#snippet actions()}
        <a class="button" href={href(['zookeeper', 'sessions'])}>{t('zookeeper.sessions')}</a>
        <a class="button" href={href(['zookeeper', 'watches'], { prefix: address.query('path') })}>
          {t('zookeeper.watches')}
        </a>
      {/snippet}
    </Heading>
    {#if path === '/'}<Status />{/if}
    <Path {path} />
    <NodeView {path} />
  {/key}
{/if}
