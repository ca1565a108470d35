import { beforeEach, describe, expect, it, jest } from "@jest/globals";
import { Registry } from "prom-client";

import { ANNOTATIONS } from "#api/meta/index.ts";
import { scheduleAnnotations as KEYS } from "#api/workload/rawstor/csi.ts";
import { KubeError } from "#workloads/platform/kube/index.ts";

import { SnapshotApi, type MemorySnapshot } from "../testing/snapshot-api.ts";
import { SnapshotScheduler, STEPS_MAX } from "./snapshot-scheduler.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const YEAR_MS = 365 * 24 * HOUR_MS;
const HOURLY = { [KEYS.schedule]: "@hourly", [KEYS.keep]: "2" };
const HOLD = "snapshot.storage.kubernetes.io/pvc-as-source-protection";

let api: SnapshotApi;
let registry: Registry;
let scheduler: SnapshotScheduler;

beforeEach(() => {
  api = new SnapshotApi();
  registry = new Registry();
  scheduler = new SnapshotScheduler(api.kube, registry);
});

const all = (): MemorySnapshot[] => [...api.snapshots.values()];
/** The due times in the names, as HHMM. */
const times = (): string[] => all().map(({ metadata }) => metadata.name.slice(-4));
const messages = (): string[] => [...api.events.values()].map(({ message }) => message);

function snapshotAt(index: number): MemorySnapshot {
  const snapshot = all().at(index);
  if (snapshot === undefined) throw new Error(`there is no snapshot ${index}`);
  return snapshot;
}

async function dueTimes(): Promise<readonly string[]> {
  const gauge = await registry.getSingleMetric("rawstor_snapshot_due_timestamp_seconds")?.get();
  return (gauge?.values ?? []).map(({ value }) =>
    new Date(value * 1000).toISOString().slice(0, 16),
  );
}

/** Lets hours pass, each with two passes. The new snapshots are taken between them, or fail. */
async function runHours(count: number, outcome: "taken" | "failing" = "taken"): Promise<void> {
  for (let hour = 0; hour < count; hour += 1) {
    api.nowMs += HOUR_MS;
    await scheduler.pass();
    for (const one of all()) if (outcome === "taken" && one.status === undefined) api.take(one);
    await scheduler.pass();
  }
}

