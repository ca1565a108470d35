// Tests one package in two namespaces, such as staging and production. Each has its own objects,
// functions and triggers, and an address without a namespace never reaches the other one.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { GatewayClient } from "./support/gateway.ts";
import { eventually, waitCondition, type Kube } from "./support/kube.ts";
import { openWorld, type World } from "./support/world.ts";

const [STAGING, PROD] = ["e2e-staging", "e2e-prod"];
const PACKAGE = "tenants";
const CLASS = `${PACKAGE}.Cart`;
const HEARD = `${PACKAGE}.Heard`;
const READY = { type: "Ready", status: "True" };
let world: World;
let second: World;
let staging: GatewayClient;
let prod: GatewayClient;

/** A write to `name` of a Cart is counted by object `writes` of class Heard. */
const document = JSON.stringify({
  apiVersion: "oaas.io/v1alpha1",
  kind: "OPackage",
  metadata: { name: PACKAGE },
  spec: {
    classes: [
      {
        name: "Cart",
        storage: { size: "128Mi" },
        functions: [{ name: "counter" }],
        triggers: [
          {
            name: "written",
            source: { key: "name", events: ["Created", "Updated"] },
            target: { class: `${PACKAGE}.Heard`, object: "writes", function: "counter" },
          },
        ],
      },
      { name: "Heard", storage: { size: "128Mi" }, functions: [{ name: "counter" }] },
    ],
    functions: [
      {
        name: "counter",
        provision: {
          deployment: {
            image: "oaas-operator.local/fn-counter:dev",
            resources: { requests: { cpu: "10m", memory: "48Mi" } },
          },
        },
      },
    ],
    deployments: ["Cart", "Heard"].map((name) => ({
      name: name.toLowerCase(),
      class: name,
      partitions: 1,
      deletionPolicy: "Delete",
      members: [{ id: 1, environment: "default", template: "Dev" }],
    })),
  },
});

const isReady = (kube: Kube) =>
  waitCondition(kube, { kind: "opackage", name: PACKAGE }, READY, 240_000);

/** Returns the number of writes that the triggers have counted. */
async function heard(gateway: GatewayClient): Promise<string | undefined> {
  return (await gateway.entries(HEARD, "writes"))?.["count"];
}

beforeAll(async () => {
  world = await openWorld(STAGING);
  second = await openWorld(PROD);
  const { url } = world.gateway;
  [staging, prod] = [new GatewayClient(url, STAGING), new GatewayClient(url, PROD)];
  await world.kube.apply(document);
  await isReady(world.kube);
  await second.kube.apply(document);
  await isReady(second.kube);
}, 900_000);

afterAll(async () => {
  await second.dispose();
  await world.dispose();
}, 300_000);

it("both are served, and kubectl says where the second is", async () => {
  const address = `/api/namespaces/${PROD}/class/${CLASS}`;
  expect(await second.kube.run("describe", "opackage", PACKAGE)).toContain(address);
  expect(await second.kube.run("get", "opackage", "-o", "wide")).toContain(address);
  expect(await second.kube.run("get", "classruntimes", "-o", "wide")).toContain(address);
  const first = await world.kube.run("get", "classruntimes", "-o", "wide");
  expect(first).toContain(`/api/class/${CLASS}`);
});

it("each has objects, functions and triggers of its own", async () => {
  const put = (gateway: GatewayClient, name: string) => gateway.put(CLASS, "a", { name });
  expect((await put(world.gateway, "staging")).status).toBe(200);
  for (const name of ["prod 1", "prod 2", "prod"]) expect((await put(prod, name)).status).toBe(200);
  const names = await Promise.all(
    [world.gateway, staging, prod].map((gateway) => gateway.entries(CLASS, "a")),
  );
  expect(names.map((entries) => entries?.["name"])).toEqual(["staging", "staging", "prod"]);
  await eventually("the triggers of both", 60_000, async () => {
    const counts = [await heard(staging), await heard(prod)];
    if (counts.join() !== "1,3") throw new Error(`counted ${counts.join()}`);
    return true;
  });
  const count = async (gateway: GatewayClient): Promise<unknown> =>
    JSON.parse((await gateway.invokeOn(CLASS, "clicks", "counter", "{}")).text);
  expect(await count(prod)).toMatchObject({ count: 1 });
  expect(await count(staging)).toMatchObject({ count: 1 });
}, 120_000);

it("while the first is replaced by force, no write to its address reaches the second", async () => {
  let isReplaced = false;
  const statuses = new Set<number>();
  const writing = (async () => {
    for (let at = 0; !isReplaced; at += 1) {
      const answer = await world.gateway.put(CLASS, `b-${at % 8}`, { name: "staging" });
      statuses.add(answer.status);
    }
  })();
  try {
    const replace = ["-n", STAGING, "replace", "--force", "-f", "-"];
    await world.cluster.kubectl(replace, { input: document });
    await isReady(world.kube);
    await eventually("a write to the new first", 60_000, async () =>
      (await world.gateway.put(CLASS, "b", { name: "again" })).status === 200 ? true : undefined,
    );
  } finally {
    isReplaced = true;
    await writing;
  }
  expect([...statuses]).toContain(200);
  expect((await staging.entries(CLASS, "b"))?.["name"]).toBe("again");
  const { text } = await prod.request("GET", `/api/namespaces/${PROD}/class/${CLASS}/objects`);
  const { objects } = JSON.parse(text) as { objects: readonly { readonly object_id: string }[] };
  expect(objects.map((found) => found.object_id)).toEqual(["a", "clicks"]);
  expect([await heard(prod), (await prod.entries(CLASS, "a"))?.["name"]]).toEqual(["3", "prod"]);
}, 400_000);

it("after the first is deleted its address names the second, and is the first's again later", async () => {
  const answer = () => world.gateway.put(CLASS, "c", { name: "lost" });
  const isGone = (what: string) =>
    eventually(what, 60_000, async () => {
      const { status, text } = await answer();
      if (status !== 404) throw new Error(`${status} ${text}`);
      return text;
    });
  await world.kube.run("delete", "opackage", PACKAGE, "--timeout=120s");
  const full = `/api/namespaces/${PROD}/class/${CLASS}`;
  expect(await isGone("404 at the address of the first")).toContain(full);
  // Another operator becomes the leader, and the gateways fetch all routes from it again.
  await world.system.run("delete", "pods", "-l", "app.kubernetes.io/name=oaas-operator");
  await world.system.run("rollout", "status", "deployment/oaas-operator", "--timeout=120s");
  await world.system.run("rollout", "restart", "deployment/gateway");
  await world.system.run("rollout", "status", "deployment/gateway", "--timeout=120s");
  expect(await isGone("404 after the restart")).toContain(full);
  expect(await prod.entries(CLASS, "c")).toBeUndefined();
  await world.kube.apply(document);
  await isReady(world.kube);
  await eventually("a write at the address of the first", 60_000, async () =>
    (await answer()).status === 200 ? true : undefined,
  );
  expect((await staging.entries(CLASS, "c"))?.["name"]).toBe("lost");
  expect(await prod.entries(CLASS, "c")).toBeUndefined();
}, 600_000);
