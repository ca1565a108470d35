// Writes OCI layouts to a temporary folder, and reads them back by the specification.
import { mkdtemp, readdir, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

import { afterEach, beforeEach, expect, test } from "@jest/globals";

import type { ArchivedImage } from "../archive.ts";
import type { StoredLayer } from "../base-layer.ts";
import { digestOf } from "../layer.ts";
import type { Architecture } from "./architecture.ts";
import { writeLayout, type ImageDigests } from "./oci-layout.ts";

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "oaas-layout-"));
});
afterEach(async () => {
  await rm(folder, { recursive: true });
});

const BASES = { amd64: "base of amd64", arm64: "base of arm64" };

function image(name: string, app: string): ArchivedImage {
  const json = Buffer.from(JSON.stringify({ name, app }));
  const digest = digestOf(json);
  const data = Buffer.from(app);
  return { name, config: { json, digest, tag: "" }, app: data, appDigest: digestOf(data) };
}

async function write(names: readonly string[]): Promise<readonly ImageDigests[]> {
  const bases = new Map<Architecture, StoredLayer>();
  for (const architecture of ["amd64", "arm64"] as const) {
    const data = Buffer.from(BASES[architecture]);
    const path = join(folder, architecture);
    await writeFile(path, data);
    bases.set(architecture, { digest: digestOf(data), path, sizeBytes: data.byteLength });
  }
  const images = names.map((name) => {
    // The order differs from that of the index, to check that the index has a fixed order.
    const platforms = new Map<Architecture, ArchivedImage>([
      ["arm64", image(name, `${name} for arm64`)],
      ["amd64", image(name, `${name} for amd64`)],
    ]);
    return { name, platforms };
  });
  return await writeLayout({ folder: join(folder, "oci"), bases, images });
}

async function blob(digest: string): Promise<Buffer> {
  const data = await readFile(join(folder, "oci", "blobs", "sha256", digest.slice(7)));
  expect(digestOf(data)).toBe(digest);
  return data;
}

interface Node {
  readonly manifests: readonly { digest: string; platform?: object; annotations?: object }[];
  readonly layers: readonly { digest: string; size: number }[];
}

async function json(digest: string): Promise<Node> {
  return JSON.parse((await blob(digest)).toString()) as Node;
}

test("a name leads to an index, and that to the layers of both architectures", async () => {
  const [digests] = await write(["one", "two"]);
  const top = JSON.parse(await readFile(join(folder, "oci", "index.json"), "utf8")) as Node;
  expect(top.manifests.map(({ annotations }) => annotations)).toEqual([
    { "org.opencontainers.image.ref.name": "one" },
    { "org.opencontainers.image.ref.name": "two" },
  ]);
  expect(top.manifests[0]?.digest).toBe(digests?.digest);
  const index = await json(digests?.digest ?? "");
  expect(index.manifests.map(({ platform }) => platform)).toEqual([
    { architecture: "amd64", os: "linux" },
    { architecture: "arm64", os: "linux" },
  ]);
  expect(index.manifests.map(({ digest }) => digest)).toEqual([
    digests?.platforms.amd64,
    digests?.platforms.arm64,
  ]);
  const { layers } = await json(digests?.platforms.arm64 ?? "");
  const contents = await Promise.all(layers.map(async ({ digest }) => blob(digest)));
  expect(layers.map(({ size }) => size)).toEqual(contents.map((data) => data.byteLength));
  const unpacked = contents.map((data) => gunzipSync(data).toString());
  expect(unpacked).toEqual(["base of arm64", "one for arm64"]);
});

test("equal images have equal digests, and blobs that are old and unused are removed", async () => {
  const before = await write(["one", "two"]);
  const blobs = join(folder, "oci", "blobs", "sha256");
  const many = await readdir(blobs);
  const twoDaysAgo = new Date(Date.now() - 48 * 3_600_000);
  for (const name of many) await utimes(join(blobs, name), twoDaysAgo, twoDaysAgo);
  expect(await write(["two"])).toEqual([before[1]]);
  // Seven blobs of image one are gone: its index, and each architecture's manifest, config and
  // layer.
  expect(await readdir(blobs)).toHaveLength(many.length - 7);
  expect(await write(["one", "two"])).toEqual(before);
  expect((await readdir(blobs)).sort()).toEqual(many.sort());
});
