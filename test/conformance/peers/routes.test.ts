// A gateway, an operator's client and a backup in one cluster reach a protected Raft class whose
// leader is in another. The gateway's route is the one that the operator makes of the generation.
import { join } from "node:path";

import { create } from "@bufbuild/protobuf";
import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { CollectionFunctionSchema, CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollection, ResolvedClass } from "#api/oaas/v1alpha1/index.ts";
import type { Peer } from "#api/workload/oaas/programs/peers.ts";
import { OwnCertificate } from "#operators/oaas/grpc/identity.ts";
import { MemberClient } from "#operators/oaas/grpc/member-client.ts";
import { classRoute } from "#operators/oaas/routes.ts";
import { waitUntil } from "#test/support/wait.ts";
import { runJob } from "#workloads/odgm/backup/job/job.ts";
import { silentLogger } from "#workloads/platform/index.ts";

import { startGatewayProgram, type GatewayProgram } from "../gateway/support/process.ts";
import { writeRoutes } from "../gateway/support/routes.ts";
import { DataClient, failureOf } from "../odgm/support/data-client.ts";
import { HeldFunction } from "../odgm/support/held-function.ts";
import { COLLECTION } from "../odgm/support/members.ts";
import { clearAll, scratch } from "../odgm/support/odgm-process.ts";
import { COLLECTION_KEY } from "./cluster.ts";
import { ADMIN_CALL, Sites, soon, type Site } from "./sites.ts";

const RESOLVED: ResolvedClass = {
  consistency: "Strong",
  allow: { call: "true", read: "true", write: "true" },
  functions: [{ name: "front" }, { name: "inner", access: "Private" }],
};

jest.setTimeout(240_000);

const sites = new Sites();
let workload: HeldFunction;
let gateway: GatewayProgram;
/** The gateway's site. It is not the preferred leader, and does not lead at the start. */
let own: Site;
let far: Site;

/** Adds the rules and the functions to the generation that the sites serve. */
async function protect(current: CollectionSpec): Promise<CollectionSpec> {
  const functionsOf = () => [
    create(CollectionFunctionSchema, { name: "inner", url: workload.url, access: "Private" }),
  ];
  const wanted = create(CollectionSpecSchema, {
    ...current,
    resolvedClassJson: JSON.stringify(RESOLVED),
    functions: functionsOf(),
    sites: current.sites.map((site) => ({ ...site, functions: functionsOf() })),
  });
  const admins = await Promise.all(sites.all.map((site) => site.admin()));
  const proposal = { expectedGeneration: current.generation, wanted };
  const { generation } = await waitUntil(
    () => Promise.any(admins.map((admin) => admin.propose(proposal, ADMIN_CALL))),
    soon("the second generation"),
  );
  const spec = { ...wanted, generation };
  await Promise.all(admins.map((admin) => admin.apply({ spec }, ADMIN_CALL)));
  return spec;
}

async function startGateway(committed: CollectionSpec): Promise<GatewayProgram> {
  const routes = ["front", "inner"].map((name) => {
    return { name, url: workload.url, stateless: name === "front" };
  });
  const members = sites.all.map(({ number, cluster: { uid } }) => {
    return { id: number + 1, environment: uid, cluster: uid };
  });
  const group = { site: own.number, members };
  const collection: OdgmCollection = {
    apiVersion: "oaas.io/v1alpha1",
    kind: "OdgmCollection",
    metadata: COLLECTION_KEY,
    spec: { collection: COLLECTION, resolvedClass: RESOLVED, routes, group },
  };
  const routed = { kind: "collection", collection, committed, disabled: false } as const;
  const route = classRoute(routed, own.cluster.uid);
  const file = join(scratch(), "routes.json");
  // There is no Service in front of the members.
  await writeRoutes(file, [{ ...route, namespace: "shop", linkAddress: "" }]);
  const tlsDir = await own.cluster.secret(own.cluster.gateway);
  return await startGatewayProgram(["--routes", file, "--tls-dir", tlsDir]);
}

beforeAll(async () => {
  workload = await HeldFunction.start();
  const spec = await protect(await sites.start(3, { oneWayMs: 25 }, { shardType: "Raft" }));
  own = sites.site((await sites.leader()).number === 1 ? 2 : 1);
  far = sites.site(0);
  gateway = await startGateway(spec);
});

afterAll(async () => {
  await gateway?.stop();
  workload.close();
  await sites.close();
  await clearAll();
});

const url = (id: string): string => `${gateway.url}/api/class/${COLLECTION}/objects/${id}`;

async function write(id: string, text: string): Promise<number> {
  const response = await fetch(`${url(id)}/entries/k`, {
    method: "PUT",
    headers: { "content-type": "application/json", "x-oprc-timeout-ms": "120000" },
    body: JSON.stringify({ data: Buffer.from(text).toString("base64"), type: 0 }),
  });
  return response.status;
}

/** Reads the object's write count and its value. */
async function read(id: string): Promise<readonly (string | null)[]> {
  const response = await fetch(`${url(id)}/entries/k`);
  return [response.headers.get("etag"), await response.text()];
}

