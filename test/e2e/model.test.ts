// A package in the JSON of the Java platform, with every element that a user sets for one
// environment, goes through `npm run convert` and kubectl unedited, and each element has its
// effect. The documents are in support/model/testdata. The tests run in order: the last ones edit
// the package.
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import type { ClassRuntime, OdgmCollection, OPackage } from "#api/oaas/v1alpha1/index.ts";

import type { Answer } from "./support/gateway.ts";
import { condition, eventually, waitCondition } from "./support/kube.ts";
import { loadProbeImage, ROOT } from "./support/model/probe-image.ts";
import { followPage, openReader } from "./support/page.ts";
import { openWorld, type World } from "./support/world.ts";

const NAMESPACE = "e2e-model";
const FOLDER = join(import.meta.dirname, "support", "model", "testdata");
const LIBRARY = { kind: "opackage", name: "library" };
const DUNE = "Book/0/objects/dune";
const DESK = "Desk/0/objects/singleton";

let world: World;
let library: string;

async function convertAndApply(document: string): Promise<void> {
  const converting = promisify(execFile)("npm", ["run", "-s", "convert", "--", "-"], { cwd: ROOT });
  converting.child.stdin?.end(document);
  const { stdout, stderr } = await converting;
  expect(stderr).not.toContain("not supported");
  await world.kube.apply(stdout);
}

async function ready(): Promise<void> {
  await waitCondition(world.kube, LIBRARY, { type: "Ready", status: "True" }, 240_000);
}

beforeAll(async () => {
  world = await openWorld(NAMESPACE);
  await loadProbeImage(world.cluster);
  library = await readFile(join(FOLDER, "library.json"), "utf8");
  await convertAndApply(await readFile(join(FOLDER, "basics.json"), "utf8"));
  await convertAndApply(library);
  await ready();
}, 600_000);

afterAll(async () => {
  await world.dispose();
}, 300_000);

/** `path` begins with a class of the package. A body that is not text is sent as JSON. */
async function send(method: string, path: string, body?: unknown, headers = {}): Promise<Answer> {
  const text = typeof body === "string" || body === undefined ? body : JSON.stringify(body);
  const url = `/api/namespaces/${NAMESPACE}/class/library.${path}`;
  return await world.gateway.request(method, url, text, headers);
}

/** The answer of a call that must succeed. */
async function call<T = unknown>(object: string, fn: string, body?: unknown): Promise<T> {
  const { status, text } = await send("POST", `${object}/invokes/${fn}`, body);
  if (status !== 200) throw new Error(`${fn} of ${object}: ${status} ${text}`);
  return JSON.parse(text) as T;
}

/** "STATUS BODY" of a call. */
async function outcome(object: string, fn: string, body?: unknown): Promise<string> {
  const { status, text } = await send("POST", `${object}/invokes/${fn}`, body);
  return `${status} ${text}`;
}

/** "STATUS BODY" of a write of one entry. */
async function write(object: string, key: string, value: string, headers = {}): Promise<string> {
  const bytes = { "content-type": "application/octet-stream", ...headers };
  const { status, text } = await send("PUT", `${object}/entries/${key}`, value, bytes);
  return `${status} ${text}`;
}

async function childOf<T>(kind: string, cls: string): Promise<T> {
  const [child] = await world.kube.list(kind, `oaas.io/class=library.${cls}`);
  return child as T;
}

async function deploymentOf(fn: string) {
  const [deployment] = await world.kube.list("deployments", `oaas.io/function=${fn}`);
  return deployment;
}

describe("classes", () => {
  it("inherit functions of a required package and keys of a parent", async () => {
    expect(await write(DUNE, "pages", "412")).toMatch(/^400 .*title/);
    await call(DUNE, "update", { title: "Dune", pages: 412, price: 9.5, signed: true });
    const entries = await eventually("the replica that is asked", 10_000, () => call(DUNE, "get"));
    expect(entries).toEqual({ title: "Dune", pages: 412, price: 9.5, signed: true });
  });

  it.each([
    ["pages", "1.5"],
    ["price", "cheap"],
    ["signed", "7"],
  ])("check the type of the key %s", async (key, value) => {
    expect(await write(DUNE, key, value)).toMatch(/^400 .*INVALID_ENTRY/);
  });

  it("of stateType SINGLETON have one object", async () => {
    expect(await write(DESK, "sign", "open")).toMatch(/^200/);
    expect(await write("Desk/0/objects/other", "sign", "open")).toMatch(/^400 .*singleton/);
  });

  it("of stateType COLLECTION hold the names of objects", async () => {
    const shelf = "Shelf/0/objects/fiction";
    await call(shelf, "add", '"library.Book/0/dune"');
    expect(await call(shelf, "list")).toEqual({ members: ["library.Book/0/dune"] });
    expect(await write(shelf, "members%2Fnonsense", "true")).toMatch(/^400 .*INVALID_ENTRY/);
  });

  it("check a reference, which a macro follows", async () => {
    const loan = await call<string>(DUNE, "lend", { reader: "ben" });
    expect(await write(DESK, "latest", '"library.Book/0/dune"')).toMatch(/^400 .*library\.Loan/);
    expect(await write(DESK, "latest", JSON.stringify(loan))).toMatch(/^200/);
    const reminded = await call(DESK, "remind", { text: "overdue" });
    expect(reminded).toEqual({ reader: "ben", reminder: "overdue" });
  });

  it("that are disabled are not served", async () => {
    expect(await outcome("Cellar/0/objects/box", "get")).toMatch(/^503 .*CLASS_DISABLED/);
  });

  it("keep their data as provider and consistency say", async () => {
    const loans = await childOf<OdgmCollection>("odgmcollections", "Loan");
    expect(loans.spec.shardType).toBe("Raft");
    const claims = await world.kube.list("persistentvolumeclaims");
    expect(claims.map(({ metadata }) => metadata.name)).toEqual([expect.stringContaining("loan")]);
  });
});

