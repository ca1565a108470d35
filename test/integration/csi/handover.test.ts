// A volume moves between the drivers of two nodes, over a real mds and target and with real mounts.
// The tests play the kubelet and the operator. Needs root, /dev/fuse and loop devices.
import { execFile } from "node:child_process";
import { closeSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { create } from "@bufbuild/protobuf";
import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import * as csi from "#api/gen/csi_pb.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { Stripe } from "#test/conformance/mds/snapshot-bed.ts";
import { ID, startVolumeBed, type VolumeBed } from "#test/conformance/mds/volume-bed.ts";
import { waitUntil } from "#test/support/wait.ts";
import { KeeperClient } from "#workloads/csi-driver/keeper/client.ts";
import { startKeeper, type RunningKeeper } from "#workloads/csi-driver/keeper/keeper.ts";
import { readMounts } from "#workloads/csi-driver/node/mount-table.ts";
import { nodeService } from "#workloads/csi-driver/node/service.ts";
import { watchUnused } from "#workloads/csi-driver/node/unused.ts";
import type { StoredVolume } from "#workloads/csi-driver/node/volume-store.ts";
import { NodeVolumes } from "#workloads/csi-driver/node/volumes.ts";
import { openSource } from "#workloads/csi-driver/source.ts";
import { status, type ServerContext } from "#workloads/platform/grpc/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";
import { NodeAttachments, openVolume } from "#workloads/rawstor/index.ts";

jest.setTimeout(120_000);

const volumeId = "shop/data";
const context = {} as ServerContext;
const ABNORMAL = { volumeCondition: { abnormal: true }, usage: [expect.anything()] };
const run = promisify(execFile);
const until = <T>(what: string, look: () => T | Promise<T>) =>
  waitUntil(look, { what, deadlineMs: 60_000 });

/** The driver and the keeper of one node. */
class TestNode {
  volumes!: NodeVolumes;
  /** The file system, or `block`. */
  type = "ext4";
  readonly serial = new KeyedSerialQueue();
  #stopUnstaging: (() => Promise<void>) | undefined;
  readonly #name: string;
  readonly #folder: string;
  readonly #pods = new Set<string>();
  #service: ReturnType<typeof nodeService> = {};
  #keeper: RunningKeeper | undefined;

  constructor(name: string) {
    this.#name = name;
    this.#folder = join(bed.folder, name);
  }

  get staged(): string {
    return join(this.#folder, "globalmount");
  }

  get storeFile(): string {
    return join(this.#folder, "volumes.json");
  }

  async startDriver(): Promise<void> {
    await mkdir(this.#folder, { recursive: true });
    const socket = join(this.#folder, "keeper.sock");
    this.#keeper ??= await startKeeper({ socket, absenceMs: 600_000, log: silentLogger });
    const mds = { mds: bed.mds, node: this.#name };
    this.volumes = new NodeVolumes({
      keeper: new KeeperClient(socket),
      open: (id, given, attach, _keys, beforeSnapshot) =>
        openSource(id, given, { ...mds, attach, beforeSnapshot }),
      attachments: new NodeAttachments(mds),
      log: silentLogger,
      patienceMs: 3000,
      lookMs: 10,
      shownMs: 50,
      storeFile: this.storeFile,
    });
    const { volumes } = this;
    this.#service = nodeService({ nodeName: this.#name, volumes, serial: this.serial });
    await volumes.restore();
  }

  unstageUnused(unusedMs: number): void {
    const { volumes, serial } = this;
    this.#stopUnstaging = watchUnused({ volumes, serial, log: silentLogger, unusedMs });
  }

  /** Whether the driver would unstage the volume if no time had to pass. */
  async isUnused(): Promise<boolean> {
    this.volumes.touch(volumeId);
    return this.volumes.unused(await readMounts(), 0).has(volumeId);
  }

  async stopKeeper(): Promise<void> {
    await this.#keeper?.close();
    this.#keeper = undefined;
  }

  async stopDriver(): Promise<void> {
    await this.#stopUnstaging?.();
    const known = await this.volumes.find(volumeId);
    await this.volumes.leave();
    if (known?.kind === "served") closeSync(known.attachment.fuse);
  }

  async stage(fsType = this.type): Promise<void> {
    const request = create(csi.NodeStageVolumeRequestSchema, this.#request(fsType));
    await this.#service.nodeStageVolume?.(request, context);
  }

  /** The path at which the pod has the volume. */
  async publish(pod: string): Promise<string> {
    const targetPath = join(this.#folder, pod);
    const wanted = { ...this.#request(this.type), targetPath };
    await this.#service.nodePublishVolume?.(
      create(csi.NodePublishVolumeRequestSchema, wanted),
      context,
    );
    this.#pods.add(targetPath);
    return targetPath;
  }

  async unpublish(targetPath: string): Promise<void> {
    const request = create(csi.NodeUnpublishVolumeRequestSchema, { volumeId, targetPath });
    await this.#service.nodeUnpublishVolume?.(request, context);
  }

  async stats(volumePath: string): Promise<csi.NodeGetVolumeStatsResponse | undefined> {
    const request = create(csi.NodeGetVolumeStatsRequestSchema, { volumeId, volumePath });
    return await this.#service.nodeGetVolumeStats?.(request, context);
  }

  async capabilities(): Promise<readonly unknown[] | undefined> {
    const request = create(csi.NodeGetCapabilitiesRequestSchema);
    const answer = await this.#service.nodeGetCapabilities?.(request, context);
    return answer?.capabilities.map(({ type }) => type.value?.type);
  }

  /** Ends all pods, then unstages. */
  async unstage(): Promise<void> {
    for (const targetPath of this.#pods) await this.unpublish(targetPath);
    const wanted = { volumeId, stagingTargetPath: this.staged };
    await this.#service.nodeUnstageVolume?.(
      create(csi.NodeUnstageVolumeRequestSchema, wanted),
      context,
    );
  }

  async healthReasons(volumePublishPath = ""): Promise<readonly string[]> {
    const request = create(csi.NodeGetVolumeHealthRequestSchema, { volumeId, volumePublishPath });
    const answer = await this.#service.nodeGetVolumeHealth?.(request, context);
    return answer?.volumeHealth?.healthStatuses.map(({ reason }) => reason) ?? ["no answer"];
  }

  async clear(): Promise<void> {
    await this.#stopUnstaging?.();
    await until("the unstage", () => this.unstage().then(() => true));
    await this.volumes.leave();
    await this.#keeper?.close();
  }

  #request(fsType: string) {
    const volumeCapability = create(csi.VolumeCapabilitySchema, {
      accessMode: { mode: csi.VolumeCapability_AccessMode_Mode.SINGLE_NODE_WRITER },
      accessType:
        fsType === "block" ? { case: "block", value: {} } : { case: "mount", value: { fsType } },
    });
    const volumeContext = { volumeId: ID };
    return { volumeId, stagingTargetPath: this.staged, volumeCapability, volumeContext };
  }
}

let bed: VolumeBed;
let a: TestNode;
let b: TestNode;

beforeEach(async () => {
  bed = await startVolumeBed(1, 32 << 20);
  [a, b] = [new TestNode("a"), new TestNode("b")];
  await Promise.all([a.startDriver(), b.startDriver()]);
});

afterEach(async () => {
  await bed.targets[0]?.start();
  await Promise.all([a.clear(), b.clear()]);
  await bed.stop();
});

// Writes from another process, because this process serves the I/O.
async function write(pod: string, text: string, how: "cached" | "synced"): Promise<void> {
  const script = `printf %s "$1" > "$0/file"${how === "synced" ? ' && sync "$0/file"' : ""}`;
  await run("sh", ["-c", script, pod, text]);
}

async function read(pod: string): Promise<string> {
  return (await run("cat", [join(pod, "file")])).stdout;
}

function failure(): string | undefined {
  return bed.spec().attachment?.failure;
}

/** Makes the mount fail: another client on node a fences off its driver. */
async function failMount(): Promise<void> {
  await (await openVolume({ mds: bed.mds, volumeId: ID, node: "a" })).close();
  await until("the failure in the map", failure);
}

it("a snapshot has what a pod wrote and never synced, also after a restart of the driver", async () => {
  await a.stage();
  const pod = await a.publish("pod");
  const stripe = new Stripe(ID, bed.store, bed.targets);
  for (const id of ["first", "second"]) {
    await write(pod, `cached before the ${id} snapshot`, "cached");
    await stripe.change({ kind: "request-snapshot", snapshot: { id, name: id } });
    await until("the snapshot", () => snapshotOf(bed.spec(), id)?.state === "Ready");
    expect((await stripe.read(0, id)).includes(`cached before the ${id} snapshot`)).toBe(true);
    await a.stopDriver();
    await a.startDriver();
    await a.volumes.find(volumeId);
  }
});

it("a second node waits, also through a restart of the driver, and then reads every byte", async () => {
  await a.stage();
  const pod = await a.publish("old");
  const refusal = {
    status: status.FAILED_PRECONDITION,
    message: expect.stringMatching(/in use on node a\b.*strategy: Recreate/),
  };
  await expect(b.stage()).rejects.toMatchObject(refusal);
  const { attachment } = bed.spec();
  await a.stopDriver();
  await expect(b.stage()).rejects.toMatchObject(refusal);
  await a.startDriver();
  expect(a.volumes.adopting).toEqual([volumeId]);
  await write(pod, "first", "synced");
  expect(a.volumes.adopting).toEqual([]);
  expect(bed.spec().attachment).toEqual(attachment);
  await write(pod, "never synced", "cached");
  const failures = new Set<string | undefined>();
  bed.store.watch(() => failures.add(bed.spec().attachment?.failure));
  await a.unstage();
  expect([...failures]).toEqual([undefined]);
  await b.stage();
  expect(await read(await b.publish("new"))).toBe("never synced");
});

it("a restarted driver does not resume a volume that another node has written", async () => {
  await a.stage();
  const pod = await a.publish("old");
  await write(pod, "by a", "synced");
  await a.stopDriver();
  await bed.revoke();
  await b.stage();
  await write(await b.publish("other"), "by b", "synced");
  await b.unstage();
  await a.startDriver();
  await until("the failure", async () => (await a.healthReasons()).includes("MountFailed"));
  await expect(write(pod, "stale", "synced")).rejects.toThrow();
  // The kubelet believes that the volume is still staged.
  const replacement = await a.publish("replacement");
  expect(await read(replacement)).toBe("by b");
  expect(await a.healthReasons(replacement)).toEqual([]);
  expect(await a.healthReasons(pod)).toEqual(["MountFailed"]);
});

it("a failed mount shows in the map while a pod has it, and a new pod gets a working one", async () => {
  await a.stage();
  const pod = await a.publish("old");
  await write(pod, "kept", "synced");
  await failMount();
  await expect(write(pod, "lost", "synced")).rejects.toThrow();
  const replacement = await a.publish("replacement");
  expect(await read(replacement)).toBe("kept");
  await write(replacement, "new", "synced");
  expect(failure()).toContain(pod);
  const number = bed.spec().lease?.epoch;

  await a.stopDriver();
  await a.startDriver();
  await write(replacement, "newer", "synced");
  expect(await a.stats(pod)).toMatchObject(ABNORMAL);
  expect(await a.stats(replacement)).toMatchObject({ volumeCondition: { abnormal: false } });
  expect(await a.healthReasons()).toEqual(["MountFailed"]);
  expect(failure()).toContain(pod);
  await a.unpublish(replacement);
  expect(await a.isUnused()).toBe(false);

  await a.unpublish(pod);
  await until("the end of the failure", () => failure() === undefined);
  expect(bed.spec().attachment).toEqual({ node: "a", number });
});

it("an unstage answers while the copy is away, and writes the cached data when it is back", async () => {
  await a.stage();
  await write(await a.publish("old"), "cached", "cached");
  await bed.targets[0]?.stop();
  await expect(a.unstage()).rejects.toMatchObject({ status: status.UNAVAILABLE });
  expect(await a.healthReasons()).toEqual(["WaitingForCopies"]);
  expect(bed.spec().attachment?.node).toBe("a");
  await bed.targets[0]?.start();
  await until("the unstage", () => a.unstage().then(() => true));
  expect(await read(await b.publish("new"))).toBe("cached");
});

it("a failed stage and a reboot leave no attachment behind", async () => {
  await a.stage();
  await a.unstage();
  await expect(a.stage("xfs")).rejects.toThrow(/holds ext4/);
  expect(bed.spec().attachment).toBeUndefined();

  await a.stopDriver();
  await bed.store.change(ID, { kind: "open", holder: "gone", node: "a", attach: { kind: "new" } });
  await a.startDriver();
  await until("the release", () => bed.spec().attachment === undefined);
  expect(bed.spec().lease).toBeUndefined();
});

it.each(["ext4", "block"])(
  "%s is unstaged if the kubelet forgets to, and can be published again",
  async (type) => {
    a.type = type;
    await a.stage();
    const pod = await a.publish("old");
    const fileOf = (path: string): string => (type === "block" ? path : join(path, "file"));
    await run("sh", ["-c", 'printf cached > "$0"', fileOf(pod)]);
    await a.stopDriver();
    await a.startDriver();
    await a.volumes.find(volumeId);
    expect(await a.isUnused()).toBe(false);

    await a.unpublish(pod);
    a.unstageUnused(500);
    await until("the release", () => bed.spec().attachment === undefined);
    // The kubelet believes that the volume is still staged.
    const found = await run("head", ["-c6", fileOf(await a.publish("late"))]);
    expect(found.stdout).toBe("cached");
  },
);

it("a volume stays staged if its first publish was ahead in the queue", async () => {
  await a.stage();
  const { attachment } = bed.spec();
  expect(a.volumes.unused(await readMounts(), 600_000).size).toBe(0);
  const gate = Promise.withResolvers<void>();
  const slow = a.serial.run(volumeId, () => gate.promise);
  const publishing = a.publish("slow");
  const take = jest.spyOn(a.serial, "run");
  a.unstageUnused(20);
  await until("the unstage to be queued", () => take.mock.calls.length > 0);
  gate.resolve();
  await Promise.all([slow, publishing, take.mock.results[0]?.value]);
  expect(bed.spec().attachment).toEqual(attachment);
});

it("kubelets 1.31 to 1.34 get the volume condition of a failed mount", async () => {
  expect(await a.capabilities()).toEqual(expect.arrayContaining([4, 7]));
  await a.stage();
  const pod = await a.publish("old");
  expect(await a.stats(pod)).toMatchObject({ volumeCondition: { abnormal: false } });
  await failMount();
  expect(await a.stats(pod)).toMatchObject(ABNORMAL);
});

it("a volume that was lost with the keeper stays failed through restarts of the driver", async () => {
  await a.stage();
  const pod = await a.publish("old");
  await a.stopDriver();
  await a.stopKeeper();
  await a.startDriver();
  await until("the failure in the map", failure);
  await a.stopDriver();
  await a.startDriver();
  expect(await a.stats(pod)).toMatchObject(ABNORMAL);
  expect(await a.isUnused()).toBe(false);
  await expect(a.unstage()).rejects.toThrow("cached writes may be lost");
  expect(bed.spec().attachment).toBeUndefined();
});

// An older driver does not update the file, and neither does one whose disk is full.
it("an outdated record does not claim the mounts of the volume that has its device now", async () => {
  await a.stage();
  await a.publish("pod");
  await a.stopDriver();
  const content = JSON.parse(await readFile(a.storeFile, "utf8")) as { volumes: StoredVolume[] };
  const { held } = content.volumes[0] as StoredVolume;
  const outdated = (id: string): StoredVolume => {
    return { held: { ...held, name: id, volumeId: id, context: {} }, deadMounts: [] };
  };
  content.volumes.push(outdated("shop/gone"), { ...outdated("shop/failed"), failure: "EIO" });
  await writeFile(a.storeFile, JSON.stringify(content));
  await a.startDriver();
  expect(await a.volumes.find("shop/gone")).toBeUndefined();
  expect(await a.volumes.health("shop/failed")).toEqual({ kind: "failed", reason: "EIO" });
  a.volumes.touch("shop/failed");
  expect([...a.volumes.unused(await readMounts(), 0)]).toEqual([["shop/failed", ""]]);
});

it("a write-back that fails shows in the map before the volume is detached", async () => {
  await a.stage();
  const known = await a.volumes.find(volumeId);
  if (known?.kind !== "served") throw new Error("the volume is not served");
  jest.spyOn(known.attachment, "guarded").mockRejectedValueOnce(new Error("EIO"));
  const failures: (string | undefined)[] = [];
  bed.store.watch(() => failures.push(failure()));
  await expect(a.unstage()).rejects.toThrow("cached writes may be lost");
  expect(failures).toContainEqual(expect.stringMatching(/write-back failed: EIO.*may be lost/));
  expect(bed.spec().attachment).toBeUndefined();
});
