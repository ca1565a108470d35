// A package with a latency goal whose function waits instead of computing, so that more pods serve
// more calls even on a machine without spare cores.

/** The usual latency goal: far above the pauses that a busy machine imposes on a pod. */
export const GOAL_MS = 2_000;

/** How a function differs from the usual one: 250 ms, one call at a time, 4 per second and pod. */
export interface Worker {
  readonly goalMs?: number;
  readonly waitMs?: number;
  readonly slots?: number;
  /** HTTP status of its answers. */
  readonly status?: number;
  /**
   * The function exits at startup, and is declared with another protocol and a timeout that no call
   * meets.
   */
  readonly isBroken?: true;
  /** The function is called on a single object, one call at a time. */
  readonly isHot?: true;
  readonly podsMin?: number;
  /**
   * With this upper bound, the function gets an autoscaler. Its cpu request is then so high that
   * cpu adds no pod.
   */
  readonly podsMax?: number;
}

/** Calls beyond 20 for each slot are refused. */
function programOf({ waitMs = 250, slots = 1, status = 200 }: Worker): string {
  return `
let free = ${slots};
const waiting = [];
const next = () => {
  if (free === 0 || waiting.length === 0) return;
  free -= 1;
  const response = waiting.shift();
  setTimeout(() => { free += 1; response.writeHead(${status}).end(); next(); }, ${waitMs});
};
const server = require("node:http").createServer((request, response) => {
  request.resume();
  if (waiting.length >= ${slots * 20}) return response.writeHead(503).end();
  waiting.push(response);
  next();
}).listen(8000);
process.on("SIGTERM", () => server.close());`;
}

/** Package `name` with class Worker and function work, in the Environment of the same name. */
export function workerPackage(name: string, worker: Worker): string {
  const { isBroken, isHot, podsMin = 1, podsMax, goalMs = GOAL_MS } = worker;
  const deployment = {
    image: "oaas-operator.local/fn-echo:dev",
    command: ["/node", "-e", isBroken ? "process.exit(1)" : programOf(worker)],
    port: 8000,
    protocol: isBroken ? "Grpc" : "Http",
    resources: { requests: { cpu: podsMax === undefined ? "10m" : "200m", memory: "48Mi" } },
  };
  const binding = { name: "work", ...(isHot ? { concurrency: "Exclusive" } : { stateless: true }) };
  const timeoutMs = isBroken ? 10 : 20_000;
  return JSON.stringify({
    apiVersion: "oaas.io/v1alpha1",
    kind: "OPackage",
    metadata: { name },
    spec: {
      version: "1.0.0",
      classes: [{ name: "Worker", storage: { size: "128Mi" }, functions: [binding] }],
      functions: [
        {
          name: "work",
          timeoutMs,
          scale: { min: podsMin, max: podsMax },
          provision: { deployment },
        },
      ],
      deployments: [
        {
          name: "main",
          class: "Worker",
          partitions: 1,
          deletionPolicy: "Delete",
          members: [{ id: 1, environment: name, template: "Dev" }],
          requirements: { latencyMs: goalMs },
          enforcement: { mode: "Enforce" },
        },
      ],
    },
  });
}
