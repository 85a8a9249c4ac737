<script lang="ts">
  // A table under a heading of its own.
  import type { Snippet } from 'svelte';

  interface Props {
    title: string;
    columns: string[];
    /** Beside the heading. */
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
  <!-- It scrolls on a telephone, also by keyboard. -->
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
