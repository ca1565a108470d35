// A class in TypeScript, from `kubectl apply` to calls: the sample, new code under load, broken
// code that replaces nothing, bundles, and increments that count once while their pods die.
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { parseAllDocuments } from "yaml";

import { LABELS } from "#api/meta/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import { silentLogger } from "#workloads/platform/index.ts";
import { GridWorld } from "#workloads/sdk/classes/host/grid-world.ts";
import { ObjectProxy, ObjectRef } from "#workloads/sdk/classes/index.ts";

import { GatewayClient } from "./support/gateway.ts";
import { condition, eventually, waitCondition } from "./support/kube.ts";
import { openWorld, type World } from "./support/world.ts";

const SAMPLE = readFileSync("config/samples/cart.yaml", "utf8");
const CLASS = "shop.Cart";
const READY = { type: "Ready", status: "True" };
const PACKAGE = { kind: "opackage", name: "shop" };

let world: World;
beforeAll(async () => {
  const opened = await openWorld("e2e-code");
  // Another suite's package "shop" may own the short address.
  world = { ...opened, gateway: new GatewayClient(opened.gateway.url, "e2e-code") };
}, 300_000);
afterAll(async () => await world.dispose(), 300_000);

async function call(id: string, method: string, body: unknown): Promise<unknown> {
  const answer = await world.gateway.invokeOn(CLASS, id, method, JSON.stringify(body));
  if (answer.status !== 200) throw new Error(`${method}: ${answer.status} ${answer.text}`);
  return JSON.parse(answer.text);
}

describe("the sample", () => {
  it("is applied and called", async () => {
    const startedAt = performance.now();
    await world.kube.apply(SAMPLE);
    await eventually("the first call", 120_000, () => call("anna", "add", { sku: "tea" }));
    const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
    console.log(`callable ${seconds} s after kubectl apply`);
    await waitCondition(world.kube, PACKAGE, READY, 60_000);
    await call("anna", "add", { sku: "tea", count: 2 });
    expect(await call("anna", "list", null)).toHaveProperty("tea");
  }, 200_000);

  it("refuses what is no method, with the name", async () => {
    const answer = await world.gateway.invokeOn(CLASS, "anna", "constructor", "{}");
    expect([answer.status, answer.text]).toEqual([404, expect.stringContaining("constructor")]);
  });

  it("loses no change of 200 calls at once on one object", async () => {
    const adds = Array.from({ length: 200 }, () => call("ben", "add", { sku: "ink" }));
    const counts = (await Promise.all(adds)) as number[];
    expect(counts.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 200 }, (_, i) => i + 1));
  }, 120_000);
});

describe("new code", () => {
  const VERSIONS = 12;
  const PERIOD_MS = 10_000;
  const version = (n: number): string =>
    SAMPLE.replace("return this.items;", `return { version: ${n} } as never;`);
  /** Every third version does not compile. */
  const isBroken = (n: number): boolean => n % 3 === 0;
  const running = async (): Promise<number | undefined> =>
    ((await call("ben", "list", null)) as { version?: number }).version;

  it("rolls out every 10 s for two minutes without a failed call, and broken code replaces nothing", async () => {
    let isOver = false;
    const failures: string[] = [];
    let calls = 0;
    const caller = async (id: string): Promise<void> => {
      while (!isOver) {
        calls += 1;
        await call(id, "add", { sku: "pen" }).catch((cause: unknown) => {
          failures.push(String(cause));
        });
        await new Promise((resolve) => setTimeout(resolve, 100));
      }
    };
    const callers = Promise.all(["a", "b", "c", "d", "e"].map((id) => caller(id)));
    const seen = new Set<number | undefined>();
    try {
      for (let n = 1; n <= VERSIONS; n += 1) {
        const next = new Promise((resolve) => setTimeout(resolve, PERIOD_MS));
        const text = version(n);
        await world.kube.apply(isBroken(n) ? text.replace("items: Record", "items Record") : text);
        await next;
        seen.add(await running());
      }
      const told = await eventually("the fault in status", 90_000, async () => {
        const ready = condition(await world.kube.get("opackage", "shop"), "Ready");
        return ready?.message.includes("class.ts:4:") === true ? ready : undefined;
      });
      expect(told.status).toBe("False");
      expect([...seen].filter((n) => n !== undefined && isBroken(n))).toEqual([]);
      await world.kube.apply(version(VERSIONS + 1));
      await eventually("the last version", 90_000, async () =>
        (await running()) === VERSIONS + 1 ? true : undefined,
      );
    } finally {
      isOver = true;
      await callers;
    }
    console.log(
      `${calls} calls, ${failures.length} failed; versions seen: ${[...seen].join(", ")}`,
    );
    expect(failures).toEqual([]);
  }, 600_000);
});

