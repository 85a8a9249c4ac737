<script lang="ts" module>
  import type { MetricsPoint } from '../../api/types';

  export interface Series {
    /** Omitted if the chart has only this series. */
    name?: string;
    colour: string;
    value: (point: MetricsPoint) => number | undefined;
  }
</script>

<script lang="ts">
  // Figures over time. It is a slider: the pointer or the arrow keys choose a time, and the legend
  // shows the values of that time.
  import { clock, number, t } from '../../texts/text.svelte';
  import { bars, ceiling, gaps, line, snapped, xOf, type Timeline } from './chart';

  interface Props {
    title: string;
    timeline: Timeline;
    points: MetricsPoint[];
    series: Series[];
    /** The chosen time, which all charts share; undefined = the newest point. */
    cursor: number | undefined;
    format?: (value: number) => string;
    /** For events, which are drawn as bars. */
    isCount?: boolean;
    /** Replaces the legend. */
    describe?: (point: MetricsPoint) => string;
    /** Marks an interval as an outage. */
    isBad?: (point: MetricsPoint) => boolean;
  }
  let {
    title,
    timeline,
    points,
    series,
    cursor = $bindable(),
    format = (value) => number(value, value < 100 ? 1 : 0),
    isCount = false,
    describe,
    isBad = () => false,
  }: Props = $props();

  const time = $derived(snapped(timeline, cursor ?? points.at(-1)?.UnixTime ?? timeline.to));
  const point = $derived(points.find((one) => one.UnixTime === time));
  const top = $derived(
    ceiling(Math.max(...series.flatMap(({ value }) => points.map((one) => value(one) ?? 0)))),
  );
  const draw = $derived(isCount ? bars : line);
  const paths = $derived(series.map(({ value }) => draw(timeline, points, value, top)));

  function shown({ value }: Series): string {
    const found = point && value(point);
    return found === undefined ? '–' : format(found);
  }
  const words = $derived.by(() => {
    if (!point) return t('hour.gap');
    return describe?.(point) ?? series.map((one) => `${one.name ?? ''} ${shown(one)}`).join(', ');
  });

  function follow(event: PointerEvent & { currentTarget: HTMLElement }) {
    const { left, width } = event.currentTarget.getBoundingClientRect();
    const { from, to } = timeline;
    cursor = snapped(timeline, from + ((event.clientX - left) / width) * (to - from));
  }
  function move(event: KeyboardEvent) {
    const { from, to, step } = timeline;
    const target = {
      ArrowLeft: time - step,
      ArrowDown: time - step,
      ArrowRight: time + step,
      ArrowUp: time + step,
      PageDown: time - 300,
      PageUp: time + 300,
      Home: points[0]?.UnixTime ?? from,
      End: points.at(-1)?.UnixTime ?? to,
    }[event.key];
    if (target === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    cursor = snapped(timeline, target);
  }
</script>

{#snippet band(from: number, to: number, kind: string)}
  {const x = $derived(xOf(timeline, from))}
  <rect class={kind} {x} width={xOf(timeline, to) - x} height="100" />
{/snippet}

<div class="card chart">
  <div class="apart">
    <h3>{title}</h3>
    {#if cursor !== undefined}<span class="chosen number">{clock(time, 'medium')}</span>{/if}
  </div>
  <p class="legend number">
    {#if !point || describe}
      <span class={{ muted: !point }}>{words}</span>
    {:else}
      {#each series as one (one.colour)}
        <span>
          {#if one.name}<i style:background={one.colour}></i>{one.name}{/if}
          <b>{shown(one)}</b>
        </span>
      {/each}
    {/if}
  </p>
  <span class="axis top number" aria-hidden="true">{format(top)}</span>
  <div
    class="plot"
    role="slider"
    tabindex="0"
    aria-label={title}
    aria-valuemin={timeline.from}
    aria-valuemax={timeline.to}
    aria-valuenow={time}
    aria-valuetext="{clock(time, 'medium')}: {words.trim()}"
    onpointerdown={follow}
    onpointermove={follow}
    onpointerleave={(event) => event.pointerType === 'mouse' && (cursor = undefined)}
    onkeydown={move}
    onblur={() => (cursor = undefined)}
  >
    <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
      {#each gaps(timeline, points) as [from, to] (to)}{@render band(from, to, 'gap')}{/each}
      {#each points.filter(isBad) as { UnixTime: to } (to)}
        {@render band(to - timeline.step, to, 'outage')}
      {/each}
      <path class="grid" d="M0 0H100M0 50H100M0 100H100" />
      {#each series as one, at (one.colour)}
        <path class={['series', { bars: isCount }]} d={paths[at]} style:stroke={one.colour} />
      {/each}
      {#if cursor !== undefined}<path class="cursor" d="M{xOf(timeline, time)} 0V100" />{/if}
    </svg>
  </div>
  <div class="axis apart number" aria-hidden="true">
    <span>{clock(timeline.from, 'short')}</span>
    <span>{clock(timeline.to, 'short')}</span>
  </div>
</div>

<style>
  .chart {
    display: flex;
    flex-direction: column;
    min-width: 0;
    padding: 12px 16px 8px;
  }
  .legend {
    display: flex;
    flex: 1;
    flex-wrap: wrap;
    align-content: start;
    gap: 0 12px;
    font-size: 0.8125rem;
    overflow-wrap: anywhere;
  }
  .legend b {
    display: inline-block;
    min-width: 2ch;
    font-weight: 600;
  }
  i {
    display: inline-block;
    width: 10px;
    height: 3px;
    margin-inline-end: 5px;
    vertical-align: middle;
  }
  .axis {
    color: var(--muted);
    font-size: 0.75rem;
  }
  .top {
    align-self: end;
  }
  .apart {
    display: flex;
    justify-content: space-between;
    gap: 8px;
  }
  .chosen {
    font-size: 0.8125rem;
    white-space: nowrap;
  }
  .plot {
    margin-block: 2px 4px;
    cursor: crosshair;
    touch-action: pan-y;
  }
  svg {
    display: block;
    width: 100%;
    height: 64px;
    overflow: visible;
  }
  path {
    fill: none;
    vector-effect: non-scaling-stroke;
  }
  .grid {
    stroke: var(--line);
  }
  .series {
    stroke-width: 1.75;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  .bars {
    stroke-width: 3;
    stroke-linecap: butt;
  }
  .cursor {
    stroke: var(--edge);
  }
  .gap {
    fill: var(--hover);
  }
  .outage {
    fill: var(--bad);
    opacity: 0.35;
  }
</style>
