<script lang="ts">
  // The page heading. It receives keyboard focus after navigation.
  import { onMount, type Snippet } from 'svelte';
  import { arrive } from '../state/scrolled';
  import { t } from '../texts/text.svelte';
  import Icon from './Icon.svelte';

  interface Props {
    title: string;
    /** Link to the parent page. */
    above?: { text: string; href: string };
    /** Content shown next to the title. */
    aside?: Snippet;
    actions?: Snippet;
  }
  let { title, above, aside, actions }: Props = $props();

  let heading: HTMLElement;
  $effect(() => {
    document.title = `${title} · ${t('app.title')}`;
  });
  onMount(() => {
    heading.focus({ preventScroll: true });
    arrive();
  });
</script>

<header>
  {#if above}
    <a class="above" href={above.href}><Icon shape="back" size={14} />{above.text}</a>
  {/if}
  <div class="row apart">
    <div class="row wide">
      <h1 bind:this={heading} tabindex="-1">{title}</h1>
      {@render aside?.()}
    </div>
    {#if actions}<div class="row">{@render actions()}</div>{/if}
  </div>
</header>

<style>
  .above {
    display: inline-flex;
    align-items: center;
    gap: 4px;
    min-height: 24px;
    margin-bottom: 4px;
    text-decoration: none;
  }
  .above:hover {
    text-decoration: underline;
  }
</style>
