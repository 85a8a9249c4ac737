<script lang="ts" generics="T">
  // A virtualised list: only the visible rows are rendered.
  import type { Snippet } from 'svelte';
  import { Viewport } from './viewport.svelte';

  interface Props {
    items: T[];
    /** Row height in pixels. */
    height: number;
    label: string;
    id: (item: T) => string;
    row: Snippet<[T]>;
  }
  let { items, height, label, id, row }: Props = $props();

  let list: HTMLElement;
  // svelte-ignore state_referenced_locally
  const viewport = new Viewport(() => items.length, height);
  const visible = $derived(items.slice(viewport.first, viewport.end));
  $effect(() => {
    void items;
    viewport.update(list);
  });
</script>

<!-- Capture scroll events from both the page and nested containers. -->
<svelte:window
  onscrollcapture={() => viewport.update(list)}
  onresize={() => viewport.update(list)}
/>

<ul
  bind:this={list}
  aria-label={label}
  style:height="{viewport.height}px"
  style:padding-top="{viewport.top}px"
>
  {#each visible as item, at (id(item))}
    <li
      style:height="{height}px"
      aria-setsize={items.length}
      aria-posinset={viewport.first + at + 1}
    >
      {@render row(item)}
    </li>
  {/each}
</ul>

<style>
  ul {
    overflow: clip;
    border-radius: inherit;
  }
  li:not([aria-posinset='1']) {
    border-top: 1px solid var(--line);
  }
</style>
