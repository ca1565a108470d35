// Tests how our gRPC server shuts down with different kinds of clients connected.
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";

import { create } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { Health, HealthCheckResponseSchema } from "#api/gen/grpc-health_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import {
  createAuthority,
  defaultAuthorityPolicy,
  issueLeaf,
} from "#controllers/runtime/certificates/authority.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient } from "#workloads/platform/grpc/index.ts";
import type { GrpcServer, TlsFolder } from "#workloads/platform/index.ts";
import {
  addExchange,
  addService,
  openTlsFolder,
  silentLogger,
  startGrpcServer,
  StreamClient,
} from "#workloads/platform/index.ts";

import { makeFolder } from "../gateway/support/process.ts";

const MEMBER = "spiffe://uid/ns/demo/odgm/thing";
const GRACE_MS = 300;

let files: Awaited<ReturnType<typeof makeFolder>>;
let folder: TlsFolder;

beforeAll(async () => {
  files = await makeFolder();
  const authority = await createAuthority(defaultAuthorityPolicy, Date.now());
  const leaf = await issueLeaf(authority, MEMBER, defaultAuthorityPolicy, Date.now());
  await writeFile(join(files.path, "ca.crt"), authority.certificatePem);
  await writeFile(join(files.path, "tls.crt"), leaf.certificatePem);
  await writeFile(join(files.path, "tls.key"), leaf.privateKeyPem);
  folder = await openTlsFolder(files.path, { log: silentLogger });
});

afterAll(async () => {
  folder.close();
  await files.remove();
});

/** Calls that are never answered. */
let stuck = 0;

/** Starts a server that implements only GET. */
function start(): Promise<GrpcServer> {
  const listen = { host: "127.0.0.1", port: 0 };
  return startGrpcServer({ listen, tls: { folder, admit: [MEMBER] } }, (services) =>
    addExchange(services, "Link", (call, respond) => {
      if (call.method === Method.GET) respond.ok([call.request]);
      else stuck += 1;
      return undefined;
    }),
  );
}

function linkTo({ port }: GrpcServer): StreamClient {
  const target = { address: `127.0.0.1:${port}`, tls: { folder, serverIdentity: MEMBER } };
  return new StreamClient({ target, service: "Link", log: silentLogger });
}

const call = { request: Buffer.from("x"), timeoutMs: 20_000 };

async function closedWithin(server: GrpcServer, graceMs: number): Promise<number> {
  const startedMs = performance.now();
  await server.close(graceMs);
  return performance.now() - startedMs;
}

it("does not wait for links that are idle", async () => {
  const server = await start();
  const link = linkTo(server);
  await link.request({ ...call, method: Method.GET });
  expect(await closedWithin(server, 10_000)).toBeLessThan(5_000);
  link.close();
});

it("cuts calls that do not end", async () => {
  const server = await start();
  const link = linkTo(server);
  const lost = expect(link.request({ ...call, method: Method.SET })).rejects.toMatchObject({
    code: "LINK_LOST",
  });
  await waitUntil(() => stuck === 1, { what: "the call", deadlineMs: 10_000 });
  expect(await closedWithin(server, GRACE_MS)).toBeLessThan(5_000);
  await lost;
  link.close();
});

it("cuts whoever has not said who it is", async () => {
  const server = await start();
  const silent = connect(server.port, "127.0.0.1");
  silent.on("error", () => undefined);
  await once(silent, "connect");
  expect(await closedWithin(server, GRACE_MS)).toBeLessThan(5_000);
  silent.destroy();
});

it("tells a caller that its answer is none", async () => {
  const listen = { host: "127.0.0.1", port: 0 };
  const server = await startGrpcServer({ listen }, (services) =>
    addService(services, Health, {
      check: () =>
        Promise.resolve(Object.assign(create(HealthCheckResponseSchema), { status: 0.5 })),
      async *watch() {
        yield await Promise.resolve(create(HealthCheckResponseSchema));
      },
    }),
  );
  const client = createGrpcClient(Health, { address: `127.0.0.1:${server.port}` });
  await expect(client.check({}, { timeoutMs: 5_000 })).rejects.toMatchObject({ code: "INTERNAL" });
  client.close();
  await server.close(0);
});
