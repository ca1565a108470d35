// Tests clients of odgm that do not read their responses. The data buffered for all of them is
// bounded.
import { connect, type ClientHttp2Session } from "node:http2";

import { create, toBinary } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { SingleObjectRequestSchema } from "#api/gen/oprc-data_pb.ts";
import { frameMessage } from "#workloads/platform/grpc/index.ts";

import { DataClient } from "../support/data-client.ts";
import { clearAll, startStandalone, type OdgmProcess } from "../support/odgm-process.ts";

const cls = "example.record";
const value = "x".repeat(4_000_000);
/** The number of responses that exceeds the 128 MB which may be buffered. */
const TOO_MANY = 40;

let odgm: OdgmProcess;
let client: DataClient;

beforeAll(async () => {
  odgm = await startStandalone([{ name: cls, partition_count: 1 }]);
  client = new DataClient(odgm.at("grpc"), cls);
  await client.set("large", { value });
});

afterAll(async () => {
  client.close();
  await clearAll();
});

/** Opens a connection that never reads any response. */
function dial(): ClientHttp2Session {
  const session = connect(`http://${odgm.at("grpc")}`, { settings: { initialWindowSize: 0 } });
  return session.on("error", () => undefined);
}

function ask(session: ClientHttp2Session): void {
  const stream = session.request({
    ":method": "POST",
    ":path": "/oprc.DataService/Get",
    "content-type": "application/grpc",
    te: "trailers",
  });
  stream.on("error", () => undefined);
  const request = create(SingleObjectRequestSchema, client.to("large"));
  stream.end(frameMessage(toBinary(SingleObjectRequestSchema, request)));
}

it("cuts who holds most of it, and serves the others", async () => {
  const [greedy, modest] = [dial(), dial()];
  const closed = new Promise((resolve) => greedy.on("close", resolve));
  ask(modest);
  for (let count = 0; count < TOO_MANY; count += 1) ask(greedy);
  await closed;
  expect(await client.get("large")).toEqual({ value });
  expect(modest.closed).toBe(false);
  modest.destroy();
  const metrics = await (await fetch(`http://${odgm.at("health")}/metrics`)).text();
  expect(metrics).toContain("\nodgm_connections_cut_total 1\n");
});
