<script lang="ts">
  // A text filter for the page's list. The text is stored in the URL.
  import { address } from '../state/address.svelte';
  import Icon from './Icon.svelte';

  interface Props {
    label: string;
    /** The name of the URL query parameter. */
    name?: string;
  }
  let { label, name = 'filter' }: Props = $props();
</script>

<label>
  <span class="hidden">{label}</span>
  <Icon shape="search" />
  <input
    type="search"
    data-filter
    placeholder={label}
    autocomplete="off"
    spellcheck="false"
    value={address.query(name)}
    oninput={(event) => address.adjust({ [name]: event.currentTarget.value })}
  />
</label>

<style>
  label {
    position: relative;
    flex: 1 1 16rem;
    max-width: 28rem;
  }
  label :global(svg) {
    position: absolute;
    top: 50%;
    left: 10px;
    translate: 0 -50%;
    color: var(--muted);
    pointer-events: none;
  }
  input {
    padding-left: 32px;
  }
</style>
