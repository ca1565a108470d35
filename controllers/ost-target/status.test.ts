import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import type { Condition } from "#api/meta/index.ts";
import { ostExitCodes, type OstRefusal, type OstStatus } from "#api/workload/rawstor/ost.ts";
import { computeConditions } from "#controllers/runtime/conditions/conditions.ts";
import { computeKstatus, type KStatus } from "#controllers/runtime/conditions/kstatus.ts";

import type { Observed, ObservedTarget, TargetDefaults, TargetPod } from "./plan/plan.ts";
import { plan } from "./plan/plan.ts";
import { computeStatus } from "./status.ts";

const now = new Date("2030-01-01T00:00:00Z");

function read<T>(name: string): T {
  return parse(readFileSync(join(import.meta.dirname, "testdata", name), "utf8")) as T;
}

interface Serving {
  readonly observed: Omit<Observed, "target" | "pod" | "seen"> & {
    readonly pod: TargetPod;
    readonly seen: { readonly kind: "known"; readonly status: OstStatus };
  };
  readonly defaults: TargetDefaults;
}

const target = read<ObservedTarget>("folder.yaml");
const { observed: well, defaults: DEFAULTS } = read<Serving>("serving.yaml");
const silent = { kind: "absent" } as const;

/** Status as the framework would write it after a pass without a failure. */
function seenBy(observed: Observed, isOutdated = false) {
  const next = plan(observed, now, DEFAULTS);
  const { fields, conditions: drafts } = computeStatus(observed, next, isOutdated);
  const outcome = {
    kind: "applied",
    changeSet: { changes: [], changed: false, complete: true },
  } as const;
  const conditions = computeConditions({ drafts, outcome, previous: [], generation: 1, now });
  const kstatus = computeKstatus({
    metadata: { generation: 1 },
    status: { observedGeneration: 1, conditions },
  });
  const one = (type: string): Condition | undefined =>
    conditions.find((condition) => condition.type === type);
  return { fields, kstatus, one };
}

const serving = (change: Partial<Observed> = {}): Observed => ({ ...well, target, ...change });

const podOf = (change: Partial<TargetPod>): TargetPod => ({ ...well.pod, ...change });

const saying = (change: Partial<OstStatus>): Pick<Observed, "seen"> => ({
  seen: { kind: "known", status: { ...well.seen.status, ...change } },
});

/** The observation without one of its optional parts. */
function without(part: "pod" | "nodeLabels"): Observed {
  const { [part]: _gone, ...rest } = serving({ seen: silent });
  return rest;
}

describe("a disk that an earlier target closed", () => {
  it("is not Ready before it takes objects again", () => {
    const { kstatus, one } = seenBy(serving(saying({ closedFor: "earlier" })));
    expect(one("Ready")).toMatchObject({ status: "False", reason: "Progressing" });
    expect(kstatus).toBe("InProgress");
  });
});

it("says how a volume gets to a node whose hostname label has changed", () => {
  const nodeLabels = { "kubernetes.io/hostname": "new" };
  const { one } = seenBy({ ...without("pod"), nodeLabels, volumeHostname: "old" });
  expect(one("Ready")).toMatchObject({ status: "False", reason: "Unschedulable" });
  expect(one("Ready")?.message).toMatch(
    /hostname=old, the node has new: delete Persis.*made again/,
  );
});

