// Zenoh serves a class only while it has no rules.
import { create, toBinary } from "@bufbuild/protobuf";
import { afterAll, expect, it } from "@jest/globals";

import { ObjDataSchema } from "#api/gen/oprc-data_pb.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";

import { DataClient, values } from "../odgm/support/data-client.ts";
import { COLLECTION, Grid } from "../odgm/support/members.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { endNodes, ZenohNode } from "./runtime.ts";

const KEY = `oprc/${COLLECTION}/0/objects/a`;
const objectOf = (x: string) =>
  toBinary(ObjDataSchema, create(ObjDataSchema, { entries: values({ x }) }));
const opened: { close(): void }[] = [];

afterAll(async () => {
  for (const client of opened) client.close();
  await endNodes();
  await clearAll();
});

it("withdraws the keys when rules are added, and declares them when rules are removed", async () => {
  const [port = 0] = await freePorts(1);
  await ZenohNode.start("router", port);
  const node = await ZenohNode.start("client", port);
  const grid = await Grid.make({ env: { OPRC_ZENOH_PEERS: `tcp/127.0.0.1:${port}` } });
  const { odgm } = await grid.start(0);
  const data = new DataClient(odgm.at("grpc"), COLLECTION);
  opened.push(grid, data);
  await grid.format();
  const untilReplies = (count: number) =>
    waitUntil(async () => (await node.get(KEY)).length === count, {
      what: `${count} replies`,
      deadlineMs: 20_000,
    });
  await grid.rollOut(0n, grid.spec(1));
  await untilReplies(1);
  await node.get(`${KEY}/set`, objectOf("open"));

  await grid.rollOut(1n, grid.spec(1, { resolvedClassJson: JSON.stringify({ allow: {} }) }));
  // The keys may still be declared; a reply is then an error text.
  const replies = [...(await node.get(KEY)), ...(await node.get(`${KEY}/set`, objectOf("set")))];
  expect(replies.filter((reply) => typeof reply !== "string")).toEqual([]);
  await node.put(KEY, objectOf("put"));
  await node.delete(KEY);
  await untilReplies(0);

  await grid.rollOut(2n, grid.spec(1));
  await untilReplies(1);
  expect([await data.get("a"), await data.version("a")]).toEqual([{ x: "open" }, 1n]);
}, 90_000);