/** A class with one method that counts, from a ConfigMap or inline. */
const counter = (name: string, step = 1): string => `import { method, OaaSObject } from "oaas";

export default class ${name} extends OaaSObject {
  count = 0;

  @method()
  add() {
    return (this.count += ${step});
  }
}
`;

describe("a source in a ConfigMap", () => {
  const files = (step: number): string =>
    JSON.stringify({
      apiVersion: "v1",
      kind: "ConfigMap",
      data: { "jar.ts": counter("Jar", step) },
      metadata: { name: "jar", labels: { "oaas.io/class-source": "" } },
    });

  it("rolls out when it changes", async () => {
    const code = { configMapKeyRef: { name: "jar", key: "jar.ts" } };
    await world.kube.apply(files(1));
    await world.kube.apply(packageOf("maps", { classes: [{ name: "Jar", code }] }));
    const add = async (): Promise<number> => {
      const answer = await world.gateway.invokeOn("maps.Jar", "a", "add", "{}");
      if (answer.status !== 200) throw new Error(answer.text);
      return JSON.parse(answer.text) as number;
    };
    await eventually("the first call", 120_000, add);
    await world.kube.apply(files(1_000));
    await eventually("the new code", 120_000, async () =>
      (await add()) > 1_000 ? true : undefined,
    );
  }, 300_000);
});

describe("a bundle", () => {
  const OAAS = join(import.meta.dirname, "../../bin/oaas.mjs");
  const BUNDLED = { kind: "opackage", name: "bundled" };
  const CLASS_FILE = `import { method, OaaSObject } from "oaas";

import { padding, version } from "./version.ts";

export default class Box extends OaaSObject {
  @method({ readonly: true })
  version() {
    return { version, padding: padding.length };
  }
}
`;
  /** Random text does not compress, so the bundle has several parts. */
  const PADDING = randomBytes(200_000).toString("base64");
  let folder: string;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), "oaas-e2e-"));
    await writeFile(join(folder, "package.json"), '{"name": "bundled", "type": "module"}');
    await writeFile(join(folder, "box.ts"), CLASS_FILE);
    // The nodes have few disks of the default size.
    const settings = { spec: { classes: [{ name: "Box", storage: { size: "128Mi" } }] } };
    await writeFile(join(folder, "oaas.yaml"), JSON.stringify(settings));
  });
  afterAll(() => rm(folder, { recursive: true, force: true }));

  /** Prints the manifests that a user would commit to Git for this version. */
  async function print(version: number, more = "") {
    const module = `export const version = ${version};\nexport const padding = "${PADDING}";\n${more}`;
    await writeFile(join(folder, "version.ts"), module);
    const args = [OAAS, "deploy", "--print"];
    const options = { cwd: folder, maxBuffer: 8 * 1024 * 1024 };
    const { stdout } = await promisify(execFile)(process.execPath, args, options);
    const all = parseAllDocuments(stdout).map((document) => document.toJS() as { kind: string });
    const parts = all.filter(({ kind }) => kind === "ConfigMap");
    return { parts, spec: all.filter(({ kind }) => kind === "OPackage") };
  }

  /** Client-side, as Argo CD applies by default: the content is repeated in an annotation. */
  async function apply(items: readonly object[]): Promise<void> {
    const input = JSON.stringify({ apiVersion: "v1", kind: "List", items });
    await world.cluster.kubectl(["-n", world.kube.namespace, "apply", "-f", "-"], { input });
  }

  async function running(): Promise<number> {
    const answer = await world.gateway.invokeOn("bundled.Box", "a", "version", "null");
    if (answer.status !== 200) throw new Error(answer.text);
    return (JSON.parse(answer.text) as { version: number }).version;
  }

  async function runningAfterRestart(): Promise<number> {
    await world.kube.run("delete", "pods", "-l", `${LABELS.function}=Box.code`, "--wait=true");
    return eventually("a call after the restart", 120_000, running);
  }

  it("is served once its last part arrives", async () => {
    const { parts, spec } = await print(1);
    expect(parts.length).toBeGreaterThan(1);
    await apply([...spec, ...parts.slice(0, -1)]);
    await waitCondition(
      world.kube,
      BUNDLED,
      { type: "Ready", status: "False", reason: "NotFound" },
      60_000,
    );
    const ready = condition(await world.kube.get(BUNDLED.kind, BUNDLED.name), "Ready");
    expect(ready?.message).toContain(
      `code.bundle.parts[${parts.length - 1}]: there is no ConfigMap`,
    );
    await apply(parts.slice(-1));
    expect(await eventually("the first call", 180_000, running)).toBe(1);
  }, 300_000);

  it("keeps its version in a restarted pod after the parts have moved on", async () => {
    const { parts, spec } = await print(2);
    await apply(parts);
    expect(await runningAfterRestart()).toBe(1);
    await apply(spec);
    await waitCondition(world.kube, BUNDLED, READY, 120_000);
    await eventually("the new code", 60_000, async () =>
      (await running()) === 2 ? true : undefined,
    );
  }, 400_000);

  it("is rolled back to a version whose parts are gone", async () => {
    const fault = 'if (process.env.OAAS_NAMESPACE === "e2e-code") throw new Error("broken");';
    const { parts, spec } = await print(3, fault);
    await apply([...parts, ...spec]);
    await waitCondition(
      world.kube,
      BUNDLED,
      { type: "Stalled", status: "True", reason: "RolledBack" },
      240_000,
    );
    await world.kube.run("delete", "configmaps", "-l", LABELS.bundleOf);
    expect(await runningAfterRestart()).toBe(2);
  }, 450_000);

  it("leaves no copy behind when its package is deleted", async () => {
    const copies = () =>
      world.kube.run("get", "configmaps", "-l", LABELS.bundleCopyFor, "-o", "name");
    expect(await copies()).not.toBe("");
    await world.kube.run("delete", BUNDLED.kind, BUNDLED.name, "--wait=false");
    await eventually("no copies", 120_000, async () =>
      (await copies()) === "" ? true : undefined,
    );
  }, 150_000);
});

