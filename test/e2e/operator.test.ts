// Tests our operator while it is killed, absent or replaced, and a user's operator that is built
// along the tutorial. The idle operator is tested in ost-target.test.ts.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { BLOCKS, blocksOfSteps, Tutorial } from "#test/support/operator-tutorial.ts";

import { loadProjectImage } from "./support/dockerfile-image.ts";
import { eventually, waitCondition } from "./support/kube.ts";
import { classOf, packageYaml } from "./support/package.ts";
import { openWorld, scaleOperator, type World } from "./support/world.ts";

const ready = { type: "Ready", status: "True" };
const KEPT = "unblocked";
const CHILDREN = "classruntimes,odgmcollections,statefulsets,deployments,pods";
let world: World;

beforeAll(async () => {
  world = await openWorld("e2e-operator");
}, 600_000);

afterAll(async () => {
  await world.system.run("scale", "deployment", "oaas-operator", "--replicas=2");
  await world.dispose();
}, 300_000);

async function leader(): Promise<string> {
  const lease = await world.system.get("lease", "oaas-operator");
  return String(lease?.spec?.["holderIdentity"] ?? "");
}

async function claimNames(): Promise<readonly string[]> {
  return (await world.kube.list("persistentvolumeclaims")).map(({ metadata }) => metadata.name);
}

describe("a leader that is killed in the middle of a rollout", () => {
  it("is followed by the other replica, which finishes", async () => {
    await scaleOperator(world, 2);
    const before = await eventually("a leader", 60_000, async () => (await leader()) || undefined);
    await world.kube.apply(packageYaml({ name: "rollout", deletionPolicy: "Delete" }));
    await world.system.run("delete", "pod", before, "--grace-period=0", "--force");
    await waitCondition(world.kube, { kind: "opackage", name: "rollout" }, ready, 240_000);
    const after = await leader();
    expect(after).not.toBe(before);
    const answer = await world.gateway.invoke(classOf("rollout"), "echo", "finished");
    expect(answer.status).toBe(200);
  }, 420_000);
});

describe("while the operator is away", () => {
  it("a gateway that starts serves, and what was deleted goes when it is back", async () => {
    const erasable = await claimNames();
    await world.kube.apply(packageYaml({ name: KEPT, deletionPolicy: "Retain", functions: [] }));
    await waitCondition(world.kube, { kind: "opackage", name: KEPT }, ready, 180_000);
    const retained = (await claimNames()).filter((name) => !erasable.includes(name));
    await scaleOperator(world, 0);
    await world.system.run("delete", "pods", "-l", "app.kubernetes.io/name=gateway", "--wait=true");
    await world.system.run("rollout", "status", "deployment/gateway", "--timeout=120s");
    const answer = await eventually("an answer without an operator", 90_000, async () => {
      const got = await world.gateway.invokeOn(classOf("rollout"), "alone", "counter", "{}");
      return got.status === 200 ? got : undefined;
    });
    expect(JSON.parse(answer.text)).toEqual({ count: 1 });
    // The operator is removed before the packages. That must not block a deletion under Retain.
    await world.kube.run("delete", "opackage", KEPT, "--wait=true", "--timeout=120s");
    await eventually(`no child of ${KEPT}`, 120_000, async () => {
      const found = await world.kube.list(CHILDREN, `oaas.io/package=${KEPT}`);
      return found.length === 0 ? true : undefined;
    });
    // Only the operator erases data, so a deletion under Delete waits for it.
    await world.kube.run("delete", "opackage", "rollout", "--wait=false");
    expect((await world.kube.get("opackage", "rollout"))?.metadata.deletionTimestamp).toBeDefined();
    await scaleOperator(world, 2);
    await eventually("no package, no child, and only the retained claims", 120_000, async () => {
      expect(await world.kube.list(`opackages,${CHILDREN}`)).toEqual([]);
      expect(await claimNames()).toEqual(retained);
      return true;
    });
  }, 720_000);
});

describe("the tutorial's operator", () => {
  let tutorial: Tutorial;

  beforeAll(async () => {
    tutorial = await Tutorial.open(world.cluster);
    // A run that has failed may have left its installation on the shared cluster.
    const clean = `helm uninstall scheduler --namespace scheduler --ignore-not-found
      kubectl delete namespace reports scheduler --ignore-not-found`;
    await tutorial.shell(clean, tutorial.home);
  }, 420_000);

  afterAll(() => tutorial.close());

  it(
    "is written and tested with only the package",
    () => tutorial.follow(blocksOfSteps(1, 8)),
    600_000,
  );

  it("is installed by its chart", async () => {
    for (const block of blocksOfSteps(9, 9)) {
      if (!block.text.startsWith("docker build")) await tutorial.follow([block]);
      else tutorial.env["IMAGE"] = await loadProjectImage(world.cluster, "scheduler", tutorial);
    }
  }, 600_000);

  it("converts, refuses a bad object, serves Namespaces and cleans up the calendar", async () => {
    // The nodes pull no images, and the operator's has busybox too.
    const blocks = blocksOfSteps(10, 10).map((block) => ({
      ...block,
      text: block.text.replace(/busybox:[\d.]+/, tutorial.env["IMAGE"] ?? ""),
    }));
    await tutorial.follow(blocks);
  }, 420_000);

  it("gives a new entry its finalizer before any pass", async () => {
    const create = "kubectl -n reports create -f samples/calendar-entry.yaml --dry-run=server";
    const finalizers = await tutorial.shell(`${create} -o jsonpath='{.metadata.finalizers}'`);
    expect(finalizers).toBe('["jobs.example.com/calendar-entry"]');
  });

  it("runs an edited template after an upgrade, prunes old Jobs and records Events", async () => {
    await tutorial.shell("helm upgrade scheduler ./chart -n scheduler --reuse-values --wait");
    const reports = world.kube.in("reports");
    await tutorial.shell(
      "sed 's/date/uname/' samples/scheduled-job.yaml | kubectl -n reports apply -f -",
    );
    await eventually("only Jobs of the new template", 120_000, async () => {
      const jobs = await reports.list("jobs");
      const areNew = jobs.every(({ spec }) => JSON.stringify(spec).includes("uname"));
      return jobs.length > 0 && areNew ? true : undefined;
    });
    expect(await tutorial.shell("kubectl -n reports events")).toContain("RunStarted");
  }, 180_000);

  it("has lacked no right, and is removed", async () => {
    const log = await tutorial.shell(
      "kubectl -n scheduler logs deployment/scheduler --all-pods --tail=-1",
    );
    expect(log).toContain('"level":"info"');
    expect(log).not.toMatch(/forbidden|"level":"error"/i);
    await tutorial.follow(BLOCKS.filter(({ section }) => section === "Remove it"));
  }, 180_000);
});
