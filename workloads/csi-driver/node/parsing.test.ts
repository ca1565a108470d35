// Tests the node service's parsers of devices, the kernel's mount table and mount options.
import { describe, expect, it } from "@jest/globals";

import { fileSystemOf } from "./device-content.ts";
import { xfsFeatureOptions } from "./file-system.ts";
import { fileSystemBytes } from "./growth.ts";
import { mountOptions } from "./mount-options.ts";
import { parseMounts, pathsOfDevice } from "./mount-table.ts";

const device = (...written: readonly (readonly [at: number, bytes: Buffer])[]): Buffer => {
  const all = Buffer.alloc(128 * 1024);
  for (const [at, bytes] of written) bytes.copy(all, at);
  return all;
};

describe("a device", () => {
  const ext4 = [1024 + 56, Buffer.from([0x53, 0xef])] as const;
  const xfs = [0, Buffer.from("XFSB")] as const;
  it.each([
    { name: "zeros", given: device(), want: undefined },
    { name: "ext4", given: device(ext4), want: "ext4" },
    { name: "XFS", given: device(xfs), want: "xfs" },
    { name: "half an XFS", given: device(xfs, [126, Buffer.from([1])]), want: "unfinished" },
  ])("with $name has the superblock $want", ({ given, want }) => {
    expect(fileSystemOf(given)).toBe(want);
  });
});

it.each([
  { version: "5.3.0", want: "" },
  { version: "5.13.0", want: "-m bigtime=0,inobtcount=0" },
  { version: "6.1.0", want: "-m bigtime=0,inobtcount=0 -i nrext64=0" },
  {
    version: "7.0.1",
    want: "-m bigtime=0,inobtcount=0 -i nrext64=0 -i exchange=0 -n parent=0 -m metadir=0",
  },
])("mkfs.xfs $version turns off the new features that it knows", ({ version, want }) => {
  expect(xfsFeatureOptions(`mkfs.xfs version ${version}\n`).join(" ")).toBe(want);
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
    {
      path: "/mnt",
      type: "ext4",
      source: "/dev/loop3",
      root: "/",
      isReadOnly: false,
      hasStopped: false,
    },
    {
      path: "/mnt two",
      type: "xfs",
      source: "/dev/loop4",
      root: "/a",
      isReadOnly: true,
      hasStopped: false,
    },
  ]);
});

it.each([
  ["rw", "ro,errors=remount-ro", true],
  ["rw", "rw,emergency_ro", true],
  ["rw", "rw,errors=remount-ro", false],
  ["ro", "ro", false],
  ["ro", "rw", false],
])("a %s mount of a file system with %s has stopped: %s", (options, superOptions, want) => {
  const line = `36 35 7:3 / /mnt ${options} shared:1 - ext4 /dev/loop3 ${superOptions}`;
  expect(parseMounts(line)[0]?.hasStopped).toBe(want);
});

it("mount options are flags of the call or words of the file system", () => {
  expect(mountOptions(["noatime,discard", "ro", "nobarrier"])).toEqual({
    flags: 1024,
    readOnly: true,
    data: "discard,nobarrier",
  });
  expect(mountOptions([])).toEqual({ flags: 0, readOnly: false });
});

it.each([
  { given: ["defaults", "_netdev,nofail", "x-systemd.automount"], want: { flags: 0 } },
  { given: ["ro,noexec,nosuid", "exec", "rw"], want: { flags: 2 } },
  { given: ["user", "dev"], want: { flags: 2 | 8 } },
  { given: ["constructor", "user_xattr"], want: { flags: 0, data: "constructor,user_xattr" } },
  { given: ['context="a:b:s0:c1,c2"'], want: { flags: 0, data: 'context="a:b:s0:c1,c2"' } },
])("the mount options $given mean what they mean to mount(8)", ({ given, want }) => {
  expect(mountOptions(given)).toEqual({ readOnly: false, ...want });
});

it("finds a block device in pods, whether /dev is devtmpfs or tmpfs", () => {
  const lines = [
    "1 0 7:1 / /staged rw - ext4 /dev/loop1 rw",
    "2 0 0:5 /loop1 /host rw - devtmpfs udev rw",
    "3 0 0:6 /loop1 /container rw - tmpfs tmpfs rw",
    "4 0 0:5 /loop11 /other rw - devtmpfs udev rw",
    "5 0 8:1 /loop1 /folder rw - ext4 /dev/sda1 rw",
    "6 0 0:5 /loop1 /dev/loop1 rw - devtmpfs udev rw",
  ];
  const found = pathsOfDevice(parseMounts(lines.join("\n")), "/dev/loop1");
  expect(found).toEqual(["/staged", "/host", "/container"]);
});