describe("a target that serves", () => {
  it("shows where, how much, and what is wrong with nothing", () => {
    const { fields, kstatus, one } = seenBy(serving());
    expect(kstatus).toBe("Current");
    expect(fields).toEqual({
      incarnation: "33333333-3333-4333-8333-333333333333",
      address: "10.96.0.7:7777",
      capacity: {
        totalBytes: 1000,
        usedBytes: 100,
        availableBytes: 900,
        diskFreeBytes: 950,
        total: "1000",
        used: "100",
        available: "900",
      },
      objects: 1,
      lastErrors: [],
      topology: { rack: "r1", zone: "z1" },
    });
    expect(one("Ready")).toMatchObject({ status: "True", reason: "Available" });
    expect(one("Drained")).toMatchObject({ status: "False", message: "1 object is on it" });
    expect(one("Reconciling")).toBeUndefined();
  });

  it("is not done while its pod is the one from before a change", () => {
    const { kstatus, one } = seenBy(serving(), true);
    expect(one("Ready")?.status).toBe("True");
    expect(one("Reconciling")?.message).toMatch(/restarts once all other targets serve/);
    expect(kstatus).toBe("InProgress");
  });

  it("takes its place from the node where the spec says nothing", () => {
    const bare = { ...target, spec: { nodeName: "node-1", path: "/var/lib/rawstor/disks/a" } };
    expect(seenBy({ ...well, target: bare }).fields.topology).toEqual({ zone: "zone-of-node" });
  });

  it("tells its damage and its last scrub, and serves on", () => {
    const since = "2030-01-01T00:00:00Z";
    const damage = [2, 3].map((blocks) => ({ id: `object-${blocks}`, blocks, since }));
    const { fields, one } = seenBy(serving(saying({ damage, scrubbedAt: since })));
    expect(fields).toMatchObject({ damage, lastScrubTime: since });
    expect(one("DiskHealthy")?.message).toBe("serving; damaged blocks: 5, see status.damage");
    expect(one("Ready")?.status).toBe("True");
    expect(seenBy(serving(saying({ damage: [] }))).fields).not.toHaveProperty("damage");
  });

  it("tells its last error and serves on", () => {
    const time = "2030-01-01T00:00:00Z";
    const lastErrors = [{ time, code: "Checksum" as const, message: "x".repeat(2000) }];
    const { fields, one } = seenBy(serving(saying({ lastErrors })));
    expect(fields.lastErrors?.[0]?.message).toHaveLength(512);
    expect(one("DiskHealthy")?.status).toBe("True");
  });
});

const noImage = { reason: "ImagePullFailed", message: "no such tag" };
const crash = { reason: "CrashLooping", message: "ended with code 1" };
const cases: readonly (readonly [string, Observed, string, KStatus])[] = [
  ["nothing exists yet", without("pod"), "WaitingForPods", "InProgress"],
  [
    "its pod starts",
    serving({ pod: podOf({ ready: false }), seen: silent }),
    "WaitingForPods",
    "InProgress",
  ],
  ["there is no such node", without("nodeLabels"), "NotFound", "InProgress"],
  [
    "its pod may still format",
    serving({ pod: podOf({ mayFormat: true }) }),
    "Formatting",
    "InProgress",
  ],
  [
    "its image cannot be pulled",
    serving({ pod: podOf({ ready: false, trouble: noImage }), seen: silent }),
    "ImagePullFailed",
    "Failed",
  ],
  [
    "its pod has begun to crash",
    serving({ pod: podOf({ ready: false, trouble: crash }), seen: silent }),
    "CrashLooping",
    "InProgress",
  ],
  [
    "its pod crashes for longer than a rollout may take",
    serving({ pod: podOf({ ready: false, trouble: { ...crash, isLasting: true } }), seen: silent }),
    "CrashLooping",
    "Failed",
  ],
  ["it has another disk", serving(saying({ target: "else" })), "WrongDisk", "Failed"],
  ["a sync failed", serving(saying({ state: "Failed" })), "DiskFailed", "Failed"],
];

describe("a target that does not serve says why when", () => {
  it.each(cases)("%s", (_name, observed, reason, verdict) => {
    const { kstatus, one } = seenBy(observed);
    expect(one("Ready")).toMatchObject({ status: "False", reason });
    expect(kstatus).toBe(verdict);
  });

  const refusals = Object.keys(ostExitCodes).filter(
    (name): name is OstRefusal => !["Ok", "Crash", "Usage"].includes(name),
  );

  it.each(refusals)("its program refuses the disk: %s", (refusal) => {
    const { kstatus, one } = seenBy(
      serving({ pod: podOf({ ready: false, refusal }), seen: silent }),
    );
    const words = { status: "False", reason: refusal };
    expect(one("DiskHealthy")).toMatchObject(words);
    expect(one("Ready")).toMatchObject(words);
    expect(one("DiskHealthy")?.message).not.toBe(refusal);
    expect(kstatus).toBe("Failed");
  });
});
