import { expect, test } from "@jest/globals";

import { toFilesError } from "./errors.ts";
import { networkTypeOf } from "./network.ts";

const MOUNTS = `32 2 254:0 / / rw,relatime - ext4 /dev/vda rw
70 32 0:53 / /data rw,relatime shared:9 master:3 - nfs4 10.0.0.1:/export rw,vers=4.2
71 32 0:300 / /gluster rw - fuse.glusterfs host:/volume rw
`;

test.each([
  ["a disk", 254 * 256, undefined],
  ["NFS", 53, "nfs4"],
  ["a large minor number", (300 & 0xff) | ((300 & 0xfff00) << 12), "fuse.glusterfs"],
  ["a device that is not mounted", 7, undefined],
])("%s", (_name, dev, want) => expect(networkTypeOf(MOUNTS, dev)).toBe(want));

test("a quota that is used up is a disk without room", () => {
  const cause = Object.assign(new Error("EDQUOT: disk quota exceeded, write"), { code: "EDQUOT" });
  expect(toFilesError("write", cause).code).toBe("FILES_NO_SPACE");
});
