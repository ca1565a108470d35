// A lost node loses its volumes, and its pods go only after the fence.
import { afterEach, expect, it } from "@jest/globals";

import { KINDS } from "#controllers/runtime/index.ts";

import { ClaimWorld, SHOP } from "./world.ts";

const OUT_OF_SERVICE = { key: "node.kubernetes.io/out-of-service", effect: "NoExecute" };
let world: ClaimWorld;

afterEach(async () => {
  await world.end();
});

/** The pod `app` uses the claim `data` on the node; returns the id of its map. */
async function begin(...options: ConstructorParameters<typeof ClaimWorld>): Promise<string> {
  world = new ClaimWorld(...options);
  const id = await world.claim("data");
  await world.attach(id);
  world.pod("app", ["data"]);
  return id;
}

const nodeOf = (id: string): string | undefined => world.map(id)?.spec.attachment?.node;

async function fence(id: string): Promise<void> {
  await world.change(id, { kind: "fenced", epoch: world.map(id)?.spec.revocation?.epoch ?? 0 });
}

async function loseNode(): Promise<void> {
  world.node("Unknown");
  world.evict("app");
  await world.wait(70);
}

async function expectRest(): Promise<void> {
  await world.wait(30);
  world.server.log.length = 0;
  await world.wait(120);
  // Watches are renewed every few minutes.
  expect(world.server.log.filter(({ watch }) => watch !== true)).toEqual([]);
}

it("a node that is not Ready keeps a volume until all its pods are evicted", async () => {
  const id = await begin();
  world.pod("second", ["data"]);
  await expectRest();
  await loseNode();
  expect(nodeOf(id)).toBe("n1");
  expect(world.said("data", "Ready")).toMatch(/^False NodeNotReady/);
  world.evict("second");
  await world.wait(10);
  expect(nodeOf(id)).toBeUndefined();
  expect(world.warned("AttachmentRevoked")).toEqual(["Pod", "RawstorVolume"]);
  await world.wait(60);
  expect(world.forced).toEqual([]);
  await fence(id);
  expect(world.forced).toEqual(["app", "second"]);
  expect(world.warned("ForceDeleted")).toEqual(["Pod", "RawstorVolume"]);
  await expectRest();
});

it("a node that is back within a minute keeps its volume", async () => {
  const id = await begin();
  world.node("Unknown");
  world.evict("app");
  await world.wait(55);
  world.node("True");
  await world.wait(120);
  expect(nodeOf(id)).toBe("n1");
});

it.each([
  ["deleted", () => world.server.userDelete(KINDS.Node, { namespace: "", name: "n1" })],
  ["out of service", () => world.node("Unknown", [OUT_OF_SERVICE])],
])("a node that is %s loses its volume at once", async (_, lose) => {
  const id = await begin();
  lose();
  await world.wait(2);
  expect(world.map(id)?.spec.revocation?.node).toBe("n1");
});

it("a pod goes only when all its volumes are fenced", async () => {
  const id = await begin();
  const other = await world.claim("logs");
  await world.attach(other);
  world.pod("app", ["data", "logs"]);
  await loseNode();
  await fence(id);
  await world.wait(30);
  expect(world.forced).toEqual([]);
  await fence(other);
  expect(world.forced).toEqual(["app"]);
});

it.each([
  ["a claim of another driver", {}, ["data", "foreign"]],
  ["--force-delete-pods=false", { forceDeletePods: false }, ["data"]],
])("with %s the pod stays, and an Event says so", async (_, options, claims) => {
  const id = await begin(options);
  world.pod("app", claims);
  await loseNode();
  await fence(id);
  await world.wait(30);
  expect([world.forced, world.warned("NotForceDeleted")]).toEqual([[], ["Pod"]]);
});

it("a retained volume behind a hand-written PersistentVolume is handed over too", async () => {
  const id = await begin({ watchNamespaces: [SHOP] });
  await world.deleteWithNamespace("data");
  world.bind("archive", id, { claim: "archive" });
  world.pod("app", ["archive"]);
  world.node("Unknown");
  await world.wait(120);
  expect(nodeOf(id)).toBe("n1");
  world.evict("app");
  await world.wait(10);
  await fence(id);
  expect(world.forced).toEqual(["app"]);
  expect(world.warned("AttachmentRevoked")).toEqual(["Pod", "RawstorMap"]);
});

it("pods of a namespace that is not watched are not taken for gone", async () => {
  const id = await begin({ watchNamespaces: [SHOP] });
  world.bind("elsewhere", id, { claim: "data", namespace: "hidden" });
  await loseNode();
  expect(nodeOf(id)).toBe("n1");
});

it("a watched namespace that was deleted does not hold up the others", async () => {
  const id = await begin({ watchNamespaces: ["deleted", SHOP] });
  const { intercept } = world.server;
  world.server.intercept = (request, isWatch) =>
    request.path.includes("/namespaces/deleted/")
      ? { kind: "answer", status: 403 }
      : intercept(request, isWatch);
  await loseNode();
  expect(nodeOf(id)).toBeUndefined();
});

it("a pod keeps its volume until its grace period ends", async () => {
  const id = await begin();
  world.node("Unknown");
  world.evict("app", 302);
  await world.wait(301);
  expect(nodeOf(id)).toBe("n1");
  await world.wait(2);
  expect(nodeOf(id)).toBeUndefined();
});

it("a fenced pod is not force-deleted within its grace period", async () => {
  const id = await begin();
  world.node("Unknown", [OUT_OF_SERVICE]);
  world.evict("app", 60);
  await world.wait();
  await fence(id);
  await world.wait(45);
  expect(world.forced).toEqual([]);
  await world.wait(15);
  expect(world.forced).toEqual(["app"]);
});

it("the taint out-of-service counts only once the node is not Ready", async () => {
  const id = await begin();
  world.node("True", [OUT_OF_SERVICE]);
  world.evict("app");
  await world.wait(120);
  expect(nodeOf(id)).toBe("n1");
  world.node("Unknown", [OUT_OF_SERVICE]);
  await world.wait(2);
  expect(nodeOf(id)).toBeUndefined();
});
