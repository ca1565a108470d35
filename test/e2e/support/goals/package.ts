// A package with goals. Its function usually waits instead of computing, so that more pods serve
// more calls even on a machine without spare cores.
import type { Enforcement } from "#api/oaas/v1alpha1/index.ts";

/** The usual latency goal: far above the pauses that a busy machine imposes on a pod. */
export const GOAL_MS = 2_000;

/** A call with this body waits thirty times as long, as if a provider had stalled. */
export const STALL = '{"stall":true}';

/** How a function differs from the usual one: 250 ms, one call at a time, 4 per second and pod. */
export interface Worker {
  readonly goalMs?: number;
  readonly goalRps?: number;
  /** The default is the mode Enforce. */
  readonly enforcement?: Enforcement;
  readonly waitMs?: number;
  /** The CPU time that a call uses after its wait. */
  readonly cpuMs?: number;
  readonly slots?: number;
  /** HTTP status of its answers. */
  readonly status?: number;
  /** The function is called on a single object, one call at a time. */
  readonly isHot?: true;
  /** The function runs as a Knative Service, with the same `scale`. */
  readonly isKnative?: true;
  readonly scale?: {
    readonly min: number;
    readonly max?: number;
    readonly concurrency?: number;
    readonly targetCpuUtilization?: string;
  };
  readonly cpuRequest?: string;
  readonly cpuLimit?: string;
}

/** A pod serves 80 calls per second, and is rated at 60 by its concurrency. */
export const WAITING = {
  waitMs: 50,
  slots: 4,
  goalMs: 500,
  goalRps: 100,
  scale: { min: 1, max: 10, concurrency: 3 },
} as const satisfies Worker;

/** Calls beyond 20 for each slot are refused. */
function programOf({ waitMs = 250, cpuMs = 0, slots = 1, status = 200 }: Worker): string {
  return `
let free = ${slots};
const waiting = [];
const usedMs = () => { const { user, system } = process.cpuUsage(); return (user + system) / 1000; };
const compute = () => { for (const end = usedMs() + ${cpuMs}; usedMs() < end; ); };
const next = () => {
  if (free === 0 || waiting.length === 0) return;
  free -= 1;
  const { response, ms } = waiting.shift();
  setTimeout(() => { compute(); free += 1; response.writeHead(${status}).end(); next(); }, ms);
};
const server = require("node:http").createServer((request, response) => {
  let body = "";
  request.on("data", (chunk) => (body += chunk)).on("end", () => {
    if (waiting.length >= ${slots * 20}) return response.writeHead(503).end();
    waiting.push({ response, ms: body === '${STALL}' ? ${waitMs * 30} : ${waitMs} });
    next();
  });
}).listen(8000);
process.on("SIGTERM", () => server.close());`;
}

function functionOf(worker: Worker): object {
  const { isKnative, scale = { min: 1 }, cpuRequest = "10m", cpuLimit } = worker;
  const container = {
    image: "oaas-operator.local/fn-echo:dev",
    command: ["/node", "-e", programOf(worker)],
    port: 8000,
    protocol: "Http",
    resources: {
      requests: { cpu: cpuRequest, memory: "48Mi" },
      limits: cpuLimit === undefined ? undefined : { cpu: cpuLimit },
    },
  };
  const head = { name: "work", timeoutMs: 20_000 };
  if (!isKnative) return { ...head, scale, provision: { deployment: container } };
  const { min: minScale, max: maxScale, concurrency } = scale;
  return { ...head, provision: { knative: { ...container, minScale, maxScale, concurrency } } };
}

/** Package `name` with class Worker and function work. */
export function workerPackage(name: string, environment: string, worker: Worker): string {
  const { isHot, isKnative, goalMs = GOAL_MS, goalRps, enforcement = { mode: "Enforce" } } = worker;
  const binding = { name: "work", ...(isHot ? { concurrency: "Exclusive" } : { stateless: true }) };
  return JSON.stringify({
    apiVersion: "oaas.io/v1alpha1",
    kind: "OPackage",
    metadata: { name },
    spec: {
      version: "1.0.0",
      classes: [{ name: "Worker", storage: { size: "128Mi" }, functions: [binding] }],
      functions: [functionOf(worker)],
      deployments: [
        {
          name: "main",
          class: "Worker",
          partitions: 1,
          deletionPolicy: "Delete",
          members: [{ id: 1, environment, template: isKnative ? "Knative" : "Dev" }],
          requirements: { latencyMs: goalMs, throughputRps: goalRps },
          enforcement,
        },
      ],
    },
  });
}

/** The URL of the function of {@link workerPackage}. */
export function workerUrl(gatewayUrl: string, name: string, { isHot }: Worker): string {
  return `${gatewayUrl}/api/class/${name}.Worker${isHot ? "/objects/hot" : ""}/invokes/work`;
}
