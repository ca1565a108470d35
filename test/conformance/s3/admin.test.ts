// Tests who may call a gateway's admin port, which hands out the secret of every key.
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { connect, createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { text } from "node:stream/consumers";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { s3AdminPaths } from "#api/workload/s3/s3-admin.ts";
import { s3AdminTls } from "#api/workload/s3/s3.ts";
import { HttpsAdminPort } from "#operators/rawstor/s3-admin.ts";
import { silentLogger } from "#workloads/platform/index.ts";
import { startAdmin } from "#workloads/s3/admin/server.ts";
import { openStore } from "#workloads/s3/store/index.ts";
import { MemoryIndex } from "#workloads/s3/testing/memory-index.ts";
import { MemorySegments } from "#workloads/s3/testing/memory-segments.ts";

import { makeAuthority, writeLeaf } from "../odgm/support/certificates.ts";
import { clearAll, scratch } from "../odgm/support/odgm-process.ts";

jest.setTimeout(60_000);

const OPERATOR = "spiffe://c/ns/rawstor-system/operator";
const GATEWAY = "spiffe://c/ns/rawstor-s3/gateway";
const HOST = "127.0.0.1";
const log = silentLogger;
const index = new MemoryIndex();
const store = openStore({ index, segments: new MemorySegments(), log, segmentPrefix: "test" });
const readiness = { problem: { cause: "Passphrase", message: "wrong" } } as const;
const home = scratch();
let admin: Awaited<ReturnType<typeof startAdmin>>;

beforeAll(async () => {
  const [by, other] = [await makeAuthority("own"), await makeAuthority("other")];
  const tlsFolder = join(home, "gateway");
  await writeLeaf(tlsFolder, { uri: GATEWAY, by, address: HOST });
  await writeLeaf(join(home, "operator"), { uri: OPERATOR, by });
  await writeLeaf(join(home, "namesake"), { uri: OPERATOR, by: other });
  writeFileSync(join(tlsFolder, s3AdminTls.peer), `${OPERATOR}\n`);
  await store.admin.initialize();
  await store.admin.putKey("key", { owner: "team", grants: [] });
  const secretOf = (): string => "the secret";
  const listen = { host: HOST, port: 0 };
  admin = await startAdmin({ listen, tlsFolder, index, store, secretOf, readiness, log });
});

afterAll(async () => {
  await admin.close();
  await store.close();
  await clearAll();
});

/** Reads a key with the certificate in this folder, or with none. */
async function readKey(as: string | undefined): Promise<string> {
  const read = (...path: string[]): Buffer => readFileSync(join(home, ...path));
  const own = as === undefined ? {} : { cert: read(as, "tls.crt"), key: read(as, "tls.key") };
  const place = { host: HOST, port: admin.port, path: `${s3AdminPaths.keys}/key`, agent: false };
  const sent = request({ ...place, ca: read("gateway", "ca.crt"), ...own }).end();
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return `${response.statusCode} ${await text(response)}`;
}

it("answers the operator", async () => {
  expect(await readKey("operator")).toMatch(/^200 .*the secret/);
});

it("refuses another identity of the same authority", async () => {
  expect(await readKey("gateway")).toBe('403 {"message":"only the operator is admitted"}');
});

it.each(["namesake", undefined])("ends the handshake with the certificate %s", async (as) => {
  const code: unknown = expect.stringMatching(/^(ECONNRESET|EPIPE|ERR_SSL_.*ALERT)/);
  await expect(readKey(as)).rejects.toMatchObject({ code });
});

function operatorAt(port: number, gatewayIdentity = GATEWAY): HttpsAdminPort {
  const read = (name: string): string => readFileSync(join(home, "operator", name), "utf8");
  return new HttpsAdminPort({
    ownLeaf: () => ({
      caPem: read("ca.crt"),
      certificatePem: read("tls.crt"),
      privateKeyPem: read("tls.key"),
    }),
    gatewayIdentity,
    originOf: () => `https://${HOST}:${port}`,
  });
}

const { signal } = new AbortController();

it("the operator asks an unready gateway at its address, and checks its identity", async () => {
  const { port } = admin;
  expect(await operatorAt(port).gateway(HOST, signal, port)).toEqual(readiness);
  await expect(operatorAt(port, OPERATOR).gateway(HOST, signal, port)).rejects.toThrow("is not");
});

it("the operator says that a setting which the gateway does not know waits for its upgrade", async () => {
  const settings = { owner: "team", cors: [], ofNextRelease: true };
  const call = { kind: "put-bucket", store: "test", name: "photos", settings } as const;
  await expect(operatorAt(admin.port).call(call, signal)).rejects.toThrow(
    /ofNextRelease.*waits until the gateways of the store are upgraded/,
  );
});

it("the operator connects again if the Service leads to a lost node", async () => {
  let connections = 0;
  const service = createServer((socket) => {
    connections += 1;
    if (connections === 1) socket.resume();
    else pipeline(socket, connect(admin.port, HOST), socket, () => socket.destroy());
  });
  await once(service.listen(0, HOST), "listening");
  const operator = operatorAt((service.address() as AddressInfo).port);
  expect(await operator.keyIds("test", signal).finally(() => service.close())).toEqual(["key"]);
});
