// Tests the limits that all requests share, and bodies with ambiguous framing, over loopback.
import { once } from "node:events";
import { createServer, request, type ClientRequest, type Server } from "node:http";
import { connect, type AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

import { afterEach, describe, expect, it, jest } from "@jest/globals";

import { presign } from "#workloads/core/s3/protocol/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { signingHashes } from "#workloads/platform/hash/signing.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { openStore, STORE_TUNING } from "../store/index.ts";
import { MemoryIndex } from "../testing/memory-index.ts";
import { MemorySegments } from "../testing/memory-segments.ts";
import { Budget } from "./budget.ts";
import type { S3Limits } from "./handler.ts";
import { attachS3Handler, createS3Handler } from "./index.ts";

jest.setTimeout(60_000);

const MIB = 2 ** 20;
let index: MemoryIndex;
let store: ReturnType<typeof openStore>;
let server: Server;
let port: number;

/** A gateway with the keys `a` and `b`, in which no time passes. */
async function start(limits: Partial<S3Limits>): Promise<void> {
  index = new MemoryIndex();
  const segmentSizes = { ...STORE_TUNING.segmentSizes, minBytes: 8 * MIB, shortBytes: 8 * MIB };
  const parts = { index, segments: new MemorySegments(), log: silentLogger };
  store = openStore({ ...parts, segmentPrefix: "test", tuning: { segmentSizes } });
  const { admin, objects } = store;
  await admin.initialize();
  const rule = { allowedOrigins: ["*"], allowedMethods: ["PUT"] };
  const cors = [{ ...rule, allowedHeaders: [], exposeHeaders: [] }];
  await admin.putBucket("own", { owner: "team", cors });
  const bucketId = (await admin.getBucket("own"))?.id ?? "";
  const grants = [{ bucket: "own", bucketId, access: "ReadWrite" } as const];
  for (const id of ["a", "b"]) await admin.putKey(id, { owner: "team", grants });
  const clock = { ...systemClock, monotonicMs: () => 0 };
  const secretOf = (id: string): string => `secret of ${id}`;
  server = createServer();
  const options = { store: objects, secretOf, log: silentLogger, clock, limits };
  attachS3Handler(server, await createS3Handler(options));
  await once(server.listen(0, "127.0.0.1"), "listening");
  ({ port } = server.address() as AddressInfo);
}

interface Asked {
  readonly as?: string;
  readonly secret?: string;
  readonly query?: Record<string, string>;
  readonly headers?: Record<string, string>;
  readonly body?: string | Uint8Array<ArrayBuffer>;
}

function urlOf(method: string, path: string, asked: Asked = {}): string {
  const { as = "a", secret = `secret of ${as}`, query = {}, headers = {} } = asked;
  const key = { region: "rawstor", accessKeyId: as, secretAccessKey: secret };
  const place = { method, origin: `http://127.0.0.1:${port}`, path, query, headers };
  return presign({ ...place, ...key, nowMs: Date.now(), expiresSeconds: 600 }, signingHashes);
}

async function codeOf(response: Response): Promise<string> {
  return /<Code>(\w+)</.exec(await response.text())?.[1] ?? String(response.status);
}

async function ask(method: string, path: string, asked: Asked = {}): Promise<string> {
  const { headers = {}, body = null } = asked;
  return await codeOf(await fetch(urlOf(method, path, asked), { method, headers, body }));
}

/** An upload of the key `a` that the gateway has admitted, and whose body never comes. */
async function stalled(bytes: number): Promise<ClientRequest> {
  const headers = { expect: "100-continue", "content-length": bytes };
  const put = request(urlOf("PUT", "/own/stalled"), { method: "PUT", headers });
  // A reset is the expected end of this request.
  put.on("error", () => put.destroy());
  await once(put, "continue");
  return put;
}

describe("a gateway", () => {
  afterEach(async () => {
    server.closeAllConnections();
    await once(server.close(), "close");
    await store.close();
  });

  it("serves signed requests beside stalled forms, and drops the oldest form", async () => {
    await start({ requestsMax: 2 });
    const headers = { expect: "100-continue", "content-type": "multipart/form-data; boundary=b" };
    const dropped: Promise<number>[] = [];
    for (const number of [1, 2, 3]) {
      const form = request(`http://127.0.0.1:${port}/own`, { method: "POST", headers });
      dropped.push(once(form, "error").then(() => number));
      await once(form, "continue");
    }
    expect(await Promise.race(dropped)).toBe(1);
    expect(await ask("PUT", "/own/key", { body: "text" })).toBe("200");
  });

  it("refuses every large request of a key that holds its share of the memory", async () => {
    await start({ memoryBytes: 4 * MIB, memoryWaitMs: 1 });
    const body = new Uint8Array(MIB / 2);
    expect(await ask("PUT", "/own/large", { body })).toBe("200");
    const begun = await fetch(urlOf("POST", "/own/parts", { query: { uploads: "" } }), {
      method: "POST",
    });
    const uploadId = /<UploadId>(\w+)/.exec(await begun.text())?.[1] ?? "";
    const query = { uploadId, partNumber: "1" };
    const headers = { "x-amz-copy-source": "own/large" };
    await stalled(3 * MIB);
    const large: [string, string, Asked][] = [
      ["PUT", "/own/other", { body }],
      ["PUT", "/own/other", { headers }],
      ["PUT", "/own/parts", { query, body }],
      ["PUT", "/own/parts", { query, headers }],
      ["POST", "/own/parts", { query: { uploadId }, body }],
      ["POST", "/own", { query: { delete: "" }, body }],
      ["GET", "/own/large", {}],
    ];
    for (const each of large) expect(await ask(...each)).toBe("SlowDown");
    expect(await ask("PUT", "/own/small", { body: "text" })).toBe("200");
    expect(await ask("GET", "/own/large", { as: "b" })).toBe("200");
  });

  it("lets a request wait for the memory that a broken one returns", async () => {
    await start({ memoryBytes: 4 * MIB, memoryWaitMs: 50_000 });
    const put = await stalled(3 * MIB);
    const waiting = ask("PUT", "/own/large", { body: new Uint8Array(MIB) });
    await once(server, "request");
    put.destroy();
    expect(await waiting).toBe("200");
  });

  it("keeps a quarter of its requests for other keys", async () => {
    await start({ requestsMax: 4 });
    await Promise.all([stalled(1), stalled(1), stalled(1)]);
    expect(await ask("GET", "/own")).toBe("SlowDown");
    expect(await ask("GET", "/own", { as: "b" })).toBe("200");
  });

  it("reads the index at a rate for requests without a valid signature", async () => {
    await start({ unsignedLookupsPerSecond: 2 });
    const headers = { origin: "http://page", "access-control-request-method": "PUT" };
    const preflight = async (bucket: string): Promise<string> =>
      codeOf(await fetch(`http://127.0.0.1:${port}/${bucket}/k`, { method: "OPTIONS", headers }));
    expect(await ask("GET", "/own")).toBe("200");
    const get = jest.spyOn(index, "get");
    expect(await ask("GET", "/own", { as: "made-up-1", secret: "x" })).toBe("InvalidAccessKeyId");
    expect(await preflight("made-up-2")).toBe("AccessDenied");
    expect(await ask("GET", "/own", { as: "made-up-3", secret: "x" })).toBe(
      "SignatureDoesNotMatch",
    );
    expect(await preflight("made-up-4")).toBe("SlowDown");
    expect(get.mock.calls.flat().filter((key) => key.includes("made-up"))).toHaveLength(2);
    expect(await preflight("own")).toBe("200");
    expect(await ask("GET", "/own", { as: "b", headers })).toBe("200");
    expect(await ask("GET", "/own", { as: "revoked" })).toBe("InvalidAccessKeyId");
  });

  it("keeps an object if a PUT has no length, or aws-chunked framing that it denies", async () => {
    await start({});
    expect(await ask("PUT", "/own/kept", { body: "old" })).toBe("200");
    const { pathname, search, host } = new URL(urlOf("PUT", "/own/kept"));
    const socket = connect(port, "127.0.0.1");
    socket.write(`PUT ${pathname}${search} HTTP/1.1\r\nhost: ${host}\r\nconnection: close\r\n\r\n`);
    expect(await text(socket)).toContain("<Code>MissingContentLength<");
    const headers = { "content-encoding": "aws-chunked", "x-amz-decoded-content-length": "3" };
    const body = "3\r\nnew\r\n0\r\n\r\n";
    expect(await ask("PUT", "/own/kept", { headers, body })).toBe("InvalidRequest");
    expect(await (await fetch(urlOf("GET", "/own/kept"))).text()).toBe("old");
  });

  it.each([
    [`<Key>${">".repeat(1025)}</Key>`],
    [`<Key>k</Key><VersionId>${">".repeat(1025)}</VersionId>`],
  ])("does not echo an overlong name of DeleteObjects in case %#", async (names) => {
    await start({});
    const body = `<Delete><Object>${names}</Object></Delete>`;
    expect(await ask("POST", "/own", { query: { delete: "" }, body })).toBe("KeyTooLongError");
  });
});

it("a budget grants waiters in order, and forgets one that has given up", async () => {
  const budget = new Budget(4);
  const release = budget.takeNow("a", 3);
  expect(await budget.take("b", 2, 1)).toBeUndefined();
  const [first, second] = [budget.take("c", 3, 50_000), budget.take("d", 3, 50_000)];
  release?.();
  const releaseFirst = await first;
  expect(budget.takeNow("e", 2)).toBeUndefined();
  releaseFirst?.();
  expect(await second).toBeDefined();
  expect(budget.takeNow("e", 1)).toBeDefined();
});
