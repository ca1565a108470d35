// The package of config/samples/sites/package.yaml at a hub, and what its status says.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import type { GroupSiteStatus, OdgmGroup, OPackage } from "#api/oaas/v1alpha1/index.ts";
import { waitUntil } from "#test/support/wait.ts";

import { condition, eventually, waitCondition } from "../kube.ts";

import type { Site } from "./bed.ts";

const SAMPLE = join(import.meta.dirname, "../../../../config/samples/sites/package.yaml");

/** The environments of the sample. */
export const NAMES: readonly string[] = ["cloud", "edge-a", "edge-b"];
/** A deadline far above the time that an idle machine needs. */
export const DEADLINE_MS = 300_000;
/** The Raft class, with two partitions. */
export const MAILBOX = "sites.Mailbox";
/** The Mst class. */
export const READING = "sites.Reading";
/** The time to live of all objects, which only a wrong clock reaches. */
export const TTL_SECONDS = 7 * 24 * 3600;
/** Selects the data pods. */
export const ODGM = "app.kubernetes.io/component=odgm";
/** Selects the data pods of the Raft class. */
export const RAFT_PODS = `${ODGM},oaas.io/collection=${MAILBOX}`;
/** The states of the sites while nothing is wrong. */
export const WHOLE = { cloud: "Ready", "edge-a": "Ready", "edge-b": "Ready" } as const;

/**
 * Waits until `check` neither throws nor returns false. It polls slowly, because kubectl takes CPU
 * time from the clusters.
 */
export async function until(what: string, check: () => Promise<unknown>): Promise<void> {
  const options = { what, deadlineMs: DEADLINE_MS, intervalMs: 1_000 };
  await waitUntil(async () => (await check()) !== false, options);
}

/** The package of this name at the hub, if it exists. */
export async function packageAt(hub: Site, name: string): Promise<OPackage | undefined> {
  return (await hub.kube.get("opackage", name)) as unknown as OPackage | undefined;
}

/**
 * Applies the sample with these environments; a single one gets one Raft replica. `fields` are
 * added to the Raft deployment.
 */
export async function applySample(
  hub: Site,
  environments: readonly string[],
  fields: Readonly<Record<string, unknown>> = {},
): Promise<void> {
  // The template Dev has one pod of each function, and no spare data pods.
  const members = environments.map((environment) => {
    return { id: NAMES.indexOf(environment) + 1, environment, template: "Dev" };
  });
  const raft = Object.entries({ ...fields, replicas: environments.length === 1 ? 1 : 3 });
  const lines = raft.map(([name, value]) => `      ${name}: ${JSON.stringify(value)}\n`);
  const text = (await readFile(SAMPLE, "utf8"))
    .replaceAll(`environments: [${NAMES.join(", ")}]`, `members: ${JSON.stringify(members)}`)
    // A hub of the former release refuses these fields, and the sample has no durable method.
    .replace("  edition: 2\n  durableCalls: Hold\n", "")
    .replaceAll("      storage:", `      ttlSeconds: ${TTL_SECONDS}\n      storage:`)
    .replace("      replicas: 3\n", lines.join(""));
  await hub.kube.apply(text);
}

/** Waits until the package is Ready. */
export async function packageReady(hub: Site, name = "sites"): Promise<void> {
  const ready = { type: "Ready", status: "True" };
  await waitCondition(hub.kube, { kind: "opackage", name }, ready, DEADLINE_MS);
}

/** Waits until the rows of both groups have these states, by environment, and returns Mailbox's. */
export async function rowsAre(
  hub: Site,
  states: Readonly<Record<string, GroupSiteStatus["state"]>>,
): Promise<readonly GroupSiteStatus[]> {
  const wanted = Object.entries(states).map((entry) => entry.join(" "));
  const isWhole = Object.values(states).every((state) => state === "Ready");
  return await eventually(`sites ${wanted.join(", ")}`, DEADLINE_MS, async () => {
    const found = (await hub.kube.list("odgmgroups")).filter(({ spec }) =>
      [MAILBOX, READING].includes(String(spec?.["collection"])),
    );
    const groups = found as unknown as readonly OdgmGroup[];
    const agrees = groups.every(({ metadata, status }, at) => {
      const rows = (status?.sites ?? []).map(({ environment, state }) => `${environment} ${state}`);
      const isReplicated = condition(found[at], "FullyReplicated")?.status === "True";
      const isCurrent = status?.observedGeneration === metadata.generation;
      return isCurrent && rows.sort().join() === wanted.join() && (isReplicated || !isWhole);
    });
    if (groups.length !== 2 || !agrees) {
      throw new Error(JSON.stringify(groups.map(({ status }) => status)));
    }
    return groups.find(({ spec }) => spec.collection === MAILBOX)?.status?.sites;
  });
}
