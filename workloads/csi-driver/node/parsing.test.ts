// What the node's half reads: devices, the kernel's mount table, mount options.
import { describe, expect, it } from "@jest/globals";

import { contentOf } from "./file-system.ts";
import { fileSystemBytes } from "./growth.ts";
import { mountOptions } from "./mount-options.ts";
import { parseMounts } from "./mount-table.ts";

const device = (...written: readonly (readonly [at: number, bytes: Buffer])[]): Buffer => {
  const all = Buffer.alloc(128 * 1024);
  for (const [at, bytes] of written) bytes.copy(all, at);
  return all;
};

describe("a device", () => {
  const ext4 = [1024 + 56, Buffer.from([0x53, 0xef])] as const;
  const xfs = [0, Buffer.from("XFSB")] as const;
  it.each([
    { name: "zeros", given: device(), want: "blank" },
    { name: "ext4", given: device(ext4), want: "ext4" },
    { name: "XFS", given: device(xfs), want: "xfs" },
    { name: "XFS that is being made", given: device(xfs, [126, Buffer.from([1])]), want: "blank" },
    { name: "ext4 that is being made", given: device([8192, Buffer.from("x")]), want: "blank" },
    { name: "btrfs", given: device([65_600, Buffer.from("_BHRfS_M")]), want: "unknown" },
    { name: "a raw database", given: device([100, Buffer.from("x")]), want: "unknown" },
    {
      name: "a partition table",
      given: device([510, Buffer.from("U\xaa", "latin1")]),
      want: "unknown",
    },
  ])("with $name is $want", ({ given, want }) => {
    expect(contentOf(given)).toBe(want);
  });
});

it("a file system tells its size", () => {
  const ext4 = Buffer.alloc(1024);
  ext4.writeUInt32LE(5, 4);
  ext4.writeUInt32LE(2, 24); // blocks of 4 KiB
  expect(fileSystemBytes(device([1024, ext4]), "ext4")).toBe(5 * 4096);
  ext4.writeUInt32LE(0x80, 0x60);
  ext4.writeUInt32LE(1, 0x150);
  expect(fileSystemBytes(device([1024, ext4]), "ext4")).toBe((2 ** 32 + 5) * 4096);
  const xfs = Buffer.alloc(16);
  xfs.writeUInt32BE(4096, 4);
  xfs.writeBigUInt64BE(7n, 8);
  expect(fileSystemBytes(device([0, xfs]), "xfs")).toBe(7 * 4096);
});

it("a mount is found by its path, blanks included", () => {
  const text = [
    "36 35 98:0 / /mnt rw,noatime shared:1 - ext4 /dev/loop3 rw,errors=continue",
    "37 35 98:0 /a /mnt\\040two ro master:1 - xfs /dev/loop4 rw",
    "",
  ].join("\n");
  expect(parseMounts(text)).toEqual([
    { path: "/mnt", type: "ext4", source: "/dev/loop3", root: "/", isReadOnly: false },
    { path: "/mnt two", type: "xfs", source: "/dev/loop4", root: "/a", isReadOnly: true },
  ]);
});

it("mount options are flags of the call or words of the file system", () => {
  expect(mountOptions(["noatime,discard", "ro", "nobarrier"])).toEqual({
    flags: 1024,
    readOnly: true,
    data: "discard,nobarrier",
  });
  expect(mountOptions([])).toEqual({ flags: 0, readOnly: false });
});
