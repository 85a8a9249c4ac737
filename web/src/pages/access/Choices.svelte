<script lang="ts">
  // A multi-select list of checkboxes, sorted by name.
  import type { Link } from '../../api/types';
  import { t } from '../../texts/text.svelte';

  interface Props {
    label: string;
    offered: { ID: string; Name: string; Description: string }[];
    chosen: Link[];
  }
  let { label, offered, chosen = $bindable() }: Props = $props();

  const sorted = $derived([...offered].sort((a, b) => a.Name.localeCompare(b.Name)));
  function choose(one: Link, isOn: boolean) {
    const others = chosen.filter((link) => link.ID !== one.ID);
    chosen = isOn ? [...others, { ID: one.ID ?? '', Name: one.Name }] : others;
  }
</script>

<fieldset>
  <legend>{label}</legend>
  <div class="choices">
    {#each sorted as one (one.ID)}
      <label class="choice">
        <input
          type="checkbox"
          checked={chosen.some((link) => link.ID === one.ID)}
          onchange={(event) => choose(one, event.currentTarget.checked)}
        />
        <span>{one.Name} <span class="muted">{one.Description}</span></span>
      </label>
    {:else}
      <p class="muted">{t('access.none')}</p>
    {/each}
  </div>
</fieldset>

<style>
  legend {
    padding: 0;
    font-weight: 550;
  }
  .choices {
    display: flex;
    flex-direction: column;
    max-height: 16rem;
    margin-top: 4px;
    padding: 6px 10px;
    overflow-y: auto;
    border: 1px solid var(--line);
    border-radius: 6px;
  }
  .choice {
    align-items: baseline;
    overflow-wrap: anywhere;
  }
  input {
    flex: none;
    translate: 0 2px;
  }
</style>
