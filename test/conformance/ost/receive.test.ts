// Large payloads that are read from the descriptor past Node's stream keep their order and bytes.
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";

import { expect, it } from "@jest/globals";

import { encodeRequest, RequestDecoder } from "#workloads/core/rawstor/ost/index.ts";
import { onBytes } from "#workloads/platform/sockets/index.ts";

const LENGTHS = [1 << 20, 1, 65_536, 3 << 20, 0, 131_073, 4_096, 1 << 20, 200_000];
const PAYLOADS = LENGTHS.map((length, at) => {
  const words = new Uint32Array(Math.ceil(length / 4)).map((_, index) => index * 16 + at);
  return Buffer.from(words.buffer, 0, length);
});

it.each([
  { name: "flows", pauseEvery: 0 },
  { name: "is paused after every chunk", pauseEvery: 1 },
  { name: "is paused after every third chunk", pauseEvery: 3 },
])("payloads arrive whole while the socket $name", async ({ pauseEvery }) => {
  // A paused stream then holds several chunks, which a direct read must not overtake.
  const server = createServer({ highWaterMark: 1 << 18 }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [socket] = await once(server, "connection");
  const decoder = new RequestDecoder();
  const found: { cid: number; payload?: Uint8Array }[] = [];
  let [chunks, inPlace] = [0, 0];
  onBytes(socket, decoder, (chunk) => {
    if (chunk.buffer === decoder.rest?.buffer) inPlace += chunk.byteLength;
    found.push(...decoder.push(chunk).frames);
    if ((chunks += 1) % pauseEvery !== 0) return;
    socket.pause();
    setTimeout(() => socket.resume(), 1);
  });
  for (const [cid, payload] of PAYLOADS.entries()) {
    const request = { command: "write", cid, offset: 0, hash: 0n, sync: false, payload } as const;
    client.write(Buffer.concat([encodeRequest(request).head, payload]));
  }
  client.end();
  await once(socket, "close");
  server.close();
  expect(found.map(({ cid, payload }) => payload && PAYLOADS[cid]?.equals(payload))).toEqual(
    PAYLOADS.map(() => true),
  );
  if (pauseEvery === 0) expect(inPlace).toBeGreaterThan(0);
});
