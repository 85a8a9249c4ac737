// The geometry of charts over time. Times are Unix seconds; x and y are percentages.

export interface Timeline {
  from: number;
  to: number;
  /** The length of an interval. Each point has the time of its interval's end. */
  step: number;
}

export interface Timed {
  UnixTime: number;
}

/** The hour up to `to`, or less while the cluster is younger. */
export function timelineOf(points: Timed[], to: number, step: number): Timeline {
  const age = to - (points[0]?.UnixTime ?? to);
  return { from: to - ([600, 1800].find((span) => age < span) ?? 3600), to, step };
}

export function xOf({ from, to }: Timeline, time: number): number {
  return ((time - from) / (to - from)) * 100;
}

/** The end of the interval that is nearest to `time` and on the timeline. */
export function snapped({ from, to, step }: Timeline, time: number): number {
  return Math.min(to, Math.max(from + step, Math.round(time / step) * step));
}

/** The top of the axis: the least of 1, 2, 4, 6, 10, 20, … that is not below `value`. */
export function ceiling(value: number): number {
  if (!(value > 1)) return 1;
  const decade = 10 ** Math.floor(Math.log10(value));
  return decade * ([1, 2, 4, 6].find((factor) => factor * decade >= value) ?? 10);
}

const yOf = (value: number, top: number) => (100 - (value / top) * 100).toFixed(1);

/** An SVG path that is interrupted wherever a value is missing. A lone value is a dot. */
export function line<T extends Timed>(
  timeline: Timeline,
  points: T[],
  value: (point: T) => number | undefined,
  top: number,
): string {
  let path = '';
  let previous = -Infinity;
  for (const point of points) {
    const y = value(point);
    if (y === undefined) continue;
    const place = `${xOf(timeline, point.UnixTime).toFixed(2)} ${yOf(y, top)}`;
    path += point.UnixTime - previous > timeline.step ? `M${place}h0` : `L${place}`;
    previous = point.UnixTime;
  }
  return path;
}

/** An SVG path with a vertical stroke for each value above 0. */
export const bars: typeof line = (timeline, points, value, top) =>
  points
    .filter((point) => value(point))
    .map((one) => `M${xOf(timeline, one.UnixTime).toFixed(2)} 100V${yOf(value(one) ?? 0, top)}`)
    .join('');

/** The periods that no point covers. */
export function gaps({ from, to, step }: Timeline, points: Timed[]): [number, number][] {
  const found: [number, number][] = [];
  let covered = from;
  for (const { UnixTime: end } of [...points, { UnixTime: to + step }]) {
    if (end - step > covered) found.push([covered, end - step]);
    covered = end;
  }
  return found;
}
