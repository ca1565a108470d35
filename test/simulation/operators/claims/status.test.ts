// Tests how status and Events report failed mounts, waiting I/O and full disks.
import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { RAWSTOR_MAP, RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { IO_WAITS } from "#api/workload/rawstor/volume/volume-map.ts";
import { KINDS } from "#controllers/runtime/index.ts";

import { ClaimWorld, GIB, MDS_POD, SHOP } from "./world.ts";

let world: ClaimWorld;
let id: string;

beforeEach(async () => {
  world = new ClaimWorld();
  id = await world.claim("data");
  await world.attach(id);
});

afterEach(async () => {
  await world.end();
});

it("the attached node is shown while its driver restarts", async () => {
  await world.change(id, { kind: "close", holder: "h" });
  expect(world.volume("data")?.status?.node).toBe("n1");
});

it("a failed mount is a condition and an Event on the pod, until the node detaches", async () => {
  world.pod("app", ["data"]);
  await world.change(id, { kind: "fail", node: "n1", number: 2, message: "writes were lost" });
  expect(world.said("data", "Ready")).toMatch(/^False MountFailed: .*n1.*writes were lost/);
  expect(world.said("data", "MountFailed")).toMatch(/^True/);
  expect(world.warned("MountFailed")).toEqual(["Pod", "RawstorVolume"]);
  await world.change(id, { kind: "detach", node: "n1", number: 2 });
  expect(world.said("data", "MountFailed")).toBeUndefined();
  expect(world.said("data", "Ready")).toMatch(/^True/);
});

it("a volume without a reachable copy says that its I/O waits", async () => {
  for (const name of ["a", "b"]) world.target(name, { isDown: true });
  await world.wait();
  expect(world.said("data", "Ready")).toMatch(/^False Unreachable: .*I\/O on node n1 waits/);
});

it("I/O also waits if only the volume's node cannot reach the targets", async () => {
  const report = async (trouble: string): Promise<void> => {
    const key = { namespace: "", name: id };
    world.server.userPatch(RAWSTOR_MAP, key, { status: { work: { trouble } } }, "status", "mds");
    await world.wait();
  };
  await report(`${IO_WAITS}a does not answer`);
  expect(world.said("data", "Ready")).toMatch(/^False Unreachable: I\/O on node n1 waits: a does/);
  await report("cannot grow");
  expect(world.said("data", "Ready")).toMatch(/^True/);
});

it("full disks show in conditions, an Event and the free space", async () => {
  world.target("a", { diskFreeBytes: 1.85 * GIB });
  await world.wait();
  expect(world.volume("data")?.status?.diskFree).toBe("1.8Gi");
  world.target("a", { diskFreeBytes: 0 });
  await world.change(id, { kind: "leave-out", holder: "h", target: "a" });
  expect(world.said("data", "DiskFull")).toMatch(/^True StorageFull: .*OstTarget a /);
  expect(world.said("data", "Redundant")).toMatch(/^False StorageFull/);
  expect(world.said("data", "Ready")).toMatch(/^True/);
  expect(world.warned("StorageFull")).toEqual(["RawstorVolume"]);
  world.target("b", { diskFreeBytes: 0 });
  await world.wait();
  expect(world.said("data", "Ready")).toMatch(/^False StorageFull/);
  for (const name of ["a", "b"]) world.target(name);
  await world.wait();
  expect(world.said("data", "DiskFull")).toBeUndefined();
});

it("writes wait for mds while it is away and a copy is not yet left out", async () => {
  const ready = async (): Promise<string | undefined> => {
    await world.wait();
    return world.said("data", "Ready");
  };
  const waits = /^False Unreachable: writes on node n1 wait for mds: the copy on a /;
  world.mds("False");
  expect(await ready()).toMatch(/^True/);
  world.target("a", { isDown: true });
  expect(await ready()).toMatch(waits);
  world.mds("True");
  expect(await ready()).toMatch(/^True/);
  world.server.userDelete(KINDS.Pod, MDS_POD);
  expect(await ready()).toMatch(waits);
  await world.change(id, { kind: "leave-out", holder: "h", target: "a" });
  expect(await ready()).toMatch(/^True/);
});

it("status has the size that clients see while a growth waits", async () => {
  const key = { namespace: SHOP, name: "pvc-data" };
  world.server.userPatch(RAWSTOR_VOLUME, key, { spec: { size: "1536Mi" } });
  await world.wait();
  expect(world.volume("data")?.status?.size).toBe("1Gi");
  await world.change(id, { kind: "grown", holder: "h", sizeBytes: 1.5 * GIB });
  expect(world.volume("data")?.status?.size).toBe("1536Mi");
});
