<script lang="ts">
  // One metric, with a sparkline of the last few minutes.
  interface Props {
    label: string;
    value: string;
    hint?: string;
    history?: number[];
    isBad?: boolean;
  }
  let { label, value, hint, history = [], isBad = false }: Props = $props();

  const width = 120;
  const height = 28;
  const line = $derived.by(() => {
    const top = Math.max(...history, Number.MIN_VALUE);
    const step = width / Math.max(1, history.length - 1);
    return history
      .map(
        (one, at) =>
          `${(at * step).toFixed(1)},${(height - 1 - (one / top) * (height - 3)).toFixed(1)}`,
      )
      .join(' ');
  });
</script>

<div class="card figure">
  <dt>{label}</dt>
  <dd class={['number', { bad: isBad }]}>{value}</dd>
  {#if hint}<dd class="muted hint">{hint}</dd>{/if}
  {#if history.length > 2}
    <svg viewBox="0 0 {width} {height}" preserveAspectRatio="none" aria-hidden="true">
      <polyline points={line} />
    </svg>
  {/if}
</div>

<style>
  .figure {
    position: relative;
    min-height: 92px;
    padding: 12px 16px;
    overflow: hidden;
  }
  dt {
    color: var(--muted);
    font-size: 0.8125rem;
  }
  .number {
    font-size: 1.5rem;
    font-weight: 600;
    line-height: 1.35;
  }
  .bad {
    color: var(--bad);
  }
  .hint {
    font-size: 0.8125rem;
  }
  svg {
    position: absolute;
    right: 0;
    bottom: 0;
    width: 45%;
    height: 28px;
  }
  polyline {
    fill: none;
    stroke: var(--accent);
    stroke-width: 1.5;
    vector-effect: non-scaling-stroke;
    opacity: 0.6;
  }
</style>