describe("bindings", () => {
  it("replace a LOGICAL function, and answer as the default route", async () => {
    const { status, text } = await send("POST", `${DUNE}/invokes`);
    expect([status, JSON.parse(text)]).toMatchObject([200, { binding: "describe" }]);
  });

  it("refuse a call of which their condition is false", async () => {
    expect(await outcome(DUNE, "borrow")).toMatch(/^200/);
    expect(await outcome("Book/0/objects/rare", "borrow")).toMatch(/^409 .*CONDITION_FALSE/);
  });

  it("that are INTERNAL are for the package", async () => {
    expect(await outcome(DUNE, "catalog")).toMatch(/^403 .*ACCESS_DENIED/);
    expect(await call(DESK, "review")).toMatchObject({ binding: "catalog" });
  });

  it("that are PRIVATE are for the class", async () => {
    expect(await outcome(DESK, "meddle")).toMatch(/^422 .*ACCESS_DENIED/);
    expect(await call(DUNE, "mend")).toMatchObject({ binding: "repair" });
  });

  it("are retried if they or their function are immutable", async () => {
    expect(await outcome(DUNE, "flakyWrite")).toMatch(/^502 .*FUNCTION_UNAVAILABLE/);
    expect(await outcome(DUNE, "flakyRead")).toMatch(/^200/);
    expect(await outcome(DUNE, "flakyImmutable")).toMatch(/^200/);
  });
});

describe("functions", () => {
  it("run as provision.knative says", async () => {
    expect(await call(DUNE, "describe")).toMatchObject({ edition: "first", language: "en" });
    const resources = {
      limits: { cpu: "900m", memory: "256Mi" },
      requests: { cpu: "20m", memory: "64Mi" },
    };
    expect((await deploymentOf("look"))?.spec).toMatchObject({
      template: { spec: { containers: [{ imagePullPolicy: "Never", resources }] } },
    });
    // Only a function with minScale 0 reports whether it is asleep.
    const { status } = await childOf<ClassRuntime>("classruntimes", "Book");
    const sleepers = status?.functions?.filter(({ sleep }) => sleep !== undefined);
    expect(sleepers?.map(({ name }) => name)).toEqual(["look"]);
  });

  it("run as provision.docker says", async () => {
    expect(await call(DUNE, "count")).toMatchObject({ port: "9090", edition: "first" });
  });

  it("get the time of config.timeout and constraints.hardLatency", async () => {
    const timeOf = async (fn: string): Promise<number> =>
      (await call<{ readonly remainingMs: number }>(DUNE, fn)).remainingMs;
    expect(await timeOf("count")).toBeLessThan(10_000);
    expect(await timeOf("describe")).toBeLessThan(6_000);
    expect(await outcome(DUNE, "hang")).toMatch(/^504/);
  });

  it("get one call at a time with maxConcurrency 1, as one replica calls a standbyFn", async () => {
    const running = await Promise.all(Array.from({ length: 6 }, () => call(DUNE, "overlap")));
    expect(running).toEqual([1, 1, 1, 1, 1, 1]);
    const { spec } = await childOf<OdgmCollection>("odgmcollections", "Book");
    expect(spec.routes?.find(({ name }) => name === "overlap")?.standby).toBe(true);
  });

  it("make an object of their outputCls", async () => {
    const name = await call<string>(DUNE, "lend", { reader: "anna", days: 7 });
    const [cls, partition, id] = name.split("/");
    expect(cls).toBe("library.Loan");
    expect(await call(`Loan/${partition}/objects/${id}`, "get")).toEqual({
      reader: "anna",
      days: 7,
    });
  });

  it("refuse a call without a required variable", async () => {
    expect(await outcome(DUNE, "lend", { days: 7 })).toMatch(/^400 .*requires .*reader/);
  });

  it.each(["burn", "scan"])("that are DISABLED or a disabledFn have no pods: %s", async (fn) => {
    expect(await outcome(DUNE, fn)).toMatch(/^503 .*FUNCTION_DISABLED/);
    expect(await deploymentOf(fn)).toBeUndefined();
  });

  it("have their requirements as goals, under the forced template", async () => {
    const { spec, status } = await childOf<ClassRuntime>("classruntimes", "Book");
    const { requirements } = spec.functions?.find(({ name }) => name === "look") ?? {};
    expect(requirements).toEqual({ throughputRps: 10, latencyMs: 120, availability: "0.99" });
    // This latency alone would choose Edge.
    expect(status?.template).toBe("Dev");
    const { routes } = (await childOf<OdgmCollection>("odgmcollections", "Book")).spec;
    expect(routes?.find(({ name }) => name === "describe")?.latencyGoalMs).toBe(120);
  });
});

