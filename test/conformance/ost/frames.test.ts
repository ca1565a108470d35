// Volume frames over a real socket, written past Node's stream and read into shared memory.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import type { VolumeResponse } from "#workloads/core/rawstor/ost/index.ts";
import { VolumeResponseDecoder, volumeResponseFormat } from "#workloads/core/rawstor/ost/index.ts";
import {
  beginBatch,
  endBatch,
  FrameWriter,
  onLentBytes,
} from "#workloads/platform/sockets/index.ts";

const SOON = { deadlineMs: 20_000, intervalMs: 5 };

let sender: Socket;
let receiver: Socket;
let found: VolumeResponse[];
let rejection: string | undefined;
let chunks: Set<ArrayBufferLike>;
let writer: FrameWriter<VolumeResponse>;

beforeEach(async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  sender = connect((server.address() as AddressInfo).port, "127.0.0.1");
  [[receiver]] = await Promise.all([once(server, "connection"), once(sender, "connect")]);
  server.close();
  const decoder = new VolumeResponseDecoder();
  found = [];
  rejection = undefined;
  chunks = new Set();
  onLentBytes(receiver, decoder, (chunk) => {
    chunks.add(chunk.buffer);
    const { frames, reject } = decoder.push(chunk);
    found.push(...frames);
    rejection = reject;
  });
  // The callback behaves like a pool that reuses the memory at once.
  writer = new FrameWriter(sender, volumeResponseFormat, (payload) => payload.fill(0xee));
});

afterEach(() => {
  sender.destroy();
  receiver.destroy();
});

function frameOf(cid: number, lengthBytes: number): VolumeResponse {
  const payload = Buffer.alloc(lengthBytes, `${String(cid)} `);
  return { command: "read", cid, result: lengthBytes, hash: BigInt(cid) << 40n, payload };
}

async function expectFrames(lengths: readonly number[]): Promise<void> {
  const isOver = (): boolean => found.length >= lengths.length || rejection !== undefined;
  await waitUntil(isOver, { ...SOON, what: "all frames" });
  expect(rejection).toBeUndefined();
  const wrong = lengths.findIndex((lengthBytes, cid) => {
    const want = frameOf(cid, lengthBytes);
    const { cid: foundCid, hash, payload = new Uint8Array() } = found[cid] ?? {};
    return foundCid !== cid || hash !== want.hash || Buffer.compare(payload, want.payload) !== 0;
  });
  expect(wrong).toBe(-1);
}

it("small frames bypass both streams, and all reads use the same memory", async () => {
  const writes = jest.spyOn(sender, "write");
  const lengths = [4096, 0, 512];
  for (const [cid, lengthBytes] of lengths.entries()) {
    writer.write(frameOf(cid, lengthBytes));
    await expectFrames(lengths.slice(0, cid + 1));
  }
  expect([writes.mock.calls.length, chunks.size]).toEqual([0, 1]);
});

it("large and small frames of one batch keep their order", async () => {
  const lengths = [4096, 1 << 20, 0, 32_768, 32_769, 1, 200_000, 32_768, 32_768, 4096];
  beginBatch();
  for (const [cid, lengthBytes] of lengths.entries()) writer.write(frameOf(cid, lengthBytes));
  endBatch();
  await expectFrames(lengths);
});

it("frames that the kernel has no room for are neither lost nor overtaken", async () => {
  receiver.pause();
  const lengths: number[] = [];
  const writeOne = (): void => {
    writer.write(frameOf(lengths.length, 5000));
    lengths.push(5000);
    writer.flush();
  };
  while (sender.writableLength < 4 << 20) writeOne();
  receiver.resume();
  // Whenever the receiver has made room, the stream still holds earlier frames.
  await waitUntil(
    () => {
      writeOne();
      return sender.writableLength === 0;
    },
    { ...SOON, intervalMs: 1, what: "the stream to drain" },
  );
  await expectFrames(lengths);
});

it("the receiver sees the end of the stream, and later frames are dropped", async () => {
  writer.write(frameOf(0, 4096));
  writer.flush();
  sender.end();
  writer.write(frameOf(1, 4096));
  await once(receiver, "close");
  expect(found.map(({ cid }) => cid)).toEqual([0]);
});
