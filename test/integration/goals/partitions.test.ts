// Tests the path from a real gateway's calls, through a real Prometheus, to the decision on
// partitions.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { proposePartitions } from "#controllers/class-runtime/plan/goals/data.ts";
import { figuresOf, takeSnapshot } from "#operators/oaas/goals/figures.ts";
import { queryOf } from "#operators/oaas/goals/prometheus.ts";

import type { GatewayProgram } from "../../conformance/gateway/support/process.ts";
import { makeFolder, startGatewayProgram } from "../../conformance/gateway/support/process.ts";
import { hashedClass, writeRoutes } from "../../conformance/gateway/support/routes.ts";
import { startService, type RunningService } from "../../support/services/index.ts";
import { waitUntil } from "../../support/wait.ts";
import { Exporter } from "./exporter.ts";

let folder: Awaited<ReturnType<typeof makeFolder>>;
let gateway: GatewayProgram;
let prometheus: RunningService;

beforeAll(async () => {
  folder = await makeFolder();
  const routes = join(folder.path, "routes.json");
  // The gateway counts a call before it looks for a member, so the classes need none.
  const classes = ["shop.Hot", "shop.Even"].map((name) =>
    hashedClass(name, ["", ""], { namespace: "shop" }),
  );
  await writeRoutes(routes, classes);
  gateway = await startGatewayProgram(["--insecure", "--routes", routes]);
  prometheus = await startService("prometheus", {
    config: Exporter.configOf(new URL(gateway.healthUrl).host),
  });
}, 300_000);

afterAll(async () => {
  await prometheus?.stop();
  await gateway?.stop();
  await folder?.remove();
});

/** Calls objects of the class until Prometheus has a rate for the given number of partitions. */
async function measure(cls: string, partitions: number, objectOf: (call: number) => string) {
  let calls = 0;
  const read = async (): Promise<void> => {
    calls += 1;
    const answer = await fetch(`${gateway.url}/api/class/${cls}/objects/${objectOf(calls)}`);
    expect(await answer.text()).toContain("SHARD_NOT_READY");
  };
  return waitUntil(
    async () => {
      await Promise.all(Array.from({ length: 100 }, read));
      const snapshot = await takeSnapshot(queryOf(prometheus.url), 1, new AbortController().signal);
      const figures =
        figuresOf(snapshot, { namespace: "shop", class: cls }).partitions ?? new Map();
      const rates = [...figures.values()].filter(
        ({ rps = 0, sameObjectRps }) => rps > 2 && sameObjectRps !== undefined,
      );
      return rates.length === partitions ? figures : undefined;
    },
    { what: `rates of ${cls}`, deadlineMs: 40_000 },
  );
}

/** The proposal if the calls were a thousand times as many, and a goal were missed. */
function proposalOf(figures: Awaited<ReturnType<typeof measure>>) {
  const scaled = [...figures].map(
    ([partition, { rps = 0, sameObjectRps = 0 }]) =>
      [partition, { rps: rps * 1_000, sameObjectRps: sameObjectRps * 1_000 }] as const,
  );
  return proposePartitions({
    partitions: 2,
    replicas: 1,
    nodes: 2,
    figures: new Map(scaled),
    cpuMillicores: 950,
    missed: "late",
    servedRps: 1_000,
    servedBeforeRps: undefined,
    deltaPercent: 100,
    bounds: [],
  });
}

it("gives partitions to calls of many objects, and none to a hot object", async () => {
  const even = proposalOf(await measure("shop.Even", 2, (call) => `o${call}`));
  expect(even?.step).toMatchObject({ target: 4, nodes: 4 });
  const hot = proposalOf(await measure("shop.Hot", 1, () => "bestseller"));
  expect(hot?.step).toBeUndefined();
  expect(hot?.basis).toContain("one hot object");
}, 90_000);
