// `npm run convert -- --etcd` against a real etcd with users. It has a plain port, and a TLS port
// that requires a client certificate. The converter's users may only read.
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";
import { Etcd3, Range, type IRangeRequest } from "etcd3";
import { parse } from "yaml";

import type { StoredRecord } from "#api/convert/index.ts";
import { readEtcd, readRecords } from "#hack/convert/etcd.ts";
import { readEtcdSettings, type EtcdFlags } from "#hack/convert/etcd-settings.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { loopbackCertificate } from "#test/support/loopback-certificate.ts";
import { PROGRAM_ENV } from "#test/support/program-env.ts";
import { startService, type RunningService } from "#test/support/services/index.ts";
import { deploymentRecords, packageRecord } from "#test/support/upstream-records.ts";

jest.setTimeout(180_000);

const root = join(import.meta.dirname, "..", "..", "..");
const folder = mkdtempSync(join(tmpdir(), "convert-etcd-"));
const at = (name: string) => join(folder, name);
const PASSWORD = " pass wörd";
const RECORDS = [packageRecord("p"), ...deploymentRecords("p", "Parcel")];
const TLS = { cacert: at("server.crt"), cert: at("client.crt"), key: at("client.key") };

let etcd: RunningService;
let tlsUrl: string;
let admin: Etcd3;

beforeAll(async () => {
  for (const name of ["server", "client"]) {
    const { cert, key } = await loopbackCertificate();
    writeFileSync(at(`${name}.crt`), cert);
    writeFileSync(at(`${name}.key`), key);
  }
  writeFileSync(at("password"), `${PASSWORD}\n`);
  tlsUrl = `https://127.0.0.1:${String((await freePorts(1))[0])}`;
  etcd = await startService("etcd", {
    moreArguments: (url) => [
      `--listen-client-urls=${url},${tlsUrl}`,
      `--cert-file=${at("server.crt")}`,
      `--key-file=${at("server.key")}`,
      `--trusted-ca-file=${TLS.cert}`,
      "--client-cert-auth",
      "--bcrypt-cost=4",
    ],
  });
  await enableUsers();
  admin = login("root");
  await store("/oaas/pm", RECORDS);
  await store("/oaas/pm2", [{ key: "packages/broken", text: "{" }, ...RECORDS]);
}, 600_000);

afterAll(async () => {
  admin?.close();
  await etcd?.stop();
  rmSync(folder, { recursive: true });
});

async function enableUsers(): Promise<void> {
  const client = new Etcd3({ hosts: etcd.url });
  const role = await client.role("read").create();
  await role.grant({ permission: "Read", range: Range.prefix("/oaas/") });
  // "loopback" is the common name of the client certificate.
  for (const [name, granted] of Object.entries({
    root: "root",
    reader: "read",
    loopback: "read",
  })) {
    await (await client.user(name).create(PASSWORD)).addRole(granted);
  }
  await client.auth.authEnable();
  client.close();
}

function login(username: string): Etcd3 {
  return new Etcd3({ hosts: etcd.url, auth: { username, password: PASSWORD } });
}

async function store(prefix: string, records: readonly StoredRecord[]): Promise<void> {
  await Promise.all(
    records.map(({ key, text = "" }) => admin.put(`${prefix}/${key}`).value(text).exec()),
  );
}

async function revisionNow(): Promise<string> {
  return (await admin.get("any").exec()).header.revision;
}

async function read(flags: EtcdFlags) {
  return readEtcd(
    await readEtcdSettings({ etcd: etcd.url, ...flags }, { ETCD_PASSWORD: PASSWORD }),
  );
}

function command(flags: EtcdFlags, ...more: readonly string[]) {
  const all = { etcd: tlsUrl, user: "reader", "password-file": "password", ...TLS, ...flags };
  const args = Object.entries(all).map(([name, value]) => `--${name}=${String(value)}`);
  const env = { ...PROGRAM_ENV, INIT_CWD: folder };
  const options = { cwd: root, env, encoding: "utf8", timeout: 120_000 } as const;
  return spawnSync(process.execPath, ["hack/convert/main.ts", ...args, ...more], options);
}

