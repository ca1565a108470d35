// Tests which callers may close a disk, with the real program and the operator's own client.
import { readFileSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";

import { afterEach, beforeAll, expect, it, jest } from "@jest/globals";

import { mdsClientIdentity } from "#api/workload/rawstor/mds.ts";
import type { OstStatus } from "#api/workload/rawstor/ost.ts";
import { ostIdentity, ostTls, rawstorOperatorIdentity } from "#api/workload/rawstor/ost.ts";
import { tellTarget, type TargetTls } from "#operators/rawstor/target-http.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { ADMIN_CONNECTIONS_MAX } from "#workloads/ost/serve/admin.ts";

import { makeAuthority, writeLeaf, type Authority } from "../odgm/support/certificates.ts";
import { Scratch, startOst, stopOst } from "./ost-process.ts";
import { RawPeer } from "./raw-peer.ts";

const [OST, OPERATOR] = [ostIdentity("u"), rawstorOperatorIdentity("u")];
const CLOSE = { kind: "close-disk", target: "a", holder: "x" } as const;
const OPEN = { kind: "open-disk", target: "a", holder: "x" } as const;
const id = "0190aaaa-bbbb-7ccc-8ddd-000000000001" as ObjectId;

const scratch = new Scratch();
let ours: Authority;

jest.setTimeout(60_000);
beforeAll(async () => void (ours = await makeAuthority("ours")));
afterEach(() => scratch.clear());

async function writeTargetFiles(folder: string, validMs = 3_600_000): Promise<string> {
  await writeLeaf(folder, { uri: OST, by: ours, validMs });
  writeFileSync(join(folder, ostTls.peer), OPERATOR);
  return folder;
}

async function clientAs(uri: string, by = ours): Promise<TargetTls> {
  const folder = scratch.folder();
  await writeLeaf(folder, { uri, by, trusted: [ours] });
  const read = (name: string): string => readFileSync(join(folder, name), "utf8");
  const leaf = {
    caPem: read("ca.crt"),
    certificatePem: read("tls.crt"),
    privateKeyPem: read("tls.key"),
  };
  return { ownLeaf: () => leaf, targetIdentity: OST };
}

async function startTarget(tlsDir: string | undefined, adminPort = 0) {
  const tls = tlsDir === undefined ? [] : ["--tls-dir", tlsDir];
  const args = [
    "--health-listen",
    "127.0.0.1:0",
    "--admin-listen",
    `127.0.0.1:${adminPort}`,
    ...tls,
  ];
  const ost = await startOst({ dataDir: scratch.folder(), args });
  const url = `http://127.0.0.1:${ost.healthPort}/status`;
  return {
    ost,
    url,
    closedFor: async () => ((await (await fetch(url)).json()) as OstStatus).closedFor,
    closeInPlainText: async () =>
      (await fetch(new URL("/closed?for=x", url), { method: "PUT" })).status,
    allocate: async () =>
      (await RawPeer.connect(ost.port)).result({ command: "allocate", id, sizeBytes: 4096 }),
  };
}

it("with certificates only the operator closes and opens the disk", async () => {
  const target = await startTarget(await writeTargetFiles(scratch.folder()));
  const operator = await clientAs(OPERATOR);
  const close = (tls: TargetTls) => tellTarget(target.url, CLOSE, tls);
  expect(await target.closeInPlainText()).toBe(403);
  for (const other of [mdsClientIdentity("u"), OST]) {
    await expect(close(await clientAs(other))).rejects.toThrow("only the operator is admitted");
  }
  const foreign = await clientAs(OPERATOR, await makeAuthority("theirs"));
  await expect(close(foreign)).rejects.toThrow("PUT https://");
  await expect(close({ ...operator, ownLeaf: () => undefined })).rejects.toThrow("no certificate");
  await expect(close({ ...operator, targetIdentity: "spiffe://u/x" })).rejects.toThrow("is not");
  expect(await target.closedFor()).toBeUndefined();
  await close(operator);
  expect(await target.closedFor()).toBe("x");
  await tellTarget(target.url, OPEN, operator);
  expect(await target.closedFor()).toBeUndefined();
  expect((await stopOst(target.ost)).code).toBe(0);
});

it("silent connections to the admin port are limited, and make room for the operator", async () => {
  const target = await startTarget(await writeTargetFiles(scratch.folder()));
  const operator = await clientAs(OPERATOR);
  const { adminPort = 0 } = (await (await fetch(target.url)).json()) as OstStatus;
  const closed: number[] = [];
  for (let n = 0; n < ADMIN_CONNECTIONS_MAX; n++) {
    void (await RawPeer.connect(adminPort)).closed.then(() => closed.push(n));
  }
  await tellTarget(target.url, CLOSE, operator);
  expect(await target.closedFor()).toBe("x");
  expect(closed).toContain(0);
});

it("the operator closes a target without certificates on its health port", async () => {
  const target = await startTarget(undefined);
  await tellTarget(target.url, CLOSE, await clientAs(OPERATOR));
  expect(await target.closedFor()).toBe("x");
});

it.each(["missing", "expired"])(
  "a %s certificate stops only /closed, until it is replaced",
  async (fault) => {
    const folder = scratch.folder();
    if (fault === "expired") await writeTargetFiles(folder, -60_000);
    const target = await startTarget(folder);
    const operator = await clientAs(OPERATOR);
    expect(await target.allocate()).toBe(0);
    expect((await fetch(new URL("/readyz", target.url))).status).toBe(200);
    expect(await target.closeInPlainText()).toBe(403);
    await expect(tellTarget(target.url, CLOSE, operator)).rejects.toThrow("PUT https://");
    await writeTargetFiles(folder);
    const isClosed = () =>
      tellTarget(target.url, CLOSE, operator).then(
        () => true,
        () => false,
      );
    await waitUntil(isClosed, { what: "the new certificate", deadlineMs: 30_000 });
    expect(await target.closedFor()).toBe("x");
  },
);

it("a target whose admin port is taken serves data, and still refuses plain text", async () => {
  const other = createServer().unref();
  await new Promise<void>((resolve) => other.listen(0, "127.0.0.1", resolve));
  const { port } = other.address() as AddressInfo;
  const target = await startTarget(await writeTargetFiles(scratch.folder()), port);
  other.close();
  expect(await target.allocate()).toBe(0);
  expect(await target.closeInPlainText()).toBe(403);
});
