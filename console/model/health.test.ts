import { existsSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import type { ConditionStatus } from "#api/meta/index.ts";

import { applyEvents, EMPTY_CLUSTER, itemsOf, type ClusterEvent } from "./cluster.ts";
import { healthOf, troubledItems } from "./health.ts";

/** `conditions` is a list of TYPE=STATUS or TYPE=STATUS=REASON. */
function itemOf(kind: string, conditions: string, generation = 1, message = "") {
  const parsed = conditions.split(" ").map((text) => {
    const [type = "", status, reason = "Any"] = text.split("=");
    return { type, status: status as ConditionStatus, reason, message, lastTransitionTime: "" };
  });
  return {
    apiVersion: "v1",
    kind,
    metadata: { name: "a", generation },
    status: { observedGeneration: 1, conditions: parsed },
  };
}

it.each([
  ["OPackage", "Valid=True", "Unknown", "operator-away"],
  ["Node", "Ready=Unknown", "Unknown", "not-ready"],
  ["OPackage", "Ready=True Stalled=True=Invalid", "Stalled", "not-ready"],
  ["OstTarget", "Ready=False=WrongDisk", "Not ready", "wrong-disk"],
  ["OdgmCollection", "Ready=False=WrongDisk", "Not ready", "member-lost-its-data"],
  ["S3Store", "Ready=False=IndexEmpty", "Not ready", "lost-s3-index"],
  ["RawstorVolume", "Ready=True Redundant=False", "Degraded", "degraded-redundancy"],
  ["RawstorVolume", "Ready=True Redundant=Unknown", "Unknown", "lost-volume"],
  ["RawstorVolume", "Ready=True DiskFull=True", "Degraded", "storage-full"],
  ["ClassRuntime", "Ready=True NfrMet=False", "Degraded", "slow-or-failing-calls"],
])("%s with %s is %s, with the runbook %s", (kind, conditions, state, runbook) => {
  expect(healthOf(EMPTY_CLUSTER, itemOf(kind, conditions))).toMatchObject({ state, runbook });
  expect(existsSync(join(import.meta.dirname, `../../docs/runbooks/${runbook}.md`))).toBe(true);
});

it("does not trust the status of an earlier generation", () => {
  expect(healthOf(EMPTY_CLUSTER, itemOf("OPackage", "Ready=True", 2)).state).toBe("Stale");
});

it("trusts a kind again only after a new list", () => {
  const kind = "Node";
  const item = itemOf(kind, "Ready=True");
  const steps: [ClusterEvent, string[]][] = [
    [{ type: "list", kind, items: [item] }, ["Ready"]],
    [{ type: "link", link: "lost" }, ["Unknown"]],
    [{ type: "link", link: "live" }, ["Unknown"]],
    [{ type: "put", kind, item }, ["Unknown"]],
    [{ type: "list", kind, items: [item] }, ["Ready"]],
    [{ type: "unavailable", kind, reason: "Unreachable", message: "" }, ["Unknown"]],
    [{ type: "delete", kind, item }, []],
  ];
  let cluster = EMPTY_CLUSTER;
  for (const [event, want] of steps) {
    cluster = applyEvents(cluster, [event]);
    expect(itemsOf(cluster, kind).map((one) => healthOf(cluster, one).state)).toEqual(want);
  }
});

it.each([
  ["Ready=True", "Cart fails", ["OdgmCollection"]],
  ["Ready=True", "Cart fails; Order fails", ["OPackage", "OdgmCollection"]],
  ["Ready=False", "Cart fails", ["OPackage", "OdgmCollection"]],
])("lists failing calls once, for a package with %s and %s", (ready, message, want) => {
  const items = [
    itemOf("OPackage", `${ready} CallsFailing=True`, 1, message),
    itemOf("ClassRuntime", "Ready=True CallsFailing=True", 1, "Cart fails"),
    itemOf("OdgmCollection", "Ready=True CallsFailing=True", 1, "Cart fails"),
    itemOf("Node", "Ready=True"),
  ];
  const events = items.map((item): ClusterEvent => ({ type: "put", kind: item.kind, item }));
  expect(troubledItems(applyEvents(EMPTY_CLUSTER, events)).map(({ kind }) => kind)).toEqual(want);
});