it("prints manifests as a user who cannot write, and leaves the revision as it was", async () => {
  const before = await revisionNow();
  const reader = login("reader");
  await expect(reader.put("/oaas/pm/x").value("x").exec()).rejects.toThrow("permission denied");
  reader.close();
  const { status, stdout, stderr } = command({});
  expect(stderr).toContain(`read 3 keys below /oaas/pm/ at revision ${before}\n`);
  expect(status).toBe(0);
  expect(parse(stdout)).toMatchObject({
    kind: "OPackage",
    metadata: { name: "p" },
    spec: { deployments: [{ class: "Parcel", environments: ["edge"], partitions: 4 }] },
  });
  expect((await read({ user: "root" })).records).toEqual(RECORDS);
  expect(await revisionNow()).toBe(before);
});

it("--raw prints the readable records of another prefix, and fails for the rest", () => {
  expect(command({ prefix: "/oaas/pm2" }, "--raw")).toMatchObject({
    status: 1,
    stdout: expect.stringContaining("class_key: Parcel"),
    stderr: expect.stringContaining("packages/broken: refused: is not JSON"),
  });
});

it("--raw prints the other records beside one that is not text", async () => {
  await store("/oaas/binary", RECORDS);
  await admin.put("/oaas/binary/packages/a").value(Buffer.of(0xc3, 0x28));
  expect(command({ prefix: "/oaas/binary" }, "--raw")).toMatchObject({
    status: 1,
    stdout: expect.stringContaining("class_key: Parcel"),
    stderr: expect.stringContaining("packages/a: refused: is not text in UTF-8"),
  });
});

it("a client certificate alone is a login", async () => {
  expect((await read({ etcd: tlsUrl, ...TLS })).records).toEqual(RECORDS);
});

it("all pages show one revision while upstream writes", async () => {
  const packages = Array.from({ length: 201 }, (_, i) => packageRecord(`p${1000 + i}`));
  const records = [...packages, ...deploymentRecords("p1000", "Van")];
  await store("/busy", records);
  const revision = await revisionNow();
  const range = jest.fn(async (request: IRangeRequest) => {
    const page = await admin.kv.range(request);
    await admin.delete().prefix("/busy/");
    return page;
  });
  expect(await readRecords({ range }, "/busy")).toEqual({ revision, records });
  expect(range).toHaveBeenCalledTimes(4);
});

it("reads a page that is larger than gRPC's default limit", async () => {
  const text = "x".repeat(2 ** 20);
  for (const name of "abcde") await store("/oaas/large", [{ key: `packages/${name}`, text }]);
  expect((await read({ user: "reader", prefix: "/oaas/large" })).records).toHaveLength(5);
});

it.each<[string, () => EtcdFlags]>([
  ["it needs a login", () => ({})],
  ["the user or the password is wrong", () => ({ user: "reader", "password-file": TLS.cert })],
  ["the user may not read these keys", () => ({ user: "reader", prefix: "/other" })],
  ["there is no key below /oaas/none/packages/", () => ({ user: "reader", prefix: "/oaas/none" })],
  ["its certificate is not trusted", () => ({ etcd: tlsUrl, ...TLS, cacert: undefined })],
  ["--cert and --key", () => ({ etcd: tlsUrl, cacert: TLS.cacert })],
  ["check http or https", () => ({ etcd: tlsUrl.replace("https", "http") })],
])("fails with %p", async (message, flagsOf) => {
  await expect(read(flagsOf())).rejects.toThrow(message);
});

it("ends by itself if the server never answers, and names a server that has stopped", async () => {
  const silent = createServer((socket) => socket.resume());
  await once(silent.listen(0, "127.0.0.1"), "listening");
  const url = `https://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const { status, stdout, stderr } = command({ etcd: url, "timeout-seconds": "1" });
  await once(silent.close(), "close");
  expect(stderr).toContain("raise --timeout-seconds");
  expect({ status, stdout }).toEqual({ status: 1, stdout: "" });
  await expect(read({ etcd: url })).rejects.toThrow("it cannot be reached");
});
