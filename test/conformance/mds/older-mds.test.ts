// During an upgrade, a client may reach an older replica of mds, whose answers lack the snapshots.
import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { Mds, VolumeMapSchema } from "#api/gen/rawstor-mds_pb.ts";
import type { ServiceHandlers } from "#workloads/platform/grpc/index.ts";
import { addService, startGrpcServer } from "#workloads/platform/grpc/index.ts";
import { MdsClient } from "#workloads/rawstor/volume/mds-client.ts";

import { ID } from "./volume-bed.ts";

type Handlers = ServiceHandlers<typeof Mds>;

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
