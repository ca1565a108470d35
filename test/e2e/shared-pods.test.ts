// Ten classes on the data pods of one grid, beside ten classes with pods of their own.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { eventually, waitCondition, type AnyObject } from "./support/kube.ts";
import { openWorld, type World } from "./support/world.ts";

const TEN = Array.from({ length: 10 }, (_, at) => `C${at}`);
/** Prints the resident memory of the container's main process, in KiB. */
const RESIDENT = `console.log(/VmRSS:\\s*(\\d+)/.exec(fs.readFileSync("/proc/1/status", "utf8"))[1])`;
let world: World;

beforeAll(async () => {
  world = await openWorld("e2e-shared-pods");
}, 600_000);

afterAll(async () => {
  await world.dispose();
}, 300_000);

/** Applies a package. Only the class Kept is retained; `grid` is undefined for separate pods. */
async function apply(name: string, classes: readonly string[], grid?: string): Promise<void> {
  const spec = {
    classes: classes.map((cls) => ({ name: cls, storage: { size: "128Mi" } })),
    deployments: classes.map((cls) => ({
      name: cls.toLowerCase(),
      class: cls,
      grid,
      deletionPolicy: cls === "Kept" ? "Retain" : "Delete",
    })),
  };
  const kind = "OPackage";
  await world.kube.apply(
    JSON.stringify({ apiVersion: "oaas.io/v1alpha1", kind, metadata: { name }, spec }),
  );
}

/** Applies a package, and waits until exactly its classes exist and are ready. */
async function deploy(name: string, classes: readonly string[], grid?: string): Promise<void> {
  await apply(name, classes, grid);
  const count = classes.length + (grid === undefined ? 0 : 1);
  await eventually(`${count} collections of ${name}`, 120_000, async () => {
    const found = await world.kube.list("odgmcollections", `oaas.io/package=${name}`);
    return found.length === count ? true : undefined;
  });
  const ready = { type: "Ready", status: "True" };
  await waitCondition(world.kube, { kind: "opackage", name }, ready, 420_000);
}

async function dataPods(name: string): Promise<readonly AnyObject[]> {
  return await world.kube.list("pods", `oaas.io/package=${name},app.kubernetes.io/component=odgm`);
}

async function residentMib(pods: readonly AnyObject[]): Promise<number> {
  let kib = 0;
  for (const { metadata } of pods) {
    kib += Number(await world.kube.run("exec", metadata.name, "--", "/node", "-e", RESIDENT));
  }
  return Math.round(kib / 1024);
}

/** Resolves once the object is acknowledged: a gateway may hear of a new class a moment later. */
async function store(cls: string, id: string): Promise<void> {
  await eventually(`${cls} to take ${id}`, 60_000, async () => {
    const { status, text } = await world.gateway.put(cls, id, { of: cls });
    if (status !== 200) throw new Error(`${status} ${text}`);
    return true;
  });
}

async function expectStored(name: string, classes: readonly string[]): Promise<void> {
  for (const cls of classes.map((one) => `${name}.${one}`)) {
    expect(await world.gateway.entries(cls, "x")).toEqual({ of: cls });
  }
}

it("ten classes take one pod, one claim and a fraction of the memory", async () => {
  await deploy("together", TEN, "main");
  expect(await world.kube.list("persistentvolumeclaims")).toHaveLength(1);
  await deploy("apart", TEN);
  for (const name of ["together", "apart"]) {
    for (const cls of TEN) await store(`${name}.${cls}`, "x");
    await expectStored(name, TEN);
  }
  const [shared, separate] = [await dataPods("together"), await dataPods("apart")];
  expect([shared.length, separate.length]).toEqual([1, 10]);
  const [sharedMib, separateMib] = [await residentMib(shared), await residentMib(separate)];
  console.log(`ten classes: ${sharedMib} MiB on shared pods, ${separateMib} MiB on separate ones`);
  expect(sharedMib * 4).toBeLessThan(separateMib);
  await world.kube.run("delete", "opackage", "apart", "--wait=true");
}, 1_200_000);

it("classes are added, removed and added again without a restart", async () => {
  await deploy("together", TEN, "main");
  const identities = async (): Promise<unknown> =>
    (await dataPods("together")).map(({ metadata, status }) => [
      metadata.uid,
      status?.["containerStatuses"],
    ]);
  const before = await identities();
  const more = [...TEN, "Kept", "Dropped"];
  await deploy("together", more, "main");
  for (const cls of more) await store(`together.${cls}`, "x");

  await deploy("together", TEN, "main");
  await expectStored("together", TEN);

  await deploy("together", more, "main");
  for (const cls of ["Kept", "Dropped"]) await store(`together.${cls}`, "y");
  await expectStored("together", [...TEN, "Kept"]);
  expect(await world.gateway.entries("together.Dropped", "x")).toBeUndefined();
  expect(await identities()).toEqual(before);
}, 900_000);

it("leaving the grid is refused, and the objects are still served", async () => {
  await deploy("together", TEN, "main");
  for (const cls of TEN) await store(`together.${cls}`, "x");
  await apply("together", TEN);
  const stalled = { type: "Stalled", status: "True", reason: "Invalid" };
  const target = { kind: "opackage", name: "together" };
  const { status } = await waitCondition(world.kube, target, stalled, 60_000);
  expect(JSON.stringify(status)).toContain("spec.deployments[0].grid");
  await expectStored("together", TEN);
}, 600_000);