describe("a schedule", () => {
  it("starts at its first time, and prunes once the newer snapshot is Ready", async () => {
    api.addClaim("data", HOURLY);
    await scheduler.pass();
    expect([times(), await dueTimes()]).toEqual([[], ["2026-03-01T11:00"]]);
    await runHours(2);
    await runHours(1, "failing");
    expect([times(), await dueTimes()]).toEqual([["1100", "1200", "1300"], ["2026-03-01T13:00"]]);
    api.take(snapshotAt(-1));
    await scheduler.pass();
    expect([times(), await dueTimes()]).toEqual([["1200", "1300"], ["2026-03-01T14:00"]]);
    expect(snapshotAt(0).metadata.name).toMatch(/^data-[0-9a-f]{8}-20260301-1200$/);
  });

  it("follows its time zone, keeps seven by default, and makes up one missed run", async () => {
    api.addClaim("data", { [KEYS.schedule]: "15 * * * *", [KEYS.timeZone]: "Asia/Kolkata" });
    api.nowMs += 24 * HOUR_MS;
    await runHours(1);
    expect(times()).toEqual(["1045"]);
    await runHours(9);
    expect(times()).toHaveLength(7);
  });

  it("replaces a failed snapshot at the next run, and stays overdue", async () => {
    api.addClaim("data", HOURLY);
    await runHours(2);
    await runHours(5, "failing");
    expect([times(), await dueTimes()]).toEqual([["1100", "1200", "1700"], ["2026-03-01T13:00"]]);
    api.nowMs += 20 * MINUTE_MS;
    await scheduler.pass();
    expect(times()).toEqual(["1100", "1200", "1700"]);
  });

  it("gives a slow snapshot time, and spares one that becomes Ready at the last moment", async () => {
    api.addClaim("data", { [KEYS.schedule]: "* * * * *" });
    for (let minute = 0; minute < 5; minute += 1) {
      api.nowMs += MINUTE_MS;
      await scheduler.pass();
    }
    api.nowMs += MINUTE_MS;
    api.before = ({ method }) => void (method === "DELETE" && api.take(snapshotAt(0)));
    await scheduler.pass();
    expect([times(), snapshotAt(0).status?.readyToUse]).toEqual([["1031"], true]);
  });

  it("does not count a snapshot that its map has lost", async () => {
    api.addClaim("data", HOURLY);
    await runHours(2);
    const name = `snapshot-${snapshotAt(1).metadata.uid}`;
    api.maps.push({ spec: { snapshots: [{ name, state: "Lost" }] } });
    await runHours(1);
    expect(times()).toEqual(["1100", "1200", "1300"]);
    await runHours(1);
    expect(times()).toEqual(["1300", "1400"]);
  });

  it("spares the snapshot of a revert until the request has ended", async () => {
    const { metadata } = api.addClaim("data", HOURLY);
    await runHours(2);
    const value = `${snapshotAt(0).metadata.name}/1`;
    metadata.annotations = { ...HOURLY, [ANNOTATIONS.revertTo]: value };
    await runHours(1);
    expect(times()).toEqual(["1100", "1200", "1300"]);
    metadata.annotations[ANNOTATIONS.revertStatus] = `${value}: Done`;
    await scheduler.pass();
    expect(times()).toEqual(["1200", "1300"]);
  });

  it("spares a snapshot without the label, a copy of one, and one that a claim waits for", async () => {
    api.addClaim("data", HOURLY);
    await runHours(1);
    const { labels, name } = snapshotAt(0).metadata;
    api.take(api.addSnapshot("copy-0123abcd-20260301-0900", "data", labels));
    api.addClaim("restored").spec = { dataSource: { kind: "VolumeSnapshot", name } };
    await runHours(1);
    snapshotAt(-1).metadata.labels = {};
    await runHours(4);
    expect(times()).toEqual(["1100", "0900", "1200", "1500", "1600"]);
  });

  it.each(["annotations", "claim", "claim's uid"])(
    "leaves only its good snapshots when it loses its %s",
    async (lost) => {
      const { metadata } = api.addClaim("data", HOURLY);
      await runHours(2);
      await runHours(1, "failing");
      if (lost === "annotations") metadata.annotations = {};
      else if (lost === "claim") api.claims.clear();
      else api.addClaim("data", HOURLY);
      await runHours(3);
      expect(times()).toEqual([
        "1100",
        "1200",
        ...(lost === "claim's uid" ? ["1500", "1600"] : []),
      ]);
      expect(await dueTimes()).toHaveLength(lost === "claim's uid" ? 1 : 0);
    },
  );

  it("releases a deleted claim from its unready snapshots", async () => {
    const { metadata } = api.addClaim("data", { [KEYS.schedule]: "@hourly" });
    await runHours(2);
    api.take(snapshotAt(0), false);
    await runHours(1, "failing");
    Object.assign(metadata, { deletionTimestamp: "set", finalizers: [HOLD] });
    api.nowMs += 5 * MINUTE_MS;
    await scheduler.pass();
    expect(times()).toEqual(["1200"]);
    await runHours(1);
    expect(times()).toEqual(["1200"]);
  });

  it("waits for a claim's volume", async () => {
    api.addClaim("data", HOURLY).spec = {};
    await runHours(1);
    expect([times(), await dueTimes()]).toEqual([[], []]);
  });

  it("stops and warns after a clock that ran ahead, until that snapshot is deleted", async () => {
    api.addClaim("data", HOURLY);
    await runHours(2);
    api.nowMs += YEAR_MS;
    await runHours(1);
    api.nowMs -= YEAR_MS;
    await runHours(3);
    const { name } = snapshotAt(-1).metadata;
    expect([times(), await dueTimes()]).toEqual([["1200", "1300"], ["1970-01-01T00:00"]]);
    expect(messages()).toEqual([expect.stringContaining(`${name} is dated in the future`)]);
    api.snapshots.delete(name);
    await runHours(1);
    expect(times()).toEqual(["1200", "1700"]);
  });

  it("starts for a claim that is dated in the future", async () => {
    api.addClaim("data", HOURLY);
    api.nowMs -= YEAR_MS;
    await runHours(1);
    expect(times()).toEqual(["1100"]);
  });
});