describe("a deployment", () => {
  it("has its partitions and replicas, within maxShards", async () => {
    expect(await call("Book/1/objects/emma", "describe")).toMatchObject({ partition: 1 });
    expect(await outcome("Book/2/objects/emma", "describe")).toMatch(/^404 .*NO_PARTITION/);
    expect((await childOf<OdgmCollection>("odgmcollections", "Book")).status?.copies).toBe("2/2");
    const { status } = (await world.kube.get("opackage", "library")) as unknown as OPackage;
    expect(status?.deployments?.[0]).toMatchObject({
      environments: ["default"],
      shardType: "Mst",
      why: expect.arrayContaining(["shards 4: maxShards allows 4"]),
    });
  });

  it("follows a known option, and warns of an unknown one", async () => {
    // Without the option `cas`, Mst replicas refuse conditional writes with 409.
    expect(await write(DUNE, "title", "Other", { "if-none-match": "*" })).toMatch(/^412/);
    expect(condition(await world.kube.get("opackage", "library"), "SpecWarning")).toMatchObject({
      reason: "UnknownOption",
      message: expect.stringContaining("did you mean mst_sync_interval?"),
    });
  });
});

describe("an edit", () => {
  it("reaches the pods of a function unless it is FROZEN", async () => {
    const frozenPods = async (): Promise<readonly string[]> =>
      (await world.kube.list("pods", "oaas.io/function=count")).map(({ metadata }) => metadata.uid);
    const before = await frozenPods();
    await convertAndApply(library.replaceAll('"EDITION": "first"', '"EDITION": "second"'));
    await eventually("the second edition", 120_000, async () => {
      const { edition } = await call<{ readonly edition: string }>(DUNE, "describe");
      return edition === "second" ? true : undefined;
    });
    await ready();
    expect(await call(DUNE, "count")).toMatchObject({ edition: "first" });
    expect([before.length, await frozenPods()]).toEqual([1, before]);
    // The pods were not replaced when their template was first read back, either.
    expect(await world.kube.list("replicasets", "oaas.io/function=count")).toHaveLength(1);
  }, 400_000);

  // Upstream's schema has neither, so they are added to the converted package.
  it("adds a trigger and a timer that call an Internal function of another class", async () => {
    const target = { class: "Loan", partition: 0, function: "note" };
    const source = { key: "bell", events: ["Created", "Updated"] };
    const added = {
      triggers: [{ name: "rung", source, target: { ...target, object: "by-trigger" } }],
      timers: [{ name: "tick", intervalSeconds: 1, target: { ...target, object: "by-timer" } }],
    };
    const { spec } = (await world.kube.get("opackage", "library")) as unknown as OPackage;
    const classes = spec.classes?.map((cls) => (cls.name === "Desk" ? { ...cls, ...added } : cls));
    await world.kube.patch("opackage", "library", { spec: { classes } });
    const noted = (id: string) =>
      eventually(`the call ${id}`, 60_000, () => call(`Loan/0/objects/${id}`, "get"));
    const event = { event_info: { source_cls_id: "library.Desk" } };
    // The timer's first call shows that the data pod has the trigger, too.
    expect(await noted("by-timer")).toMatchObject(event);
    expect(await write(DESK, "bell", "ring")).toMatch(/^200/);
    expect(await noted("by-trigger")).toMatchObject(event);
  }, 180_000);

  it("disables the package", async () => {
    await convertAndApply(library.replace('"disabled": false', '"disabled": true'));
    await eventually("a refused call", 60_000, async () =>
      /^503 .*CLASS_DISABLED/.test(await outcome(DUNE, "describe")) ? true : undefined,
    );
  }, 120_000);
});

it("the examples of the guide to packages print what it shows", async () => {
  await using reader = await openReader(`${NAMESPACE}-guide`);
  await followPage("docs/guides/packages.md", reader);
}, 900_000);