function packageOf(name: string, spec: object): string {
  const head = { apiVersion: "oaas.io/v1alpha1", kind: "OPackage" };
  return JSON.stringify({ ...head, metadata: { name }, spec });
}

describe("while every pod dies", () => {
  const NAMES = ["Stock", "Bill", "Mail"];
  let grid: GridWorld;
  const of = (cls: string, id: string): ObjectProxy =>
    new ObjectProxy(ObjectRef.from(`proof.${cls}`, 0, id), grid);

  beforeAll(async () => {
    const [gateway = ""] = world.gateways.values();
    const options = { dataService: gateway, class: "none", gateway, callMs: 200_000 };
    grid = new GridWorld({ ...options, log: silentLogger });
    const steps = NAMES.map((name) => {
      return { name: name.toLowerCase(), function: "add", target: `${name}/0/all` };
    });
    const order = { name: "order", type: "Macro", timeoutMs: 180_000, macro: { steps } };
    const classes = NAMES.map((name) => ({
      name,
      code: { source: counter(name) },
      // The nodes have few disks of the default size.
      storage: { size: "128Mi" },
      ...(name === "Stock" ? { functions: [{ name: "order" }] } : {}),
    }));
    await world.kube.apply(packageOf("proof", { classes, functions: [order] }));
    const ready = NAMES.map((name) => {
      return eventually(`class ${name}`, 180_000, () => of(name, "ready").invoke("add"));
    });
    await Promise.all(ready);
  }, 200_000);
  afterAll(() => grid.close());

  async function underDeaths(
    callers: number,
    count: number,
    job: (at: number) => Promise<unknown>,
  ) {
    let begun = 0;
    const work = async (): Promise<void> => {
      while (begun < count) await job((begun += 1));
    };
    const done = Promise.all(Array.from({ length: callers }, work));
    const pods = ["delete", "pods", "--all", "--force", "--grace-period=0", "--wait=false"];
    await waitUntil(() => begun > count / 3, { what: "a third of the calls", deadlineMs: 60_000 });
    await world.kube.run(...pods);
    await done;
  }

  it("1,000 increments of 50 callers count 1,000", async () => {
    await underDeaths(50, 1_000, () => of("Bill", "counter").invoke("add"));
    expect(await of("Bill", "counter").get("count")).toBe(1_000);
  }, 240_000);

  it("100 runs of a macro over three classes count 100 in each", async () => {
    await underDeaths(20, 100, (at) => of("Stock", `order-${at}`).invoke("order"));
    const counts = NAMES.map((name) => of(name, "all").get("count"));
    expect(await Promise.all(counts)).toEqual([100, 100, 100]);
  }, 240_000);
});
