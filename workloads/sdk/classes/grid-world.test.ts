// The objects of a class while its data pods are replaced.
import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { DataService, ObjectResponseSchema } from "#api/gen/oprc-data_pb.ts";
import { addService, startGrpcServer } from "#workloads/platform/grpc/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { GridWorld } from "./grid-world.ts";
import { ObjectRef } from "./object-ref.ts";

it("a method waits for its object while no data pod answers", async () => {
  const host = "127.0.0.1";
  const nothing = () => undefined;
  const { port, close } = await startGrpcServer({ listen: { host, port: 0 } }, nothing);
  await close(0);
  const address = `${host}:${port}`;
  const options = { dataService: address, class: "shop.Cart", gateway: address };
  const world = new GridWorld({ ...options, log: silentLogger });
  const read = world.read(ObjectRef.from("shop.Cart", 0, "anna"));
  await new Promise((resolve) => setTimeout(resolve, 200));
  const found = create(ObjectResponseSchema, { objectVersion: 7n });
  const server = await startGrpcServer({ listen: { host, port } }, (server) =>
    addService(server, DataService, { get: () => Promise.resolve(found) } as never),
  );
  expect(await read).toMatchObject({ version: 7n });
  world.close();
  await server.close(0);
});