/** The operator of the gateway's cluster, with these peers, as a client of the far member. */
async function operatorWith(peers: readonly Peer[]) {
  const { ca, certificate, privateKey } = (await own.cluster.open(own.cluster.operator)).current();
  const holder = new OwnCertificate();
  const pem = { certificatePem: certificate.toString(), privateKeyPem: privateKey.toString() };
  holder.set({ ...pem, caPem: ca.toString() });
  const setPeers = (next: readonly Peer[]): void =>
    holder.setPeers({ ownCluster: own.cluster.uid, peers: next });
  setPeers(peers);
  const target = { address: far.address("admin"), identity: far.cluster.member };
  const client = new MemberClient(target, holder, () => undefined);
  const until = (kind: string) => waitUntil(() => client.view.kind === kind, soon(kind));
  return { client, setPeers, until };
}

describe("the credential of a function", () => {
  /** Calls a function, and returns the status and the credential that the function received. */
  async function invoke(fn: string, credential?: string) {
    const count = workload.begun.length + 1;
    const headers = credential === undefined ? {} : { "x-oprc-caller": credential };
    const response = fetch(`${url("o")}/invokes/${fn}`, { method: "POST", headers, body: "p" });
    await Promise.race([workload.whenBegun(count), response]);
    const begun = workload.begun[count - 1];
    begun?.answer();
    return { status: (await response).status, credential: begun?.header("x-oprc-caller") ?? "" };
  }

  async function writeAt(site: Site, credential: string): Promise<void> {
    const client = new DataClient(site.address("grpc"), COLLECTION, 0, {
      "x-oprc-caller": credential,
    });
    await client.set("by-function", { k: "v" }).finally(() => client.close());
  }

  it("crosses the link with its call, and counts at no port of another cluster", async () => {
    expect(await write("o", "there")).toBe(200);
    const { credential } = await invoke("front");
    expect((await invoke("inner")).status).toBe(403);
    // A call fails if the leader changes under it.
    const isServed = async () => (await invoke("inner", credential)).status === 200;
    await waitUntil(isServed, soon("a call of the Private function"));
    await waitUntil(() => writeAt(own, credential).then(() => true), soon("a forwarded write"));
    expect((await failureOf(writeAt(far, credential))).code).toBe("UNAUTHENTICATED");
  });
});

it("a backup and a restore reach the leader from another cluster", async () => {
  const folder = await own.cluster.secret(own.cluster.member);
  const tls = { folder, identity: own.cluster.member };
  const collections = [
    { name: "cart", collection: COLLECTION, members: [own.address("link")], tls },
  ];
  const parts = { collections, target: { kind: "folder", path: scratch() } } as const;
  const process = { version: "test", log: silentLogger, env: {} };
  expect(await write("kept", "saved")).toBe(200);
  const backup = { ...parts, kind: "backup", keep: 1 } as const;
  expect(await runJob({ ...process, job: backup })).toMatchObject({ kind: "done" });
  expect(await write("kept", "spoiled")).toBe(200);
  const restore = { ...parts, kind: "restore", restore: 1, replace: true } as const;
  expect(await runJob({ ...process, job: restore })).toMatchObject({ kind: "done" });
  expect((await read("kept"))[1]).toBe("saved");
});

it("the operator believes only the CA of the member's cluster, until that is revoked", async () => {
  const changed = (more: Partial<Peer>): readonly Peer[] =>
    own.cluster.peers.map((peer) =>
      peer.cluster === far.cluster.uid ? { ...peer, ...more } : peer,
    );
  const { client, setPeers, until } = await operatorWith(
    changed({ caBundle: own.cluster.authority.certificatePem }),
  );
  try {
    const isRefused = () => /certificate/.test(JSON.stringify(client.view));
    await waitUntil(isRefused, soon("a refused certificate"));
    setPeers(own.cluster.peers);
    await until("known");
    expect((await client.served())?.sites).toHaveLength(3);
    setPeers(changed({ isRevoked: true }));
    expect(client.view).toEqual({ kind: "unreachable", message: "cluster cluster-0 is revoked" });
    await expect(client.status()).rejects.toMatchObject({ code: "MEMBER_UNREACHABLE" });
  } finally {
    client.close();
  }
});

it("a silent cut loses and repeats no write, and the operator sees it come and go", async () => {
  const leader = await sites.leader();
  if (leader !== own) far = leader;
  const { client, until } = await operatorWith(own.cluster.peers);
  try {
    await until("known");
    expect(await write("counted", "1")).toBe(200);
    far.uplink.cut();
    const cutAtMs = performance.now();
    expect(await write("counted", "2")).toBe(200);
    const pauseMs = Math.round(performance.now() - cutAtMs);
    process.stdout.write(`gateway: a write after the leader's site was cut off ${pauseMs} ms\n`);
    await until("unreachable");
    far.uplink.heal();
    await until("known");
    expect(await write("counted", "3")).toBe(200);
    expect(await read("counted")).toEqual(['"3"', "3"]);
  } finally {
    client.close();
  }
});
