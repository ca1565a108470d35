// The runs as an SVG: a row for each function and arm, with load, pods, late and failed calls over
// time. The arms of a function share their axes.
import type { Run } from "./comparison.ts";

interface Column {
  readonly title: string;
  readonly color: string;
  /** The axis ends at a multiple of this value. */
  readonly unit: number;
  readonly hasGoal?: true;
  readonly of: (second: Run["seconds"][number]) => number;
}

const COLUMNS: readonly Column[] = [
  { title: "calls/s and goal", color: "#555", unit: 50, hasGoal: true, of: ({ calls }) => calls },
  { title: "pods", color: "#1b6ca8", unit: 2, of: ({ pods }) => pods },
  { title: "late calls/s", color: "#b9770e", unit: 50, of: ({ late }) => late },
  { title: "failed calls/s", color: "#c0392b", unit: 50, of: ({ failed }) => failed },
];

const WIDTH = 230;
const HEIGHT = 70;
const GAP = 56;

/** An SVG document. */
export function plot(runs: readonly Run[]): string {
  const size = `${COLUMNS.length * (WIDTH + GAP) + GAP / 2} ${runs.length * (HEIGHT + GAP) + 10}`;
  const charts = runs.flatMap((run, y) =>
    COLUMNS.map((column, x) => {
      const values = runs
        .flatMap(({ fn, seconds }) => (fn === run.fn ? seconds : []))
        .map(column.of);
      const top = Math.ceil(Math.max(1, ...values) / column.unit) * column.unit;
      const at = `${GAP + x * (WIDTH + GAP)} ${GAP / 2 + y * (HEIGHT + GAP)}`;
      return `<g transform="translate(${at})">${chart(run, column, top)}</g>`;
    }),
  );
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size}" font-family="sans-serif" font-size="11">`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    ...charts,
    "</svg>\n",
  ].join("\n");
}

function chart(run: Run, { title, color, hasGoal, of }: Column, top: number): string {
  const { fn, arm, goalRps, steps, seconds } = run;
  const x = (second: number): string => ((second / seconds.length) * WIDTH).toFixed(1);
  const y = (value: number): string => (HEIGHT * (1 - value / top)).toFixed(1);
  const points = seconds.map((figures, second) => `${x(second)},${y(of(figures))}`);
  const level = (value: number, style: string) => `<path d="M0 ${y(value)}H${WIDTH}" ${style}/>`;
  return [
    `<text y="-10" font-size="13">${fn}, ${arm}: ${title}</text>`,
    ...[0, top / 2, top].flatMap((value) => [
      level(value, 'stroke="#ddd"'),
      `<text x="-6" y="${y(value)}" dy="4" text-anchor="end">${value}</text>`,
    ]),
    ...Array.from({ length: steps.length + 1 }, (_, tick) => {
      const second = Math.round((tick * seconds.length) / steps.length);
      const label = tick === steps.length ? `${second} s` : second;
      return `<text x="${x(second)}" y="${HEIGHT + 15}" text-anchor="middle">${label}</text>`;
    }),
    hasGoal === undefined ? "" : level(goalRps, 'stroke="#111" stroke-dasharray="4 3"'),
    `<polyline points="${points.join(" ")}" fill="none" stroke="${color}" stroke-width="1.5"/>`,
  ].join("");
}
