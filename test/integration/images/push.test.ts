// `npm run images -- push` as a person types it, against a real registry. The image is the one that
// has everything: native packages, and programs of Debian packages. First run: two downloads of
// Node and its libraries; they stay in the caches folder.
import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "@jest/globals";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check, type CommandResult } from "#hack/cluster/run.ts";
import { readPushedImages, type PushedImages } from "#hack/images/index.ts";
import { startRegistry, type Registry } from "#test/support/registry.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const IMAGE = "csi-driver";

let registry: Registry;
let scratch: string;
let pushed: PushedImages;
beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), "oaas-push-"));
  registry = await startRegistry();
  const digests = join(scratch, "digests.json");
  const { code, stderr } = await push("--tag", "v1", "--plain-http", "--digests", digests, IMAGE);
  if (code !== 0) throw new Error(stderr);
  pushed = await readPushedImages(digests);
});
afterAll(async () => {
  await registry.stop();
  await rm(scratch, { recursive: true });
});

function push(...flags: readonly string[]): Promise<CommandResult> {
  return pushAs(registry.loggedIn, ...flags);
}

function pushAs(credentials: string, ...flags: readonly string[]): Promise<CommandResult> {
  const main = join(ROOT, "hack", "images", "main.ts");
  const words = [process.execPath, main, "push", `${registry.address}/team/oaas`, ...flags];
  return hostRunner.run(words, { cwd: ROOT, env: { REGISTRY_AUTH_FILE: credentials } });
}

async function skopeo(...words: readonly string[]): Promise<string> {
  const env = { REGISTRY_AUTH_FILE: registry.loggedIn };
  return (await check(hostRunner, ["skopeo", "--insecure-policy", ...words], { env })).stdout;
}

const reference = (tag: string): string => `docker://${registry.address}/team/oaas/${IMAGE}:${tag}`;

test("a tag is an index of both architectures, with the digests that were written", async () => {
  const [image] = pushed.images;
  expect(pushed).toMatchObject({ prefix: `${registry.address}/team/oaas`, tag: "v1" });
  const index: unknown = JSON.parse(
    await skopeo("inspect", "--raw", "--tls-verify=false", reference("v1")),
  );
  expect(index).toMatchObject({
    mediaType: "application/vnd.oci.image.index.v1+json",
    manifests: [
      { digest: image?.platforms.amd64, platform: { os: "linux", architecture: "amd64" } },
      { digest: image?.platforms.arm64, platform: { os: "linux", architecture: "arm64" } },
    ],
  });
});

// The numbers are the machine types in ELF headers.
test.each([
  ["amd64", "x64", "lib64/ld-linux-x86-64.so.2", 62],
  ["arm64", "arm64", "lib/ld-linux-aarch64.so.1", 183],
])("%s pulls its own Node and programs", async (architecture, nodeArch, linker, machine) => {
  const folder = join(scratch, architecture);
  const words = ["copy", "--src-tls-verify=false", reference("v1"), `dir:${folder}`];
  await skopeo("--override-arch", architecture, ...words);
  const manifest = JSON.parse(await readFile(join(folder, "manifest.json"), "utf8")) as {
    readonly layers: readonly { readonly digest: string }[];
  };
  for (const { digest } of manifest.layers) {
    await check(hostRunner, ["tar", "-xzf", join(folder, digest.slice(7)), "-C", folder]);
  }
  const koffi = `@koromix/koffi-linux-${nodeArch}/linux_${nodeArch}/koffi.node`;
  const programs = [linker, "node", "usr/sbin/mkfs.ext4", "usr/sbin/xfs_growfs"];
  for (const file of [...programs, `app/node_modules/${koffi}`]) {
    const header = await readFile(join(folder, file));
    expect({ file, machine: header.readUInt16LE(18) }).toEqual({ file, machine });
  }
  const packages = await readdir(join(folder, "var", "lib", "dpkg", "status.d"));
  expect(packages).toEqual(expect.arrayContaining(["e2fsprogs", "libc6", "xfsprogs"]));
});

test("another tag of the same image uploads nothing", async () => {
  const before = (await registry.requests()).length;
  expect(await push("--tag", "v2", "--plain-http", IMAGE)).toMatchObject({ code: 0 });
  const requests = (await registry.requests()).slice(before);
  expect(requests.filter((request) => request.startsWith("PUT"))).toHaveLength(3);
  expect(requests.filter((request) => request.includes("/uploads/"))).toEqual([]);
  const tags: unknown = JSON.parse(
    await skopeo("list-tags", "--tls-verify=false", reference("v1").replace(/:v1$/, "")),
  );
  expect(tags).toMatchObject({ Tags: ["v1", "v2"] });
});

test("wrong credentials and a registry without TLS give one line that says what to do", async () => {
  const refused = await pushAs(registry.wrongPassword, "--tag", "v3", "--plain-http", IMAGE);
  expect(refused.code).toBe(1);
  expect(refused.stderr).toMatch(
    new RegExp(`^images: ${registry.address} refuses .* "skopeo login ${registry.address}".*\n$`),
  );
  const encrypted = await push("--tag", "v3", IMAGE);
  expect(encrypted.code).toBe(1);
  expect(encrypted.stderr).toMatch(/^images: \S+ speaks plain HTTP; .*add --plain-http\n$/);
});
