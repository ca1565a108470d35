// Tests that every call is answered within its deadline while data pods are deleted and a node is
// drained. Also tests functions that are plain HTTP servers.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { GatewayClient } from "./support/gateway.ts";
import { eventually, waitCondition } from "./support/kube.ts";
import { classOf, packageYaml } from "./support/package.ts";
import { openWorld, type World } from "./support/world.ts";

const NAME = "steady";
const CLASS = classOf(NAME);
const ODGM = "app.kubernetes.io/component=odgm";
const OBJECTS = 40;
const EVERY_MS = 25;
/** The call timeout. It is long enough for a pod to come back, even on a busy machine. */
const PATIENCE_MS = 120_000;
/** A plain HTTP server, as an author in any language writes it. */
const GREET = `
require("node:http").createServer((request, response) => {
  let name = "";
  request.on("data", (chunk) => { name += chunk; });
  request.on("end", () => {
    if (name === "") response.statusCode = 400;
    const { "x-oprc-object": object, "x-oprc-opt-greeting": greeting = "Hello" } = request.headers;
    response.setHeader("content-type", "text/plain");
    response.end(name === "" ? "no name" : greeting + ", " + name + " of " + object);
  });
}).listen(8000);`;

let world: World;

beforeAll(async () => {
  world = await openWorld("e2e-calls");
  const document = JSON.parse(
    packageYaml({ name: NAME, deletionPolicy: "Delete", template: "Edge", functions: ["echo"] }),
  );
  const { spec } = document;
  spec.classes[0].functions.push({ name: "greet", function: "greet" });
  const { image } = spec.functions[0].provision.deployment;
  const command = ["/node", "-e", GREET];
  const deployment = { image, command, port: 8000, protocol: "Http" };
  spec.functions.push({ name: "greet", provision: { deployment } });
  await world.kube.apply(JSON.stringify(document));
  const ready = { type: "Ready", status: "True" };
  await waitCondition(world.kube, { kind: "opackage", name: NAME }, ready, 180_000);
}, 600_000);

afterAll(async () => {
  await world.dispose();
}, 300_000);

/**
 * Sends writes, reads and function calls at a steady pace until `during` ends; returns the
 * failures.
 */
async function failuresWhile(during: () => Promise<unknown>) {
  const gateway = new GatewayClient(world.gateway.url, undefined, PATIENCE_MS);
  const calls: Promise<string | undefined>[] = [];
  const call = async (count: number): Promise<string | undefined> => {
    const id = `item-${count % OBJECTS}`;
    const kinds = [
      () => gateway.put(CLASS, id, { count: String(count) }),
      () => gateway.request("GET", `/api/class/${CLASS}/objects/${id}`),
      () => gateway.invokeOn(CLASS, id, "echo", "hello"),
    ];
    const startedMs = performance.now();
    const answer = await kinds[count % kinds.length]?.().catch(String);
    if (typeof answer === "string") return `${id}: ${answer}`;
    const { status, text } = answer ?? { status: 0, text: "" };
    const ms = Math.round(performance.now() - startedMs);
    return status === 200 ? undefined : `${id}: ${status} after ${ms} ms: ${text}`;
  };
  for (let id = 0; id < OBJECTS; id += 1) await gateway.put(CLASS, `item-${id}`, { count: "0" });
  const timer = setInterval(() => calls.push(call(calls.length)), EVERY_MS);
  try {
    await during();
    await new Promise((resolve) => setTimeout(resolve, 1_000));
  } finally {
    clearInterval(timer);
  }
  const failures = (await Promise.all(calls)).filter((failure) => failure !== undefined);
  process.stderr.write(`calls: ${failures.length} of ${calls.length} failed\n`);
  expect(calls.length).toBeGreaterThan(100);
  return failures;
}

/** Waits until the wanted number of data pods exists, and all of them serve. */
async function dataPodsReady() {
  await eventually("the pods that hold objects", 120_000, async () => {
    const [set] = await world.kube.list("statefulsets", ODGM);
    return set?.status?.["readyReplicas"] === set?.spec?.["replicas"] ? true : undefined;
  });
}

describe("every call has its answer while", () => {
  it("pods that hold objects are deleted, one after the other", async () => {
    const failures = await failuresWhile(async () => {
      for (const { metadata } of await world.kube.list("pods", ODGM)) {
        await world.kube.run("delete", "pod", metadata.name, "--wait=true");
        await dataPodsReady();
      }
    });
    expect(failures).toEqual([]);
  }, 300_000);

  it("a node that holds none of the objects is drained", async () => {
    const holders = (await world.kube.list("pods", ODGM)).map(({ spec }) => spec?.["nodeName"]);
    const nodes = (await world.kube.list("nodes")).map(({ metadata }) => metadata.name);
    const node = nodes.find((name) => !holders.includes(name));
    if (node === undefined) throw new Error("every node holds objects");
    const drain = ["--ignore-daemonsets", "--delete-emptydir-data", "--force", "--timeout=180s"];
    try {
      const failures = await failuresWhile(() => world.kube.run("drain", node, ...drain));
      expect(failures).toEqual([]);
    } finally {
      await world.kube.run("uncordon", node);
    }
  }, 420_000);
});

describe("a function that is a plain HTTP server", () => {
  it("gets the object and the options of a call, and its answer is passed on", async () => {
    const path = `/api/class/${CLASS}/objects/anna/invokes/greet`;
    const { status, text } = await world.gateway.request("POST", path, "Anna", {
      "x-oprc-opt-greeting": "Good morning",
    });
    expect([status, text]).toEqual([200, "Good morning, Anna of anna"]);
  });

  it("refuses with a status of its own", async () => {
    const path = `/api/class/${CLASS}/objects/anna/invokes/greet`;
    const { status, text, headers } = await world.gateway.request("POST", path, "");
    expect([status, headers.get("x-oprc-status"), text]).toEqual([422, "APP_ERROR", "no name"]);
  });
});
