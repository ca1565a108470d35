// The samples as an SVG: a row for each scenario, with load, replicas, latency and errors over
// time.
import { SAMPLE_SECONDS, type Sample } from "#test/e2e/support/goals/subject.ts";

/** The plotted data of one scenario. */
export interface Row {
  readonly name: string;
  readonly goalMs: number;
  readonly samples: readonly Sample[];
}

interface Column {
  readonly title: string;
  readonly color: string;
  /** The axis ends at a multiple of this value. */
  readonly unit: number;
  readonly hasGoal?: true;
  readonly of: (sample: Sample) => number | undefined;
}

const COLUMNS: readonly Column[] = [
  { title: "calls/s", color: "#555", unit: 4, of: ({ calls }) => calls / SAMPLE_SECONDS },
  { title: "replicas", color: "#1b6ca8", unit: 4, of: ({ pods }) => pods },
  { title: "p95 and goal, ms", color: "#2a7f3f", unit: 1_000, hasGoal: true, of: (s) => s.p95Ms },
  {
    title: "failed calls, %",
    color: "#c0392b",
    unit: 20,
    of: ({ failed, calls }) => (calls === 0 ? undefined : (100 * failed) / calls),
  },
];

const WIDTH = 230;
const HEIGHT = 100;
const GAP = 56;
const TICK_MINUTES = 5;

/** An SVG document. */
export function plot(rows: readonly Row[]): string {
  const size = `${COLUMNS.length * (WIDTH + GAP) + GAP / 2} ${rows.length * (HEIGHT + GAP) + 10}`;
  const charts = rows.flatMap((row, y) =>
    COLUMNS.map((column, x) => {
      const at = `${GAP + x * (WIDTH + GAP)} ${GAP / 2 + y * (HEIGHT + GAP)}`;
      return `<g transform="translate(${at})">${chart(row, column)}</g>`;
    }),
  );
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size}" font-family="sans-serif" font-size="11">`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    ...charts,
    "</svg>\n",
  ].join("\n");
}

function chart(
  { name, goalMs, samples }: Row,
  { title, color, unit, hasGoal, of }: Column,
): string {
  const top =
    Math.ceil(Math.max(hasGoal ? goalMs : unit, ...samples.map((one) => of(one) ?? 0)) / unit) *
    unit;
  const ticks = Math.ceil((samples.at(-1)?.seconds ?? 1) / 60 / TICK_MINUTES);
  const x = (minutes: number): string => ((minutes / ticks / TICK_MINUTES) * WIDTH).toFixed(1);
  const y = (value: number): string => (HEIGHT * (1 - value / top)).toFixed(1);
  const points = samples.flatMap((sample) => {
    const value = of(sample);
    return value === undefined ? [] : `${x(sample.seconds / 60)},${y(value)}`;
  });
  const level = (value: number, style: string) => `<path d="M0 ${y(value)}H${WIDTH}" ${style}/>`;
  return [
    `<text y="-10" font-size="13">${name}: ${title}</text>`,
    ...[0, top / 2, top].flatMap((value) => [
      level(value, 'stroke="#ddd"'),
      `<text x="-6" y="${y(value)}" dy="4" text-anchor="end">${value}</text>`,
    ]),
    ...Array.from({ length: ticks + 1 }, (_, tick) => {
      const minutes = tick * TICK_MINUTES;
      const label = tick === ticks ? `${minutes} min` : minutes;
      return `<text x="${x(minutes)}" y="${HEIGHT + 15}" text-anchor="middle">${label}</text>`;
    }),
    hasGoal === undefined ? "" : level(goalMs, 'stroke="#111" stroke-dasharray="4 3"'),
    `<polyline points="${points.join(" ")}" fill="none" stroke="${color}" stroke-width="1.5"/>`,
  ].join("");
}
