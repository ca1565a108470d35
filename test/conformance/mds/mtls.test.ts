// mds and its clients with certificates as the operator makes them; clients of older versions,
// which speak clear text, on the same port.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { mdsClientIdentity, mdsIdentity, mdsTls } from "#api/workload/rawstor/mds.ts";
import type { KeyPair } from "#controllers/runtime/certificates/authority.ts";
import {
  createAuthority,
  defaultAuthorityPolicy as policy,
  issueLeaf,
} from "#controllers/runtime/certificates/authority.ts";
import type { MapStore } from "#workloads/mds/maps.ts";
import { addMds } from "#workloads/mds/services.ts";
import { startGrpcServer, type GrpcServer } from "#workloads/platform/grpc/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { openTlsFolder, type TlsFolder } from "#workloads/platform/tls/index.ts";
import { MdsClient } from "#workloads/rawstor/volume/mds-client.ts";
import { dialMds } from "#workloads/rawstor/volume/mds-dial.ts";

const UID = "0190aaaa-bbbb-7ccc-8ddd-000000000001";
const folders: string[] = [];
const servers: GrpcServer[] = [];
let serverFolder: TlsFolder;
let clientFolder: string;
let strangerFolder: string;

async function certificates(ca: KeyPair, identity: string, peer: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "mds-tls-"));
  folders.push(folder);
  const leaf = await issueLeaf(ca, identity, policy, Date.now());
  const files = { "ca.crt": ca.certificatePem, "tls.crt": leaf.certificatePem };
  const all = { ...files, "tls.key": leaf.privateKeyPem, [mdsTls.peer]: peer };
  for (const [name, text] of Object.entries(all)) await writeFile(join(folder, name), text);
  return folder;
}

beforeAll(async () => {
  const ca = await createAuthority(policy, Date.now());
  const [server, client] = [mdsIdentity(UID), mdsClientIdentity(UID)];
  serverFolder = await openTlsFolder(await certificates(ca, server, client), { log: silentLogger });
  clientFolder = await certificates(ca, client, server);
  strangerFolder = await certificates(ca, `spiffe://${UID}/ns/shop/thing`, server);
});

afterAll(async () => {
  serverFolder.close();
  for (const server of servers) await server.close(100);
  for (const folder of folders) await rm(folder, { recursive: true });
});

async function start(allowsPlaintext: boolean): Promise<string> {
  const maps = { get: () => undefined } as unknown as MapStore;
  const tls = { folder: serverFolder, admit: [mdsClientIdentity(UID)], allowsPlaintext };
  const server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 }, tls }, (all) =>
    addMds(all, { maps, keyOf: () => new Uint8Array(0) }),
  );
  servers.push(server);
  return `127.0.0.1:${server.port}`;
}

/** Asks for a volume that does not exist. */
async function ask(address: string, tlsFolder: string | undefined): Promise<string> {
  const dial = await dialMds(address, tlsFolder);
  const ids = { volumeId: UID, holder: "h", onClose: () => dial.close() };
  const client = new MdsClient({ ...dial.target, ...ids });
  try {
    return String(await client.get());
  } catch (cause: unknown) {
    return (cause as { readonly code: string }).code;
  } finally {
    client.close();
  }
}

it("serves certificates and clear text on one port, while both are in use", async () => {
  const address = await start(true);
  expect(await ask(address, clientFolder)).toBe("undefined");
  expect(await ask(address, undefined)).toBe("undefined");
  expect(await ask(address, clientFolder)).toBe("undefined");
  expect(await ask(address, strangerFolder)).toBe("PEER_NOT_ADMITTED");
});

it("takes certificates only, if that is wanted", async () => {
  const address = await start(false);
  expect(await ask(address, clientFolder)).toBe("undefined");
  expect(await ask(address, undefined)).not.toBe("undefined");
});

it("speaks clear text where the Secret of the clients was not made", async () => {
  const empty = await mkdtemp(join(tmpdir(), "mds-tls-"));
  folders.push(empty);
  expect((await dialMds("mds:1", empty)).target).toEqual({ address: "mds:1" });
});
