<script lang="ts">
  // A status indicator. It uses an icon and a label, never colour alone.
  import type { Status } from '../api/types';
  import { t } from '../texts/text.svelte';

  interface Props {
    status: Status;
    /** Overrides the default label. */
    text?: string;
    /** Shows only the icon. Screen readers still get the label. */
    small?: boolean;
  }
  let { status, text, small = false }: Props = $props();
</script>

<span class="state {status}">
  <svg width="14" height="14" viewBox="0 0 14 14" aria-hidden="true">
    {#if status === 'passing'}
      <circle cx="7" cy="7" r="6" />
      <path d="m4.2 7.2 2 2 3.7-4.2" />
    {:else if status === 'warning'}
      <path class="fill" d="M7 .8 13.6 13H.4z" />
      <path d="M7 5v3.6m0 2.1h.01" />
    {:else}
      <path class="fill" d="M4.2.8h5.6l3.4 3.4v5.6l-3.4 3.4H4.2L.8 9.8V4.2z" />
      <path d="m4.7 4.7 4.6 4.6m0-4.6L4.7 9.3" />
    {/if}
  </svg>
  <span class={{ hidden: small }}>{text ?? t(`status.${status}`)}</span>
</span>

<style>
  .state {
    display: inline-flex;
    align-items: center;
    gap: 6px;
    font-weight: 550;
    white-space: nowrap;
  }
  circle,
  .fill {
    fill: currentColor;
  }
  path:not(.fill) {
    fill: none;
    stroke: var(--surface);
    stroke-width: 1.6;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  .passing {
    color: var(--good);
  }
  .warning {
    color: var(--warn);
  }
  .critical {
    color: var(--bad);
  }
</style>
