// Tests our typed client against a grpc-js server: its requests, its handling of answers, and its
// behaviour while the server is down.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

import { create } from "@bufbuild/protobuf";
import type { ServerWritableStream } from "@grpc/grpc-js";
import { Metadata, Server, ServerCredentials, status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import type {
  ListValuesRequest,
  SingleObjectRequest,
  ValueEnvelope,
} from "#api/gen/oprc-data_pb.ts";
import { DataService, ObjectResponseSchema, ValueEnvelopeSchema } from "#api/gen/oprc-data_pb.ts";
import { serviceDefinition } from "#operators/oaas/grpc/definition.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/grpc/index.ts";

const TO = { clsId: "a.B", partitionId: 0, objectId: "" };
const options = { timeoutMs: 10_000 };
/** The payload of each item of a list. */
const ITEM = Buffer.alloc(10_000, 7);

let server: Server;
let port = 0;
let client: GrpcClient<typeof DataService>;
let listing: ServerWritableStream<ListValuesRequest, Partial<ValueEnvelope>> | undefined;
let listed = 0;

async function start(): Promise<void> {
  server = new Server();
  server.addService(serviceDefinition(DataService), {
    /** The id in the request selects the response. */
    get: (
      { request, metadata }: { request: SingleObjectRequest; metadata: Metadata },
      done: (error: object | null, response?: object) => void,
    ) => {
      const { objectId } = request;
      const trailers = new Metadata();
      trailers.set("oaas-reason", "WRONG_PARTITION");
      trailers.set("oaas-right-partition", "7");
      if (objectId === "elsewhere") {
        done({ code: status.FAILED_PRECONDITION, details: "ask 7: ä", metadata: trailers });
      } else if (objectId === "none") done({ code: status.NOT_FOUND, details: "none" });
      else if (objectId !== "never") {
        const etag = String(metadata.get("x-said")[0]);
        done(null, create(ObjectResponseSchema, { objectVersion: BigInt(etag) }));
      }
    },
    /** Sends as fast as the client reads. */
    listValues: (call: ServerWritableStream<ListValuesRequest, Partial<ValueEnvelope>>) => {
      listing = call;
      listed = 0;
      const goOn = (): void => {
        while (!call.cancelled && listed < Number(call.request.limit)) {
          listed += 1;
          const item = { key: String(listed), value: { data: ITEM } };
          if (!call.write(create(ValueEnvelopeSchema, item))) return;
        }
        call.end();
      };
      call.on("drain", goOn);
      goOn();
    },
  });
  port = await new Promise<number>((resolve, reject) => {
    const credentials = ServerCredentials.createInsecure();
    server.bindAsync(`127.0.0.1:${port}`, credentials, (error, bound) => {
      if (error === null) resolve(bound);
      else reject(error);
    });
  });
}

beforeEach(async () => {
  port = 0;
  await start();
  client = createGrpcClient(DataService, { address: `127.0.0.1:${port}` });
});

afterEach(() => {
  client.close();
  server.forceShutdown();
});

describe("a call", () => {
  it("takes headers along, and gets the answer", async () => {
    const headers = { "x-said": "12" };
    const answers = Array.from({ length: 300 }, () => client.get(TO, { ...options, headers }));
    const versions = (await Promise.all(answers)).map(({ objectVersion }) => objectVersion);
    expect(versions).toEqual(Array(300).fill(12n));
  });

  it("fails with the server's status, reason and what goes with it", async () => {
    await expect(client.get({ ...TO, objectId: "elsewhere" }, options)).rejects.toMatchObject({
      status: status.FAILED_PRECONDITION,
      code: "WRONG_PARTITION",
      message: "ask 7: ä",
      rightPartition: 7,
    });
    await expect(client.get({ ...TO, objectId: "none" }, options)).rejects.toMatchObject({
      code: "NOT_FOUND",
    });
    await expect(client.delete(TO, options)).rejects.toMatchObject({ code: "UNIMPLEMENTED" });
  });

  it("ends at its deadline, and when it is cancelled", async () => {
    const never = { ...TO, objectId: "never" };
    await expect(client.get(never, { timeoutMs: 30 })).rejects.toMatchObject({
      code: "DEADLINE_EXCEEDED",
    });
    const cancelled = { code: "CANCELLED" };
    const stop = new AbortController();
    const call = client.get(never, { ...options, signal: stop.signal });
    setImmediate(() => stop.abort());
    await expect(call).rejects.toMatchObject(cancelled);
    const late = client.get(never, { ...options, signal: stop.signal });
    await expect(late).rejects.toMatchObject(cancelled);
  });

  it("fails in the same way if its request cannot be encoded", async () => {
    const call = client.get({ ...TO, partitionId: 0.5 }, options);
    await expect(call).rejects.toMatchObject({ name: "GrpcFailure", code: "INTERNAL" });
  });
});

describe("a stream", () => {
  it("is heard whole and in order", async () => {
    const keys: string[] = [];
    for await (const { key } of client.listValues({ ...TO, limit: 500 }, options)) keys.push(key);
    expect(keys).toEqual(Array.from({ length: 500 }, (_, at) => String(at + 1)));
  });

  it("is held up by who reads slowly, and cancelled by who leaves", async () => {
    const limit = 10_000;
    for await (const { key } of client.listValues({ ...TO, limit }, options)) {
      expect(key).toBe("1");
      let before = -1;
      const isHeldUp = (): boolean => before === (before = listed);
      await waitUntil(isHeldUp, { what: "the server to wait", deadlineMs: 10_000 });
      expect(listed * ITEM.length).toBeLessThan(3 * 1024 * 1024);
      break;
    }
    const isCancelled = (): boolean => listing?.cancelled === true;
    await waitUntil(isCancelled, { what: "the server to hear of it", deadlineMs: 10_000 });
  });

  it("fails after what has come", async () => {
    const stop = new AbortController();
    const seen: string[] = [];
    const read = async (): Promise<void> => {
      const call = { ...options, signal: stop.signal };
      for await (const { key } of client.listValues({ ...TO, limit: 10_000 }, call)) {
        if (seen.push(key) === 1) stop.abort();
      }
    };
    await expect(read()).rejects.toMatchObject({ code: "CANCELLED" });
    expect(seen[0]).toBe("1");
  });
});

describe("a server that is away", () => {
  const codeOf = (): Promise<string> =>
    client.get({ ...TO, objectId: "none" }, options).then(
      () => "OK",
      ({ code }: { readonly code: string }) => code,
    );
  const untilCode = (code: string): Promise<boolean> =>
    waitUntil(async () => (await codeOf()) === code, { what: code, deadlineMs: 10_000 });

  it("fails calls at once, and is found again", async () => {
    expect(await codeOf()).toBe("NOT_FOUND");
    server.forceShutdown();
    await untilCode("UNAVAILABLE");
    const codes = await Promise.all(Array.from({ length: 10 }, codeOf));
    expect(codes).toEqual(Array(10).fill("UNAVAILABLE"));
    await start();
    await untilCode("NOT_FOUND");
  });

  it("is not called once the client was closed", async () => {
    client.close();
    const call = client.get(TO, options);
    await expect(call).rejects.toMatchObject({ message: "the client is closed" });
  });
});

it("leaves a server that falls silent between two calls, before the second is made", async () => {
  const sockets: Socket[] = [];
  const service = createServer((socket) => {
    sockets.push(socket);
    const upstream = connect(port, "127.0.0.1").on("error", () => socket.destroy());
    socket.on("error", () => socket.destroy()).on("close", () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  });
  await once(service.listen(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${(service.address() as AddressInfo).port}`;
  const watching = createGrpcClient(DataService, { address, silentMs: 200 });
  const get = () => watching.get({ ...TO, objectId: "none" }, options);
  try {
    await expect(get()).rejects.toMatchObject({ status: status.NOT_FOUND });
    const [first] = sockets;
    first?.unpipe().resume();
    await waitUntil(() => first?.closed === true, { what: "the move", deadlineMs: 4_000 });
    await expect(get()).rejects.toMatchObject({ status: status.NOT_FOUND });
  } finally {
    watching.close();
    service.close();
  }
});
