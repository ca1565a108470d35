// Tests who may call a gateway's admin port, which hands out the secret of every key.
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { s3AdminPaths } from "#api/workload/s3/s3-admin.ts";
import { s3AdminTls } from "#api/workload/s3/s3.ts";
import { silentLogger } from "#workloads/platform/index.ts";
import { startAdmin } from "#workloads/s3/admin/server.ts";
import { openStore } from "#workloads/s3/store/index.ts";
import { MemoryIndex } from "#workloads/s3/testing/memory-index.ts";
import { MemorySegments } from "#workloads/s3/testing/memory-segments.ts";

import { makeAuthority, writeLeaf } from "../odgm/support/certificates.ts";
import { clearAll, scratch } from "../odgm/support/odgm-process.ts";

jest.setTimeout(60_000);

const OPERATOR = "spiffe://c/ns/rawstor-system/operator";
const HOST = "127.0.0.1";
const log = silentLogger;
const index = new MemoryIndex();
const store = openStore({ index, segments: new MemorySegments(), log, segmentPrefix: "test" });
const home = scratch();
let admin: Awaited<ReturnType<typeof startAdmin>>;

beforeAll(async () => {
  const [by, other] = [await makeAuthority("own"), await makeAuthority("other")];
  const tlsFolder = join(home, "gateway");
  await writeLeaf(tlsFolder, { uri: "spiffe://c/ns/rawstor-s3/gateway", by, address: HOST });
  await writeLeaf(join(home, "operator"), { uri: OPERATOR, by });
  await writeLeaf(join(home, "namesake"), { uri: OPERATOR, by: other });
  writeFileSync(join(tlsFolder, s3AdminTls.peer), `${OPERATOR}\n`);
  await store.admin.initialize();
  await store.admin.putKey("key", { owner: "team", grants: [] });
  const secretOf = (): string => "the secret";
  const listen = { host: HOST, port: 0 };
  admin = await startAdmin({ listen, tlsFolder, index, store, secretOf, log });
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
