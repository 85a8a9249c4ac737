<script lang="ts">
  // A list of name-value pairs, such as user-defined metadata.
  interface Props {
    of: Record<string, string | number> | null | undefined;
  }
  let { of }: Props = $props();
  const sorted = $derived(Object.entries(of ?? {}).sort(([a], [b]) => a.localeCompare(b)));
</script>

<dl class="facts">
  {#each sorted as [name, value] (name)}
    <dt>{name}</dt>
    <dd>{value === '' ? '–' : value}</dd>
  {/each}
</dl>
