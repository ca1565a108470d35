// Programs that are ready built, from sources of this test: a folder in PATH, a release served on
// loopback, a micromamba that writes files. A program that one source lacks comes from the next
// one.
import { createHash } from "node:crypto";
import { chmodSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { pack } from "tar-stream";

import { download } from "#controllers/runtime/testing/api-server/download.ts";
import { fetchReadyBuilt } from "#hack/cluster/build/ready-built.ts";
import { findProgram } from "#controllers/runtime/testing/api-server/programs.ts";
import type { ReleaseFile } from "#controllers/runtime/testing/api-server/releases.ts";
import { RECIPES, type Recipe } from "#hack/cluster/build/sources.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

const [KUBE, ETCD] = RECIPES as readonly [Recipe, Recipe];

let folder: string;
let lines: string[];
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "ready-built-"));
  lines = [];
});
afterEach(async () => await rm(folder, { recursive: true }));

const say = (line: string) => lines.push(line);
const target = () => {
  const path = join(folder, "target");
  mkdirSync(path);
  return path;
};

/** Creates a program that prints the same text for any arguments. */
function program(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, `#!/bin/sh\necho '${text}'\n`);
  chmodSync(path, 0o755);
  return path;
}

const noDownload = () => Promise.reject(new Error("no such host"));

test("programs in PATH serve if their version does", async () => {
  const etcd = program("etcd", "etcd Version: 3.6.1");
  const into = target();
  const ports = { runner: hostRunner, find: () => etcd, download: noDownload };
  expect(await fetchReadyBuilt(ETCD, into, ports, say)).toBe("PATH");
  expect(readFileSync(join(into, "etcd"))).toEqual(readFileSync(etcd));
});

test("an older program in PATH is passed over and named", async () => {
  const etcd = program("etcd", "etcd Version: 3.4.23");
  const find = (name: string) => (name === "etcd" ? etcd : undefined);
  const ports = { runner: hostRunner, find, download: noDownload };
  const into = target();
  expect(await fetchReadyBuilt(ETCD, into, ports, say)).toBeUndefined();
  expect(lines[0]).toContain(`${etcd} is another version: etcd Version: 3.4.23`);
  expect(lines[1]).toContain("not from the official release: no such host");
  expect(readdirSync(into)).toEqual([]);
});

test("a release that breaks off leaves nothing, and conda-forge serves", async () => {
  const names = "kube-apiserver kube-controller-manager kube-scheduler kubelet kube-proxy kubectl";
  const micromamba = join(folder, "micromamba");
  const script = `while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin"; for name in ${names}; do echo conda > "$2/bin/$name"; done`;
  writeFileSync(micromamba, `#!/bin/sh\n${script}\n`);
  chmodSync(micromamba, 0o755);
  const half = async ({ program: name }: ReleaseFile, path: string) => {
    writeFileSync(path, "half");
    await Promise.resolve();
    if (name === "kubelet") throw new Error("socket hang up");
  };
  const find = (name: string) => (name === "micromamba" ? micromamba : undefined);
  const ports = { runner: hostRunner, find, download: half };
  const into = target();
  expect(await fetchReadyBuilt(KUBE, into, ports, say)).toBe("conda-forge");
  expect(readdirSync(into).sort()).toEqual(names.split(" ").sort());
  expect(readFileSync(join(into, "kubelet"), "utf8")).toBe("conda\n");
});

/** Serves these files on loopback. A value that is a function writes the response itself. */
async function serve(
  files: Readonly<Record<string, string | Buffer | ((response: ServerResponse) => void)>>,
  body: (base: string) => Promise<void>,
): Promise<void> {
  const server = createServer((request, response) => {
    const found = files[request.url ?? ""];
    if (found === undefined) response.writeHead(404).end();
    else if (typeof found === "function") found(response);
    else response.end(found);
  });
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  try {
    return await body(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  } finally {
    server.closeAllConnections();
    await new Promise((done) => server.close(done));
  }
}

const sum = (data: string | Buffer) => createHash("sha256").update(data).digest("hex");

test("a program comes out of its archive, after a redirect, as its sum says", async () => {
  const tar = pack();
  tar.entry({ name: "./etcd-v1/README" }, "read me");
  tar.entry({ name: "./etcd-v1/etcd" }, "program");
  tar.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of tar) chunks.push(chunk as Buffer);
  const data = gzipSync(Buffer.concat(chunks));
  const files = {
    "/SHA256SUMS": `${sum("other")}  other.tar.gz\n${sum(data)}  etcd.tar.gz\n`,
    "/etcd.tar.gz": (response: ServerResponse) => {
      response.writeHead(302, { location: "/store/1" }).end();
    },
    "/store/1": data,
  };
  await serve(files, async (base) => {
    const file = { url: `${base}/etcd.tar.gz`, checksumUrl: `${base}/SHA256SUMS` };
    const path = join(folder, "etcd");
    await download({ ...file, member: "etcd-v1/etcd", program: "etcd" }, path);
    expect(readFileSync(path, "utf8")).toBe("program");
  });
});

test("a file that differs from its published sum is refused", async () => {
  const files = { "/kubectl": "changed", "/kubectl.sha256": sum("published") };
  await serve(files, async (base) => {
    const url = `${base}/kubectl`;
    const file = { url, checksumUrl: `${url}.sha256`, program: "kubectl" };
    const refused = download(file, join(folder, "kubectl"));
    await expect(refused).rejects.toThrow(`published is ${sum("published")}`);
  });
});

test("a program of the test API server is downloaded once, also by two at a time", async () => {
  const { env } = process;
  process.env = { OAAS_CACHE_DIR: folder };
  await serve({ "/etcd": "program", "/sum": sum("program") }, async (base) => {
    const file = { url: `${base}/etcd`, checksumUrl: `${base}/sum`, program: "etcd" };
    const missing = { ...file, url: `${base}/missing` };
    await expect(findProgram(missing, "etcd-v1")).rejects.toThrow("set KUBEBUILDER_ASSETS");
    await Promise.all([findProgram(file, "etcd-v1"), findProgram(file, "etcd-v1")]);
    expect(readFileSync(await findProgram(missing, "etcd-v1"), "utf8")).toBe("program");
  }).finally(() => (process.env = env));
});

test("a server that falls silent is given up soon", async () => {
  const files = {
    "/kubectl.sha256": sum("x"),
    "/kubectl": (response: ServerResponse) => void response.write("half"),
  };
  await serve(files, async (base) => {
    const url = `${base}/kubectl`;
    const file = { url, checksumUrl: `${url}.sha256`, program: "kubectl" };
    const limits = { connectMs: 1_000, silenceMs: 300, totalMs: 60_000 };
    await expect(download(file, join(folder, "kubectl"), limits)).rejects.toThrow();
  });
});
