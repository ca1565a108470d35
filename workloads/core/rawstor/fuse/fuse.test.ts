// Tests with requests that are built byte by byte in the kernel's layout
// (include/uapi/linux/fuse.h).
import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import {
  decodeRequest,
  encodeHead,
  encodeResend,
  encodeWritten,
  featuresOf,
  fuseErrno,
  replyAtOnce,
} from "./index.ts";

const file = { sizeBytes: 1 << 20 };

/** A request with this body after its head. */
function request(opcode: number, body: Buffer, unique = 7n): Buffer {
  const head = Buffer.alloc(40);
  head.writeUInt32LE(40 + body.length, 0);
  head.writeUInt32LE(opcode, 4);
  head.writeBigUInt64LE(unique, 8);
  head.writeBigUInt64LE(1n, 16);
  return Buffer.concat([head, body]);
}

/** The body of READ and WRITE. */
function range(offset: bigint, length: number): Buffer {
  const body = Buffer.alloc(40);
  body.writeBigUInt64LE(offset, 8);
  body.writeUInt32LE(length, 16);
  return body;
}

function fallocate(mode: number): Buffer {
  const body = Buffer.alloc(32);
  body.writeBigUInt64LE(4096n, 8);
  body.writeBigUInt64LE(8192n, 16);
  body.writeUInt32LE(mode, 24);
  return body;
}

const RESEND = 1n << 39n;

function init(major: number, minor: number, flags: bigint): Buffer {
  const body = Buffer.alloc(64);
  body.writeUInt32LE(major, 0);
  body.writeUInt32LE(minor, 4);
  body.writeUInt32LE(Number(flags & 0xffff_ffffn), 12);
  body.writeUInt32LE(Number(flags >> 32n), 16);
  return request(26, body);
}

describe("requests", () => {
  const payload = Buffer.from("ping");
  const range_ = { offset: 4096, lengthBytes: 8192 };
  it.each([
    { name: "READ", bytes: request(15, range(1n << 40n, 4096)), want: { kind: "read" } },
    { name: "FSYNC", bytes: request(20, Buffer.alloc(16)), want: { kind: "sync" } },
    { name: "FLUSH", bytes: request(25, Buffer.alloc(24)), want: { kind: "sync" } },
    { name: "a discard", bytes: request(43, fallocate(3)), want: { kind: "zero", ...range_ } },
    { name: "zeros", bytes: request(43, fallocate(0x11)), want: { kind: "zero", ...range_ } },
    { name: "INTERRUPT", bytes: request(36, Buffer.alloc(8)), want: { kind: "silent" } },
    { name: "SETATTR", bytes: request(4, Buffer.alloc(88)), want: { kind: "refused", errno: 1 } },
    { name: "an unknown one", bytes: request(99, Buffer.alloc(0)), want: { errno: 38 } },
    { name: "other FALLOCATE", bytes: request(43, fallocate(0)), want: { errno: 95 } },
    { name: "a READ cut short", bytes: request(15, Buffer.alloc(8)), want: { errno: 22 } },
    {
      name: "a WRITE without all of its data",
      bytes: request(16, Buffer.concat([range(0n, 5), payload])),
      want: { kind: "refused", errno: 22 },
    },
  ])("$name", ({ bytes, want }) => {
    expect(decodeRequest(bytes)).toMatchObject({ unique: 7n, ...want });
  });

  it("carry the data of a WRITE as a view", () => {
    const bytes = request(16, Buffer.concat([range(512n, 4), payload]));
    const decoded = decodeRequest(bytes);
    expect(decoded).toMatchObject({ kind: "write", offset: 512 });
    if (decoded?.kind !== "write") throw new Error("no write");
    expect(Buffer.from(decoded.data).toString()).toBe("ping");
    expect(decoded.data.buffer).toBe(bytes.buffer);
  });

  it("never throw on garbage, and are none if their length is not that of the read", async () => {
    expect(decodeRequest(request(15, range(0n, 1)).subarray(0, 70))).toBeUndefined();
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), fc.nat(60), (bytes, opcode) => {
        decodeRequest(bytes);
        decodeRequest(request(opcode, Buffer.from(bytes)));
      }),
    );
  });
});

describe("replies", () => {
  /** Length, errno and body of a reply to `bytes`. */
  function reply(bytes: Buffer): Buffer {
    const decoded = decodeRequest(bytes);
    const answer = decoded && replyAtOnce(decoded, file);
    if (answer === undefined) throw new Error("no reply");
    expect(answer.byteLength).toBe(Buffer.from(answer).readUInt32LE(0));
    return Buffer.from(answer);
  }

  it("settle INIT on what both sides can", () => {
    const answer = reply(init(7, 45, RESEND | 1n | (1n << 20n)));
    expect([answer.readUInt32LE(16), answer.readUInt32LE(20)]).toEqual([7, 41]);
    expect(answer.readUInt32LE(16 + 12)).toBe(1);
    expect(answer.readUInt32LE(16 + 32)).toBe(1 << 7);
    expect(featuresOf({ flags: RESEND })).toEqual({ canResend: true });
    expect(featuresOf({ flags: 1n })).toEqual({ canResend: false });
  });

  it.each([
    [6, 45],
    [7, 12],
  ])("refuse protocol %d.%d", (major, minor) => {
    expect(reply(init(major, minor, 0n)).readInt32LE(4)).toBe(-fuseErrno.EPROTO);
  });

  it("give the size of the file, which the kernel asks for again", () => {
    const answer = reply(request(3, Buffer.alloc(16)));
    expect(answer.readBigUInt64LE(16)).toBe(0n);
    expect(answer.readBigUInt64LE(16 + 24)).toBe(1n << 20n);
    expect(answer.readUInt32LE(16 + 76) & 0o170000).toBe(0o100000);
  });

  it("name the request bit for bit, also one that was sent again", () => {
    const unique = (1n << 63n) | 5n;
    expect(Buffer.from(encodeHead(unique, 5, 0)).toString("hex")).toBe(
      "10000000fbffffff0500000000000080",
    );
    expect(Buffer.from(encodeWritten(1n, 4096)).readUInt32LE(16)).toBe(4096);
    expect(Buffer.from(encodeResend()).toString("hex")).toBe("10000000070000000000000000000000");
  });

  it("are left to the device for reads, writes, syncs and zeros", () => {
    for (const bytes of [request(15, range(0n, 1)), request(20, Buffer.alloc(16))]) {
      const decoded = decodeRequest(bytes);
      expect(decoded && replyAtOnce(decoded, file)).toBeUndefined();
    }
  });
});
