// Tests rare but standard client behaviour: compressed bodies, repeated header lines, bodies that
// are sent only on request, and spaces around metadata.
import { once } from "node:events";
import { connect } from "node:http2";
import { deflateSync, gzipSync } from "node:zlib";

import { create, toBinary } from "@bufbuild/protobuf";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { DataService, SingleObjectRequestSchema } from "#api/gen/oprc-data_pb.ts";
import { frameMessage, methodPath } from "#workloads/platform/grpc/index.ts";

import { clearAll, startStandalone } from "../odgm/support/odgm-process.ts";
import { http2Request } from "./support/http2.ts";
import { startGatewayProgram, type GatewayProgram } from "./support/process.ts";

const CLASS = "shop.Cart";
const OBJECT = `/api/class/${CLASS}/0/objects/c1`;
const JSON_TYPE = { "content-type": "application/json" };
const object = (text: string): Buffer =>
  Buffer.from(JSON.stringify({ entries: { a: { data: btoa(text), type: 0 } } }));

let gateway: GatewayProgram;

beforeAll(async () => {
  const odgm = await startStandalone([{ name: CLASS, partition_count: 1 }]);
  gateway = await startGatewayProgram(["--odgm", odgm.at("grpc"), "--max-payload-bytes", "100000"]);
});

afterAll(async () => {
  await gateway.stop();
  await clearAll();
});

const entry = async (): Promise<string> =>
  (await fetch(`${gateway.url}${OBJECT}/entries/a`)).text();

describe("a body that was compressed", () => {
  const put = (body: Uint8Array, encoding: string): Promise<Response> =>
    fetch(gateway.url + OBJECT, {
      method: "PUT",
      headers: { ...JSON_TYPE, "content-encoding": encoding },
      body: new Uint8Array(body),
    });

  it.each([
    ["gzip", gzipSync(object("gzip"))],
    ["deflate", deflateSync(object("deflate"))],
  ])("by %s is taken", async (encoding, body) => {
    expect((await put(body, encoding)).status).toBe(200);
    expect(await entry()).toBe(encoding);
  });

  it("is refused if it is too large, malformed, or compressed in another way", async () => {
    const large = await put(gzipSync(Buffer.alloc(200_000)), "gzip");
    const malformed = await put(object("x"), "gzip");
    const unknown = await put(object("x"), "br");
    expect([large.status, malformed.status, unknown.status]).toEqual([413, 400, 415]);
    expect(unknown.headers.get("accept-encoding")).toBe("gzip, deflate");
  });
});

describe("over HTTP/2", () => {
  it("a body is asked for by who waits for that", async () => {
    const session = connect(gateway.url);
    const headers = { ":method": "PUT", ":path": OBJECT, ...JSON_TYPE, expect: "100-continue" };
    const stream = session.request(headers, { endStream: false });
    await once(stream, "continue");
    stream.end(object("asked"));
    const [answer] = (await once(stream, "response")) as [Record<string, unknown>];
    expect(answer[":status"]).toBe(200);
    stream.resume();
    session.close();
    expect(await entry()).toBe("asked");
  });

  it("every line of a header counts", async () => {
    // Node sends each item of a list as a separate header line.
    const accept = ["text/plain", "application/json"] as unknown as string;
    const { headers } = await http2Request(gateway.url, OBJECT, { headers: { accept } });
    expect(headers["content-type"]).toBe("application/json");
  });

  it("metadata may end with a space", async () => {
    const session = connect(gateway.url, { strictFieldWhitespaceValidation: false });
    const stream = session.request({
      ":method": "POST",
      ":path": methodPath(DataService.method.get),
      "content-type": "application/grpc",
      te: "trailers",
      note: "text ",
    });
    const request = { clsId: CLASS, partitionId: 0, objectId: "c1" };
    const message = create(SingleObjectRequestSchema, request);
    stream.end(frameMessage(toBinary(SingleObjectRequestSchema, message)));
    stream.resume();
    const [trailers] = (await once(stream, "trailers")) as [Record<string, unknown>];
    expect(trailers["grpc-status"]).toBe("0");
    session.close();
  });
});
