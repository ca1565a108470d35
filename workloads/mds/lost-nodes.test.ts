// Tests the leases of clients whose nodes are deleted, not ready for a long time, or healthy.
import type { V1Node } from "@kubernetes/client-node";
import { expect, it } from "@jest/globals";

import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { changeMap, newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { isLost, LostNodes } from "./lost-nodes.ts";
import type { MapStore } from "./maps.ts";

const NOW_MS = Date.parse("2030-01-01T01:00:00Z");

function nodeThat(status: string, since: string): V1Node {
  const lastTransitionTime = new Date(since);
  return { status: { conditions: [{ type: "Ready", status, lastTransitionTime }] } };
}

it.each([
  ["gone", undefined, true],
  ["ready", nodeThat("True", "2029-01-01T00:00:00Z"), false],
  ["away for five minutes", nodeThat("Unknown", "2030-01-01T00:55:00Z"), false],
  ["away for ten minutes", nodeThat("Unknown", "2030-01-01T00:50:00Z"), true],
  ["new", {}, false],
])("a node that is %s", (_is, node, lost) => {
  expect(isLost(node, NOW_MS)).toBe(lost);
});

it("ends the lease of a client on a lost node once, and no other", async () => {
  const maps = new Map(
    ["gone", "well"].map((node) => {
      const policy = { copies: 1, minCopies: 1, failureDomain: "Host" } as const;
      const copies = [{ target: "a", address: "a:1" }];
      const lease = { holder: `client-${node}`, node, epoch: 2 };
      const spec = { ...newMap({ sizeBytes: 4096, policy, copies }), epoch: 2, lease };
      const map: RawstorMap = {
        apiVersion: "rawstor.io/v1alpha1",
        kind: "RawstorMap",
        metadata: { name: node },
        spec,
      };
      return [node, map];
    }),
  );
  const store = {
    list: () => [...maps.values()],
    change: (id: string, change: Parameters<MapStore["change"]>[1]) => {
      const map = maps.get(id);
      const outcome = map === undefined ? undefined : changeMap(map.spec, change);
      if (map === undefined || outcome?.kind !== "changed") throw new Error("not changed");
      maps.set(id, { ...map, spec: outcome.spec });
      return Promise.resolve(outcome.spec);
    },
  } as unknown as MapStore;
  const find = (name: string) =>
    Promise.resolve(name === "gone" ? undefined : nodeThat("True", "2030-01-01T00:00:00Z"));
  const nodes = new LostNodes(store, find, silentLogger);
  await nodes.check(NOW_MS);
  expect(maps.get("gone")?.spec.lease).toBeUndefined();
  expect(maps.get("well")?.spec.lease?.holder).toBe("client-well");
  // The client is still running, and takes its lease again.
  await store.change("gone", { kind: "open", holder: "client-gone", node: "gone" });
  await nodes.check(NOW_MS);
  expect(maps.get("gone")?.spec.lease?.holder).toBe("client-gone");
});
