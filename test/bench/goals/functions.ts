// The functions that the benchmark loads.
import { WAITING, type Worker } from "#test/e2e/support/goals/package.ts";

/** A function, and the calls per second of its steps. */
export interface Workload {
  readonly worker: Worker & { readonly goalMs: number; readonly goalRps: number };
  readonly steps: readonly number[];
  /** The number of arms for which two cores suffice. */
  readonly together: number;
}

/** By name. An autoscaler measures the use of CPU against the request, so none is tiny. */
export const WORKLOADS = {
  waiting: {
    worker: { ...WAITING, cpuRequest: "100m" },
    steps: [20, 100, 180, 20],
    together: 1,
  },
  computing: {
    worker: { ...WAITING, waitMs: 0, cpuMs: 5, cpuRequest: "200m", cpuLimit: "200m", goalRps: 50 },
    steps: [15, 50, 90, 15],
    together: 2,
  },
} as const satisfies Readonly<Record<string, Workload>>;

const CART = `import { method, OaaSObject } from "oaas";

export default class Cart extends OaaSObject {
  items: Record<string, number> = {};

  @method()
  add({ item = "tea" }: { item?: string }) {
    this.items[item] = (this.items[item] ?? 0) + 1;
    return this.items;
  }
}
`;

/**
 * A package with the TypeScript class Cart in one pod. Without its limit, the gateway and the data
 * pod would use up two cores before that pod is full.
 */
export function cartPackage(name: string, environment: string): string {
  const resources = { requests: { cpu: "300m" }, limits: { cpu: "300m" } };
  const code = { source: CART, scale: { min: 1, max: 1 }, resources };
  const deployment = {
    name: "main",
    class: "Cart",
    partitions: 1,
    deletionPolicy: "Delete",
    members: [{ id: 1, environment, template: "Dev" }],
    requirements: { throughputRps: 1_000 },
  };
  return JSON.stringify({
    apiVersion: "oaas.io/v1alpha1",
    kind: "OPackage",
    metadata: { name },
    spec: {
      classes: [{ name: "Cart", storage: { size: "128Mi" }, code }],
      deployments: [deployment],
    },
  });
}
