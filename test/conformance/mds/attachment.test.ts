// Attachments over the real mds and real targets: the fence of a revocation, what a resuming client
// checks, clients and replicas of an older release, and releases that were decided on an old map.
import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import type { OstTarget, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { AttachRequest } from "#api/workload/rawstor/volume/volume-attachment.ts";
import type { MapChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { waitUntil } from "#test/support/wait.ts";
import { addMds } from "#workloads/mds/services.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { startGrpcServer } from "#workloads/platform/grpc/index.ts";
import { NodeAttachments, openVolume, type OpenedVolume } from "#workloads/rawstor/index.ts";

import { ID, keyOf, startVolumeBed, type VolumeBed } from "./volume-bed.ts";

jest.setTimeout(120_000);

const NEW = { kind: "new" } as const;
const FENCED = { code: "RAWSTOR_FENCED" };
const block = (byte: number): Uint8Array => new Uint8Array(4096).fill(byte);
const until = <T>(what: string, look: () => T) => waitUntil(look, { what, deadlineMs: 60_000 });

let bed: VolumeBed;
let ends: (() => Promise<unknown>)[];

beforeEach(async () => {
  bed = await startVolumeBed(2, 1 << 20);
  ends = [];
});

afterEach(async () => {
  for (const end of ends.reverse()) await end();
  await bed.stop();
});

async function open(node: string, attach?: AttachRequest, mds = bed.mds): Promise<OpenedVolume> {
  const volume = await openVolume({ mds, volumeId: ID, node, ...(attach && { attach }) });
  ends.push(() => volume.close());
  return volume;
}

function resume({ attachmentNumber: number = 0 }: OpenedVolume): AttachRequest {
  return { kind: "resume", number };
}

/** Starts another replica of mds. */
async function serve(maps: OneMapStore): Promise<string> {
  const listen = { host: "127.0.0.1", port: 0 };
  const server = await startGrpcServer({ listen }, (services) => addMds(services, { maps, keyOf }));
  ends.push(() => server.close(100));
  return `127.0.0.1:${server.port}`;
}

/** A store that knows nothing of attachments, as the mds of an older release. */
class OlderStore extends OneMapStore {
  override change(id: string, change: MapChange): Promise<RawstorMapSpec> {
    if (change.kind !== "open") return super.change(id, change);
    return super.change(id, { kind: "open", holder: change.holder, node: change.node });
  }
}

it("a revocation fences a client that never hears of it", async () => {
  const cutOff = new OneMapStore(ID, bed.spec(), {});
  const client = await open("a", NEW, await serve(cutOff));
  bed.store.map = cutOff.map;
  await client.write(0, block(1));
  await bed.revoke();
  await expect(client.write(0, block(2))).rejects.toMatchObject(FENCED);
  expect(await (await open("b", NEW)).read(0, 4096)).toEqual(block(1));
});

it("a revocation is not fenced while its copies are away, but once another node has them", async () => {
  const client = await open("a", NEW);
  await client.close();
  await Promise.all(bed.targets.map((target) => target.stop()));
  const { epoch } = bed.spec();
  const revocation = { node: "a", number: client.attachmentNumber ?? 0, epoch: epoch + 1 };
  await bed.store.change(ID, { kind: "revoke", ...revocation });
  const opening = open("b", NEW);
  await until("the attachment", () => bed.spec().attachment?.node === "b");
  expect(bed.spec().revocation).toEqual(revocation);
  await Promise.all(bed.targets.map((target) => target.start()));
  const next = await opening;
  await until("the fence", () => bed.spec().revocation?.fenced);
  await next.write(0, block(1));
});

it("a client takes an ended lease again, but not after a detach", async () => {
  const client = await open("a", NEW);
  const { attachment, lease } = bed.spec();
  await bed.store.change(ID, { kind: "close", holder: lease?.holder ?? "" });
  await until("the lease", () => bed.spec().lease);
  await client.write(0, block(1));
  expect(bed.spec().attachment).toEqual(attachment);
  await new NodeAttachments({ mds: bed.mds, node: "a" }).detach(ID);
  await until("the failure", () => client.health.kind === "failed");
  expect(bed.spec().lease).toBeUndefined();
});

it("the targets refuse a resume that a restored map allows", async () => {
  const first = await open("a", NEW);
  await first.close();
  const backup = bed.store.map;
  await new NodeAttachments({ mds: bed.mds, node: "a" }).detach(ID, first.attachmentNumber);
  await (await open("b", NEW)).close();
  bed.store.map = backup;
  await expect(open("a", resume(first))).rejects.toMatchObject(FENCED);
});

it("an older driver's lease keeps other nodes out, and becomes an attachment", async () => {
  const older = await open("a");
  await expect(open("b", NEW)).rejects.toMatchObject({ code: "RAWSTOR_BUSY" });
  await older.close();
  const upgraded = await open("a", { kind: "resume" });
  await upgraded.close();
  await expect(open("b")).rejects.toMatchObject({ code: "RAWSTOR_BUSY" });
  const listed = await new NodeAttachments({ mds: bed.mds, node: "a" }).list();
  expect([...listed]).toEqual([[ID, upgraded.attachmentNumber]]);
});

it("a client of an older mds takes no other node's lease, and keeps its attachment", async () => {
  const first = await open("a", NEW);
  await first.close();
  const { attachment, ...rest } = bed.spec();
  const older = new OlderStore(ID, rest, {});
  const mds = await serve(older);
  const second = await open("a", resume(first), mds);
  await expect(open("b", NEW, mds)).rejects.toMatchObject({ code: "RAWSTOR_BUSY" });
  await second.close();
  bed.store.map = { ...older.map, spec: { ...older.map.spec, ...(attachment && { attachment }) } };
  expect((await open("a", resume(second))).attachmentNumber).toBe(first.attachmentNumber);
});

it("a release fails if a client has come since it was confirmed", async () => {
  const [copy] = bed.spec().copies;
  if (copy === undefined) throw new Error("no copy");
  let client: OpenedVolume | undefined;
  const releasing = targetObjects(keyOf).release(copy, ID, async () => {
    client = await open("a", NEW);
  });
  await expect(releasing).rejects.toThrow(/epoch/);
  await client?.write(0, block(1));
  expect(bed.spec().copies.map(({ state }) => state)).toEqual(["Current", "Current"]);
});

it("mds releases a retired copy while a client uses the current one", async () => {
  const ready = { type: "Ready", status: "True", reason: "Available", message: "" } as const;
  const status = { conditions: [{ ...ready, lastTransitionTime: "2026-01-01T00:00:00Z" }] };
  const targets = bed.store.targets().map((target): OstTarget => ({ ...target, status }));
  jest.spyOn(bed.store, "targets").mockReturnValue(targets);
  const [retired] = bed.spec().copies;
  if (retired === undefined) throw new Error("no copy");
  const client = await open("a", NEW);
  await bed.store.change(ID, { kind: "policy", policy: { ...bed.spec().policy, copies: 1 } });
  await bed.store.change(ID, { kind: "retire", target: retired.target });
  await until("the copy to be removed", () => bed.spec().copies.length === 1);
  expect(await targetObjects(keyOf).epoch(retired, ID)).toBe(0);
  await client.write(0, block(1));
});
