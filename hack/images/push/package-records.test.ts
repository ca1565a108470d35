import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "@jest/globals";

import { packageEntries, recordPackage } from "./package-records.ts";

test("packages of the files come with record and licence, others do not", async () => {
  const root = await mkdtemp(join(tmpdir(), "oaas-records-"));
  try {
    await recordPackage(root, "Package: libc6\nVersion: 2.36-9\n", [
      "./lib/x/libc.so.6",
      "./lib/x/",
    ]);
    await recordPackage(root, "Package: zlib1g\nVersion: 1.2\n", ["./usr/lib/x/libz.so.1"]);
    await mkdir(join(root, "usr", "share", "doc", "libc6"), { recursive: true });
    await writeFile(join(root, "usr", "share", "doc", "libc6", "copyright"), "LGPL");
    await mkdir(join(root, "usr", "lib"));
    await writeFile(join(root, "usr", "lib", "os-release"), "ID=debian\n");
    const entries = await packageEntries(root, ["/usr/lib/x/libc.so.6", "/lib/x/libm.so.6"]);
    const data = (text: string): object => ({ kind: "file", mode: 0o644, data: Buffer.from(text) });
    expect(entries).toEqual([
      { path: "etc/os-release", ...data("ID=debian\n") },
      { path: "var/lib/dpkg/status.d/libc6", ...data("Package: libc6\nVersion: 2.36-9\n") },
      { path: "usr/share/doc/libc6/copyright", ...data("LGPL") },
    ]);
  } finally {
    await rm(root, { recursive: true });
  }
});
