// A router that sends faster than publications are carried out has to wait: a client's buffer is
// bounded, and nothing is lost. The router is a few lines around the codec, so that it sends at
// once.
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";

import { afterAll, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import { BatchCutter, withLength } from "#workloads/core/net/zenoh/batches.ts";
import { encodeMessage } from "#workloads/core/net/zenoh/network.ts";
import type { TransportMessage } from "#workloads/core/net/zenoh/transport.ts";
import { decodeBatch, encodeTransport } from "#workloads/core/net/zenoh/transport.ts";
import { silentLogger } from "#workloads/platform/index.ts";
import { ZenohClient } from "#workloads/platform/zenoh/index.ts";

const PUBLICATIONS = 5_000;
/** The amount that a client buffers, plus the most that one more read can add. */
const HELD_MAX = 1024 + 64;
const VALUE = new Uint8Array(1024);

const server = createServer((socket) => {
  const cutter = new BatchCutter();
  socket.on("error", () => undefined);
  socket.on("data", (bytes: Buffer) => {
    for (const message of cutter.push(bytes).flatMap((batch) => decodeBatch(batch) ?? [])) {
      if (message.kind === "init") send(socket, { ...message, role: "router", cookie: VALUE });
      if (message.kind !== "open") continue;
      send(socket, { ...message, cookie: undefined });
      for (let sequence = 0; sequence < PUBLICATIONS; sequence += 1) publish(socket, sequence);
    }
  });
});

function send(socket: Socket, message: TransportMessage): void {
  socket.write(withLength(encodeTransport(message)));
}

function publish(socket: Socket, sequence: number): void {
  const key = { scope: 0, suffix: `a/${sequence}`, isSenders: true };
  const payload = encodeMessage({ kind: "put", key, payload: VALUE });
  send(socket, { kind: "frame", isReliable: true, sequence, payload });
}

afterAll(() => {
  server.close();
});

it("a client reads on when it has room again", async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const keys: string[] = [];
  const held: (() => void)[] = [];
  const client = new ZenohClient({
    routers: [{ host: "127.0.0.1", port }],
    messageBytesMax: 1 << 20,
    log: silentLogger,
    handler: {
      query: (query) => query.end(),
      publication: ({ key }, done) => {
        keys.push(key);
        held.push(done);
      },
    },
  });
  let most = 0;
  const all = (): boolean => {
    most = Math.max(most, held.length);
    if (held.length >= 1024) for (const done of held.splice(0, 600)) done();
    return keys.length === PUBLICATIONS;
  };
  await waitUntil(all, { what: "all publications", deadlineMs: 30_000, intervalMs: 200 });
  expect(most).toBeGreaterThanOrEqual(1024);
  expect(most).toBeLessThanOrEqual(HELD_MAX);
  expect(keys).toEqual(Array.from({ length: PUBLICATIONS }, (_, at) => `a/${at}`));
  for (const done of held) done();
  await client.close(1_000);
});
