// During an upgrade or after a rollback, clients and targets may meet an older replica of mds.
import { create } from "@bufbuild/protobuf";
import { afterEach, expect, it, jest } from "@jest/globals";

import { Mds, VolumeMapSchema } from "#api/gen/rawstor-mds_pb.ts";
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import type { ServiceHandlers } from "#workloads/platform/grpc/index.ts";
import { addService, startGrpcServer } from "#workloads/platform/grpc/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { MdsClient } from "#workloads/rawstor/volume/mds-client.ts";

import { ID, openCopy, startTarget } from "../ost/layer-copy.ts";
import { KEY, Scratch } from "../ost/ost-process.ts";

jest.setTimeout(60_000);

type Handlers = ServiceHandlers<typeof Mds>;

const sizeBytes = 1 << 20;
const objects = targetObjects((volumeId) => volumeKeyOf(KEY, volumeId));
const scratch = new Scratch();

afterEach(() => scratch.clear());

/** A replica on a real target, made with the empty document of an older mds. */
async function replica() {
  const { port } = await startTarget(scratch, scratch.folder());
  const copy = { target: "a", address: `127.0.0.1:${port}`, state: "Current" } as const;
  return { copy, ...(await openCopy(port, sizeBytes)) };
}

it("an older mds cannot release a volume that has snapshots", async () => {
  const { copy, target, layers } = await replica();
  try {
    await layers.create(ID, { name: "l", sequence: 1, sizeBytes, state: "complete" });
    await expect(target.install(2, { isReleased: true })).rejects.toThrow("upgrade mds");
    expect(await objects.epoch(copy, ID)).toBe(1);
    await objects.release(copy, ID, () => Promise.resolve());
    expect(await objects.epoch(copy, ID)).toBe(0);
  } finally {
    target.close();
  }
});

it("mds completes the creation of a clone that an older mds has begun", async () => {
  const { copy, target } = await replica();
  target.close();
  const spec: RawstorMapSpec = {
    sizeBytes,
    policy: { copies: 1, minCopies: 1, failureDomain: "Host" },
    epoch: 0,
    copies: [copy],
    source: { volumeId: "v", snapshotId: "s" },
  };
  await expect(objects.make(copy, ID, spec)).resolves.toBeUndefined();
});

it("a client accepts an older mds only until it has seen that the volume uses a feature", async () => {
  const older = { volumeId: ID, epoch: 5n };
  const newer = { ...older, features: ["snapshots"], mdsFeatures: ["snapshots"] };
  const answers = [older, newer, older, newer];
  const server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (services) =>
    addService(services, Mds, {
      getVolume: () => Promise.resolve(create(VolumeMapSchema, answers.shift())),
    } as unknown as Handlers),
  );
  const client = new MdsClient({ address: `127.0.0.1:${server.port}`, volumeId: ID, holder: "h" });
  try {
    expect((await client.get())?.spec.features).toBeUndefined();
    expect((await client.get())?.spec.features).toEqual(["snapshots"]);
    await expect(client.get()).rejects.toThrow('"snapshots", which mds lacks');
    expect((await client.get())?.spec.features).toEqual(["snapshots"]);
  } finally {
    client.close();
    await server.close(100);
  }
});
