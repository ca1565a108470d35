// Tests compressed gRPC messages. Our programs accept those of grpc-js, and refuse those that are
// malformed or would become too large.
import { once } from "node:events";
import { connect } from "node:http2";
import { deflateSync, gzipSync } from "node:zlib";

import { create, fromBinary } from "@bufbuild/protobuf";
import { compressionAlgorithms, status, type Client } from "@grpc/grpc-js";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "@jest/globals";

import { DataStream, Method } from "#api/gen/oaas-stream_pb.ts";
import {
  DataService,
  ListValuesRequestSchema,
  SetObjectRequestSchema,
  ValueEnvelopeSchema,
} from "#api/gen/oprc-data_pb.ts";
import { openGrpcJs } from "#test/support/grpc-js.ts";
import {
  decodeReplies,
  encodeCalls,
  encodeMessage,
  frameMessage,
  GRPC_MESSAGE_BYTES_MAX,
  methodPath,
  same,
} from "#workloads/platform/index.ts";

import { clearAll, startStandalone, type OdgmProcess } from "../odgm/support/odgm-process.ts";

const TO = { clsId: "example.record", partitionId: 0, objectId: "one" };
const SET = methodPath(DataService.method.set);
/** The grpc-js flag that leaves one message uncompressed in a call that uses compression. */
const NO_COMPRESS = 2;

let odgm: OdgmProcess;

beforeAll(async () => {
  odgm = await startStandalone([{ name: TO.clsId }]);
});

afterAll(clearAll);

function setRequest(text: string): Buffer {
  const entries = { k: { data: Buffer.from(text) } };
  const request = create(SetObjectRequestSchema, { ...TO, object: { entries } });
  return encodeMessage(SetObjectRequestSchema, request);
}

describe.each(["deflate", "gzip"] as const)("a caller that compresses by %s", (encoding) => {
  let client: Client;

  beforeEach(() => {
    const algorithm = compressionAlgorithms[encoding];
    client = openGrpcJs(odgm.at("grpc"), { "grpc.default_compression_algorithm": algorithm });
  });
  afterEach(() => client.close());

  it("writes and lists", async () => {
    const text = `${encoding} `.repeat(100_000);
    await new Promise<void>((resolve, reject) => {
      client.makeUnaryRequest(SET, same, same, setRequest(text), (error) => {
        if (error === null) resolve();
        else reject(error);
      });
    });
    const path = methodPath(DataService.method.listValues);
    const request = encodeMessage(ListValuesRequestSchema, create(ListValuesRequestSchema, TO));
    const values: string[] = [];
    const items = client.makeServerStreamRequest(path, same, same, request);
    for await (const item of items as AsyncIterable<Buffer>) {
      const { value } = fromBinary(ValueEnvelopeSchema, item);
      values.push(Buffer.from(value?.data ?? []).toString());
    }
    expect(values).toEqual([text]);
  });

  it("is heard in order on a stream, whatever it compresses", async () => {
    const path = methodPath(DataStream.method.exchange);
    const stream = client.makeBidiStreamRequest(path, same, same);
    const ids = Array.from({ length: 200 }, (_, at) => at + 1);
    for (const id of ids) {
      const call = { id, method: Method.CAPABILITIES, request: [], deadlineMs: 0 };
      const batch = [{ ...call, generation: 0n, forwarded: false, headers: {} }];
      const frame = Buffer.concat(encodeCalls(batch));
      stream.write(frame, id % 3 === 0 ? NO_COMPRESS : 0);
    }
    stream.end();
    const answered: number[] = [];
    for await (const frame of stream as AsyncIterable<Buffer>) {
      answered.push(...decodeReplies(frame).map(({ id }) => id));
    }
    expect(answered).toEqual(ids);
  });
});

describe("a compressed message", () => {
  const plain = setRequest("x");
  const bomb = Buffer.alloc(GRPC_MESSAGE_BYTES_MAX + 1);

  function flagged(body: Buffer, flag = 1): Buffer {
    const frame = frameMessage(body);
    frame[0] = flag;
    return frame;
  }

  async function answerTo(body: Buffer, encoding?: string): Promise<Record<string, unknown>> {
    const session = connect(`http://${odgm.at("grpc")}`);
    const stream = session.request({
      ":method": "POST",
      ":path": SET,
      "content-type": "application/grpc",
      te: "trailers",
      ...(encoding === undefined ? {} : { "grpc-encoding": encoding }),
    });
    const fields: Record<string, unknown> = {};
    for (const event of ["response", "trailers"]) {
      stream.on(event, (heard: object) => Object.assign(fields, heard));
    }
    stream.resume().end(body);
    await once(stream, "close");
    session.close();
    return fields;
  }

  it.each([
    ["of zlib", "deflate", flagged(deflateSync(plain)), status.OK],
    ["that is none", "gzip", frameMessage(plain), status.OK],
    ["without an encoding", undefined, flagged(plain), status.INTERNAL],
    ["in no encoding", "identity", flagged(plain), status.INTERNAL],
    ["with a flag that means nothing", "gzip", flagged(gzipSync(plain), 2), status.INTERNAL],
    ["that is garbage", "gzip", flagged(plain), status.INTERNAL],
    ["that is cut off", "gzip", flagged(gzipSync(plain).subarray(0, -9)), status.INTERNAL],
    ["that gets too large", "gzip", flagged(gzipSync(bomb)), status.RESOURCE_EXHAUSTED],
    ["that gets too large", "deflate", flagged(deflateSync(bomb)), status.RESOURCE_EXHAUSTED],
    ["before another", "gzip", Buffer.concat([flagged(gzipSync(plain)), frameMessage(plain)]), 12],
    ["before half of one", "gzip", Buffer.concat([flagged(gzipSync(plain)), Buffer.alloc(3)]), 13],
  ])("%s, %s", async (_name, encoding, body, want) => {
    expect(await answerTo(body, encoding)).toMatchObject({ "grpc-status": String(want) });
  });

  it("in an unknown encoding is refused with those that are known", async () => {
    expect(await answerTo(flagged(plain), "snappy")).toMatchObject({
      "grpc-status": String(status.UNIMPLEMENTED),
      "grpc-accept-encoding": "identity,deflate,gzip",
    });
  });
});
