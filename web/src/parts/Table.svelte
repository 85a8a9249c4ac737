<script lang="ts">
  // A table with a heading.
  import type { Snippet } from 'svelte';

  interface Props {
    title: string;
    columns: string[];
    /** Content shown next to the heading. */
    aside?: Snippet;
    children: Snippet;
  }
  let { title, columns, aside, children }: Props = $props();
</script>

<section class="stack tight">
  <div class="row wide">
    <h2>{title}</h2>
    {@render aside?.()}
  </div>
  <!-- Focusable so that the keyboard can scroll the table on narrow screens. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="card scroll" tabindex="0" role="region" aria-label={title}>
    <table>
      <thead>
        <tr>
          {#each columns as column (column)}<th scope="col">{column}</th>{/each}
        </tr>
      </thead>
      <tbody>{@render children()}</tbody>
    </table>
  </div>
</section>
