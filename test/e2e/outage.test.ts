// Tests the status during an outage: data comes before functions, and it shows every member that
// answers, the cause itself, and missing operators.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { emptyDisk, killProcess, placesOf } from "./support/faults.ts";
import { condition, eventually, waitCondition, type AnyObject } from "./support/kube.ts";
import { packageYaml } from "./support/package.ts";
import { openWorld, type World } from "./support/world.ts";

const ODGM = "app.kubernetes.io/component=odgm";
const LIMITED = "e2e-outage-limited";
const PLATFORM = ["gateway", "oaas-operator"] as const;

let world: World;

beforeAll(async () => {
  world = await openWorld("e2e-outage");
}, 600_000);

afterAll(async () => {
  await world.kube.run("delete", "namespace", LIMITED, "--ignore-not-found", "--wait=false");
  await world.dispose();
}, 300_000);

/**
 * Waits until the message of the object's Ready condition matches `words`, and returns that
 * message.
 */
async function says(
  look: () => Promise<AnyObject | undefined>,
  words: RegExp,
  deadlineMs: number,
): Promise<string> {
  return await eventually(
    `Ready to say ${String(words)}`,
    deadlineMs,
    async () => {
      const message = condition(await look(), "Ready")?.message ?? "";
      return words.test(message) ? message : undefined;
    },
    async () => JSON.stringify((await look())?.status, null, 1),
  );
}

async function nodesOf(program: string): Promise<readonly string[]> {
  const pods = await world.system.list("pods", `app.kubernetes.io/name=${program}`);
  return pods.flatMap(({ spec, metadata }) =>
    "deletionTimestamp" in metadata ? [] : [String(spec?.["nodeName"])],
  );
}

describe("a rollout", () => {
  it.each(PLATFORM)(
    "leaves the pods of %s on nodes of their own",
    async (program) => {
      for (let rollout = 0; rollout < 2; rollout += 1) {
        await world.system.run("rollout", "restart", `deployment/${program}`);
        await world.system.run("rollout", "status", `deployment/${program}`, "--timeout=120s");
        const nodes = await nodesOf(program);
        expect(new Set(nodes).size).toBe(nodes.length);
      }
    },
    300_000,
  );
});

describe("pods that a LimitRange refuses", () => {
  it("are told with its words, those of the data, too", async () => {
    await world.kube.run("create", "namespace", LIMITED);
    const limited = world.kube.in(LIMITED);
    const limits = [{ type: "Container", max: { memory: "40Mi" } }];
    const metadata = { name: "small" };
    const range = { apiVersion: "v1", kind: "LimitRange", metadata, spec: { limits } };
    await limited.apply(JSON.stringify(range));
    await limited.apply(packageYaml({ name: "limited", deletionPolicy: "Delete" }));
    const words = /maximum memory usage per Container is 40Mi/;
    await says(async () => (await limited.list("odgmcollections"))[0], words, 240_000);
    await says(() => limited.get("opackage", "limited"), words, 60_000);
    await limited.run("delete", "opackage", "limited", "--wait=true", "--timeout=120s");
  }, 480_000);
});

describe("the disk of the first member", () => {
  it("is missed for its own partitions alone, before any function", async () => {
    const name = "halved";
    const edge = { template: "Edge", functions: ["echo"] } as const;
    await world.kube.apply(packageYaml({ name, deletionPolicy: "Delete", ...edge }));
    const ready = { type: "Ready", status: "True" };
    await waitCondition(world.kube, { kind: "opackage", name }, ready, 240_000);
    const [first] = await placesOf(world.kube, ODGM);
    if (first === undefined) throw new Error("no data pod");
    await emptyDisk(world, first);
    await killProcess(world, first);
    const told = await says(
      () => world.kube.get("opackage", name),
      /2 of 4 partitions serve; member 0: its store is empty/,
      120_000,
    );
    expect(told).not.toMatch(/function/);
  }, 480_000);
});

describe("a node that is cut off", () => {
  it("shows in kubectl get: what ran there, operators included, is missed", async () => {
    const environment = () => world.kube.get("environment", "default");
    const reason = async (): Promise<string> =>
      condition(await environment(), "Ready")?.reason ?? "";
    await eventually("a whole platform", 120_000, async () =>
      (await reason()) === "Available" ? true : undefined,
    );
    const holder = (await world.system.get("lease", "oaas-operator"))?.spec?.["holderIdentity"];
    const node = (await world.system.get("pod", String(holder)))?.spec?.["nodeName"];
    await world.cluster.node(String(node)).cut();
    try {
      await says(environment, /1 of 2 pods of oaas-operator are ready/, 180_000);
      expect(await world.kube.run("get", "environment", "default")).toContain("Degraded");
      // The lost pod is replaced on another node long before Kubernetes gives up its node.
      await eventually("both operators", 240_000, async () => {
        const found = (await nodesOf("oaas-operator")).filter((one) => one !== String(node));
        return found.length === 2 ? true : undefined;
      });
    } finally {
      await world.cluster.node(String(node)).heal();
    }
    await eventually("a whole platform again", 180_000, async () =>
      (await reason()) === "Available" ? true : undefined,
    );
  }, 900_000);
});
