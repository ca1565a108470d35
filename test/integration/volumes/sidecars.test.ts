// Deletions on full disks through the real sidecars, with the operator, mds and real targets.
import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import {
  abandonRestoreAndClone,
  claimSelectedTargets,
  deleteEverything,
  mapsOf,
  requestRefusedSnapshots,
} from "#test/e2e/support/full-disks.ts";
import { Kube } from "#test/e2e/support/kube.ts";
import { waitUntil } from "#test/support/wait.ts";

import { startSidecars, type Sidecars } from "./sidecars.ts";
import { startStorageBed, type StorageBed } from "./storage-bed.ts";

jest.setTimeout(400_000);

const WAIT = { deadlineMs: 120_000, intervalMs: 500 };
let bed: StorageBed;
let sidecars: Sidecars;
let kube: Kube;

beforeAll(async () => {
  const options = { count: 3, capacityBytes: 64 << 20, hasControllerManager: true };
  bed = await startStorageBed("sidecars", options);
  sidecars = await startSidecars(bed);
  kube = new Kube(bed.cluster, "snapshots");
  for (const name of ["snapshots", "restores"]) await kube.run("create", "namespace", name);
}, 1_800_000);

afterAll(async () => {
  await sidecars?.stop();
  await bed?.stop();
}, 120_000);

it("a claim waits until its class selects enough targets, and then uses these", async () => {
  await claimSelectedTargets(
    kube,
    bed.targets.map(({ name }) => name),
  );
});

it("refused snapshots leave the epoch alone, and go with their claim and namespace", async () => {
  await requestRefusedSnapshots(kube);
  const spec = async () => (await mapsOf(kube))[0]?.spec;
  const isAtRest = async (): Promise<boolean> => {
    const { snapshots, lease } = (await spec()) ?? {};
    return snapshots === undefined && lease === undefined;
  };
  await waitUntil(isAtRest, { what: "the requests to leave the map", ...WAIT });
  const before = await spec();
  const refusals = () => sidecars.failedCalls.filter((call) => call === "CreateSnapshot").length;
  const enough = refusals() + 2;
  await waitUntil(() => refusals() >= enough, { what: "two more refusals", ...WAIT });
  expect(await spec()).toEqual(before);
  await deleteEverything(kube);
});

it("the sources of an abandoned restore and clone go with their namespace", async () => {
  await abandonRestoreAndClone(kube.in("restores"));
  await deleteEverything(kube.in("restores"));
  for (const target of bed.targets) expect(await target.usedBytes()).toBe(0);
});
