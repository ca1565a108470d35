// Requests of the kernel that wait or fail, and the memory that they hold. Needs root, /dev/fuse
// and loop devices.
import { randomBytes } from "node:crypto";
import { writeFile } from "node:fs/promises";

import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import { Attachment } from "#workloads/csi-driver/device/attachment.ts";
import { abortGuarded } from "#workloads/csi-driver/device/exit-guard.ts";
import { RequestMemory } from "#workloads/csi-driver/device/request-memory.ts";
import { Readiness } from "#workloads/platform/kernel/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { payloads, RawstorError } from "#workloads/rawstor/index.ts";

import { MemoryDevice } from "./memory-device.ts";

const MIB = 1 << 20;
const SOON = { deadlineMs: 30_000, intervalMs: 10 };

let device: MemoryDevice;
let attachment: Attachment;
let failures: string[];
let release = (): void => undefined;

beforeEach(async () => {
  device = new MemoryDevice(16 * MIB);
  failures = [];
  const options = {
    readiness: new Readiness(),
    log: silentLogger,
    onFailure: (reason: string) => void failures.push(reason),
    // Nothing is shared, so the volume has only its own allowance.
    memory: new RequestMemory(0),
  };
  attachment = await Attachment.create(device, `test-${String(process.pid)}`, options);
});

afterEach(async () => {
  release();
  await attachment.detach();
});

function write(data: Uint8Array): Promise<void> {
  return writeFile(attachment.path, data, { flag: "r+", flush: true });
}

function stall(): void {
  device.gate = new Promise((resolve) => (release = resolve));
}

function writtenBytes(): number {
  const writes = device.calls.filter((call) => call.startsWith("write "));
  return writes.reduce((sum, call) => sum + Number(call.slice("write ".length)), 0);
}

it("writes wait for a stalled device within their allowance of memory", async () => {
  stall();
  const data = Buffer.alloc(16 * MIB, "rawstor");
  const writing = write(data);
  await waitUntil(() => writtenBytes() >= 2 * MIB, { ...SOON, what: "the first writes" });
  expect(writtenBytes()).toBeLessThanOrEqual(3 * MIB);
  release();
  await writing;
  expect([device.bytes.equals(data), attachment.failure]).toEqual([true, undefined]);
});

it("a payload does not change while its write runs", async () => {
  const changed: boolean[] = [];
  const writes = jest.spyOn(device, "write").mockImplementation(async (_, data) => {
    const copy = Buffer.from(data);
    await device.gate;
    changed.push(!copy.equals(data));
  });
  stall();
  const writing = write(randomBytes(8 * MIB));
  await waitUntil(() => writes.mock.calls.length >= 2, { ...SOON, what: "two running writes" });
  release();
  await writing;
  expect(new Set(changed)).toEqual(new Set([false]));
});

it.each([
  ["has failed", () => Promise.reject(new RawstorError("RAWSTOR_NO_SPACE", "full"))],
  ["is still being sent", (data: Uint8Array) => Promise.resolve(payloads.forget(data))],
])("the payload of a write that %s never changes", async (_name, answer) => {
  const seen: (readonly [payload: Uint8Array, copy: Buffer])[] = [];
  jest.spyOn(device, "write").mockImplementation((_, data) => {
    seen.push([data, Buffer.from(data)]);
    return answer(data);
  });
  for (const bytes of [4096, MIB / 4, 4 * MIB, MIB, 4096]) {
    await Promise.allSettled([write(Buffer.alloc(bytes, `${String(seen.length)} `))]);
  }
  expect(seen.length).toBeGreaterThanOrEqual(5);
  expect(seen.filter(([payload, copy]) => !copy.equals(payload)).length).toBe(0);
});

it("a failed write ends the device and gives the reason; a full disk does not", async () => {
  const writes = jest.spyOn(device, "write");
  writes.mockRejectedValueOnce(new RawstorError("RAWSTOR_NO_SPACE", "full"));
  await expect(write(Buffer.alloc(4096))).rejects.toThrow(/ENOSPC|EIO/);
  await write(Buffer.alloc(4096));
  expect(attachment.failure).toBeUndefined();
  writes.mockRejectedValueOnce(new RawstorError("RAWSTOR_FENCED", "taken"));
  await expect(write(Buffer.alloc(4096))).rejects.toThrow("EIO");
  await expect(write(Buffer.alloc(4096))).rejects.toThrow("EIO");
  expect([attachment.failure, failures]).toEqual(["write failed: taken", ["write failed: taken"]]);
});

it("a driver that must exit ends an operation that waits for a stalled device", async () => {
  stall();
  const writing = attachment.guarded(() => write(Buffer.alloc(4096)));
  await waitUntil(() => writtenBytes() > 0, { ...SOON, what: "the write" });
  abortGuarded(silentLogger);
  await expect(writing).rejects.toThrow("EIO");
  await waitUntil(() => attachment.failure, { ...SOON, what: "the failure" });
});
