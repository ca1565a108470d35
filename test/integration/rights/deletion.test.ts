// Deletes a namespace that the operators serve with a Role there. The deletion must finish without
// manual steps, and the operators must go on serving their other namespaces.
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, expect, it, jest } from "@jest/globals";

import { freePort } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";

import { packageOf } from "./flows.ts";
import { eventually, repositoryRoot, World, type Reported, type Running } from "./world.ts";

jest.setTimeout(400_000);

const OPERATORS = ["oaas", "rawstor"] as const;
const SHAPE = { functions: ["f"], template: "Dev", deployed: true } as const;
const HELD = ["opackage/base", "odgmcollection/sample-notes", "rawstorvolume/data"];

let world: World;
const running: Running[] = [];

beforeAll(async () => {
  world = await World.open("production", "rights-ns");
  await kubectl("delete", "clusterrole,clusterrolebinding", "oaas-operator", "rawstor-operator");
  await kubectl("create", "namespace", "team");
  for (const name of OPERATORS) await kubectl("apply", "-n", "team", "-k", rightsFolder(name));
});

afterEach(stop);

afterAll(async () => await world?.close());

it("finishes while the operators run, and they serve the others, also after a restart", async () => {
  await createShop();
  await start();
  await fill("shop");
  await kubectl("delete", "namespace", "shop", "--wait=false");
  await untilShopIsGone();
  await expectServed("team", "before-restart");
  await stop();
  await start();
  await expectServed("team", "after-restart");
});

it("waits for operators that are stopped, and finishes when they start", async () => {
  // The operators start without the namespace, and serve it when it returns.
  await start();
  await createShop();
  await fill("shop");
  await stop();
  await kubectl("delete", "namespace", "shop", "--wait=false");
  await eventually("the namespace says what it waits for", async () => {
    const { status } = (await world.get<Reported>("namespace", "shop")) ?? {};
    return /operator needs these rights until \w+ \S+ is deleted/.test(JSON.stringify(status));
  });
  for (const kind of ["roles", "rolebindings"]) {
    const names = (await world.list(kind, "shop")).map(({ metadata }) => metadata.name);
    expect(names).toEqual(["oaas-operator-served", "rawstor-operator-served"]);
  }
  await start();
  await untilShopIsGone();
});

it("the operators may read no other Namespace", async () => {
  for (const name of OPERATORS) {
    expect(await world.kubectlAs(name, ["get", "namespace", "shop"])).toContain("NotFound");
    expect(await world.kubectlAs(name, ["get", "namespace", "default"])).toContain("Forbidden");
  }
});

it("an uninstall removes the rights at once, although objects with finalizers stay", async () => {
  await start();
  await fill("team");
  await stop();
  for (const name of OPERATORS) {
    await kubectl("delete", "-n", "team", "-k", rightsFolder(name), "--wait=false");
  }
  expect((await kubectl("get", "roles,rolebindings", "-n", "team", "-o", "name")).trim()).toBe("");
});

async function kubectl(...args: readonly string[]): Promise<string> {
  return (await world.cluster.kubectl(args)).stdout;
}

function rightsFolder(name: string): string {
  return join(repositoryRoot, "config", "watched-namespaces", name);
}

async function createShop(): Promise<void> {
  await kubectl("create", "namespace", "shop");
  await world.install("namespaced");
}

/** Starts both operators, and waits until they are ready. */
async function start(): Promise<void> {
  const started = OPERATORS.map(async (name) => {
    const address = `127.0.0.1:${await freePort()}`;
    const flags = ["--watch-namespaces=shop,team", `--health-listen=${address}`];
    running.push(await world.run(name, flags));
    const isReady = async (): Promise<boolean> => {
      const response = await fetch(`http://${address}/readyz`);
      const text = await response.text();
      if (!response.ok) throw new Error(text);
      return true;
    };
    await waitUntil(isReady, { what: `${name} to be ready`, deadlineMs: 60_000 });
  });
  await Promise.all(started);
}

async function stop(): Promise<void> {
  await Promise.all(running.splice(0).map((one) => one.stop()));
}

function volumeOf(name: string, namespace: string): object {
  const spec = { size: "1Gi", deletionPolicy: "Delete" };
  const metadata = { name, namespace };
  return { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume", metadata, spec };
}

/** Creates objects of both operators, and waits until they carry finalizers. */
async function fill(namespace: string): Promise<void> {
  await kubectl("apply", "-n", namespace, "-f", join(repositoryRoot, "config/samples/grid.yaml"));
  await world.apply(
    packageOf({ ...SHAPE, name: "base" }, namespace),
    packageOf({ ...SHAPE, name: "user", dependencies: ["base"] }, namespace),
    volumeOf("data", namespace),
  );
  for (const object of HELD) {
    await eventually(`${object} has a finalizer`, async () => {
      const path = "jsonpath={.metadata.finalizers}";
      return (await kubectl("get", object, "-n", namespace, "-o", path)) !== "";
    });
  }
}

async function expectServed(namespace: string, name: string): Promise<void> {
  await world.apply(packageOf({ ...SHAPE, name }, namespace), volumeOf(name, namespace));
  for (const kind of ["opackage", "rawstorvolume"]) {
    await eventually(`${kind} ${name} has a status`, async () => {
      const live = await world.get<Reported>(kind, name, namespace);
      return live?.status?.observedGeneration === 1;
    });
  }
}

/** The namespace controller retries a refused deletion after up to a minute. */
async function untilShopIsGone(): Promise<void> {
  const isGone = async (): Promise<boolean> => {
    expect((await world.get<Reported>("namespace", "shop"))?.status).toBeUndefined();
    return true;
  };
  await waitUntil(isGone, { what: "shop to be gone", deadlineMs: 150_000, intervalMs: 1_000 });
}
