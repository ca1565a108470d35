// A compact description of dashboards, and its conversion to Grafana's JSON.

/** One query: PromQL, and how its series are named. */
export type Query = readonly [expr: string, legend: string];

/** One panel of a dashboard. */
export interface Panel {
  readonly title: string;
  /** A description that helps the reader interpret the figures. */
  readonly about?: string;
  /** Grafana's name of the unit. */
  readonly unit: "reqps" | "s" | "percentunit" | "bytes" | "Bps" | "short" | "ops" | "d";
  readonly queries: readonly Query[];
}

/** A dashboard variable, which lets the reader choose among the values of a metric's label. */
export interface Variable {
  readonly name: string;
  readonly from: string;
}

/** One Grafana dashboard. */
export interface Dashboard {
  readonly uid: string;
  readonly title: string;
  readonly variables: readonly Variable[];
  readonly panels: readonly Panel[];
}

const SOURCE = { type: "prometheus", uid: "${datasource}" };
const COLUMNS = 2;
const WIDTH = 24 / COLUMNS;
const HEIGHT = 8;

/** Renders a dashboard as the JSON that Grafana reads from a file. */
export function grafanaJson({ uid, title, variables, panels }: Dashboard): object {
  return {
    uid,
    title,
    tags: ["oaas-operator"],
    schemaVersion: 39,
    editable: true,
    refresh: "30s",
    time: { from: "now-3h", to: "now" },
    templating: { list: [sourceVariable(), ...variables.map(labelVariable)] },
    panels: panels.map(panelJson),
  };
}

function sourceVariable(): object {
  return { name: "datasource", label: "Data source", type: "datasource", query: "prometheus" };
}

function labelVariable({ name, from }: Variable): object {
  const query = `label_values(${from}, ${name})`;
  return {
    name,
    type: "query",
    datasource: SOURCE,
    refresh: 2,
    sort: 1,
    definition: query,
    query: { query, refId: name },
  };
}

function panelJson({ title, about, unit, queries }: Panel, index: number): object {
  return {
    id: index + 1,
    type: "timeseries",
    title,
    ...(about === undefined ? {} : { description: about }),
    datasource: SOURCE,
    gridPos: {
      h: HEIGHT,
      w: WIDTH,
      x: (index % COLUMNS) * WIDTH,
      y: Math.floor(index / COLUMNS) * HEIGHT,
    },
    fieldConfig: { defaults: { unit, min: 0 }, overrides: [] },
    options: { tooltip: { mode: "multi", sort: "desc" } },
    targets: queries.map(([expr, legendFormat], at) => {
      return { refId: String.fromCharCode(65 + at), datasource: SOURCE, expr, legendFormat };
    }),
  };
}
