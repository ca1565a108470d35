import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "@jest/globals";

import { readPushedImages, writePushedImages } from "./pushed-images.ts";

test("what was written is read again, and anything else is refused by name", async () => {
  const folder = await mkdtemp(join(tmpdir(), "oaas-pushed-"));
  try {
    const path = join(folder, "digests.json");
    const digest = `sha256:${"0".repeat(64)}`;
    const prefix = "registry.example.com/oaas";
    const reference = `${prefix}/odgm@${digest}`;
    const images = [{ name: "odgm", reference, digest, platforms: { amd64: digest } }];
    const pushed = { prefix, tag: "v1", images };
    await writePushedImages(path, pushed);
    expect(await readPushedImages(path)).toEqual(pushed);
    await writeFile(path, '{"tag": "v1"}');
    await expect(readPushedImages(path)).rejects.toThrow(`${path}: no list of pushed images`);
    await writeFile(path, "{");
    await expect(readPushedImages(path)).rejects.toThrow(path);
  } finally {
    await rm(folder, { recursive: true });
  }
});