describe("a warning", () => {
  it.each([
    [{ [KEYS.schedule]: "daily" }, 'snapshot-schedule is "daily"; use five fields'],
    [{ [KEYS.schedule]: "0 0 30 2 *" }, "due at some time"],
    [{ [KEYS.keep]: "3" }, "snapshot-schedule is missing; add it, or remove"],
    [{ ...HOURLY, [KEYS.keep]: "0" }, 'snapshot-keep is "0"; use a whole number from 1 to 60'],
    [{ ...HOURLY, [KEYS.keep]: "61" }, 'snapshot-keep is "61"'],
    [{ ...HOURLY, [KEYS.keep]: "1d" }, 'snapshot-keep is "1d"'],
    [{ ...HOURLY, [KEYS.timeZone]: "Mars" }, 'snapshot-time-zone is "Mars"; use a name'],
    [{ ...HOURLY, "rawstor.io/snapshots-keep": "30" }, "snapshots-keep is unknown; use"],
  ])("names the fault in %j, and nothing is pruned", async (annotations, text) => {
    const { metadata } = api.addClaim("data", { [KEYS.schedule]: "@hourly" });
    await runHours(3);
    metadata.annotations = annotations;
    let posts = 0;
    api.before = ({ path }) => void (posts += Number(path.endsWith("/events")));
    await runHours(2);
    expect([messages(), posts]).toEqual([[expect.stringContaining(text)], 1]);
    expect([times(), await dueTimes()]).toEqual([["1100", "1200", "1300"], ["1970-01-01T00:00"]]);
  });

  it("names a volume of another driver", async () => {
    api.addClaim("data", HOURLY).spec = { volumeName: "foreign" };
    await runHours(1);
    expect([times(), messages()]).toEqual([[], [expect.stringContaining("needs a volume of")]]);
  });

  it.each([
    [403, "exceeded quota"],
    [404, "install the CRDs"],
  ])("repeats the refusal %d, which holds up no other claim", async (status, text) => {
    for (const name of ["refused", "other"]) api.addClaim(name, HOURLY);
    api.before = ({ path, body }) => {
      if (!path.endsWith("/volumesnapshots") || !JSON.stringify(body).includes("refused")) return;
      throw new KubeError("KUBE_REFUSED", "exceeded quota", status);
    };
    await expect(runHours(1)).rejects.toThrow("exceeded quota");
    expect([times(), messages()]).toEqual([["1100"], [expect.stringContaining(text)]]);
  });
});

it("reports no due times and no check while it cannot list", async () => {
  api.addClaim("data", HOURLY);
  await runHours(1);
  const checked = `rawstor_snapshot_schedules_checked_timestamp_seconds ${api.nowMs / 1000}`;
  api.before = ({ method }) => {
    if (method === "GET") throw new KubeError("KUBE_AWAY", "away");
  };
  await expect(runHours(1)).rejects.toThrow("away");
  expect(await dueTimes()).toEqual([]);
  expect(await registry.metrics()).toContain(checked);
});

it("drops the remaining steps of a slow pass", async () => {
  for (const name of ["a", "b"]) api.addClaim(name, HOURLY);
  const now = jest.spyOn(performance, "now").mockReturnValue(0);
  api.before = ({ path }) =>
    void (path.endsWith("/volumesnapshots") && now.mockReturnValue(HOUR_MS));
  api.nowMs += HOUR_MS;
  await scheduler.pass().finally(() => now.mockRestore());
  expect(times()).toEqual(["1100"]);
});

it("needs few requests per pass for ten thousand claims", async () => {
  const annotations = { ...HOURLY, [KEYS.timeZone]: "Europe/Berlin" };
  for (let index = 0; index < 10_000; index += 1) api.addClaim(`data-${index}`, annotations);
  let requests = 0;
  api.before = () => void (requests += 1);
  await scheduler.pass();
  expect(requests).toBeLessThan(25);
  api.nowMs += HOUR_MS;
  await scheduler.pass();
  expect(requests).toBeLessThan(50 + STEPS_MAX);
  expect(api.snapshots.size).toBe(STEPS_MAX);
});
