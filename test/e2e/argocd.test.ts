// A real Argo CD installs a release and a package from a Git repository by the commands of the
// guide, reverts drift, prunes by policy, deploys a bundle, and shows a broken version as Degraded
// until the next commit.
import { randomUUID } from "node:crypto";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";

import { git, startArgoCd, type ApplicationStatus } from "./support/argocd.ts";
import { condition, eventually, Kube, type AnyObject } from "./support/kube.ts";
import { orLogs } from "./support/own-cluster.ts";
import { followPage } from "./support/page.ts";
import { ReleaseCluster, VERSION } from "./support/release-cluster.ts";
import { openGuide } from "./support/runbook.ts";

const MINUTES_5 = 300_000;
const PACKAGE = "packages/quickstart.yaml";
const SYSTEM = "release/kustomize/argocd/system";
const OAAS = join(import.meta.dirname, "../../bin/oaas.mjs");
const IMPORTING_CLASS = `import { method, OaaSObject } from "oaas";
import { step } from "./step.ts";

export default class Box extends OaaSObject {
  total = 0;
  @method() add() { return (this.total += step); }
}
`;
const WELL = { sync: "Synced", health: "Healthy" };

let world: ReleaseCluster;
let argo: Kube;
let stopArgo: (() => Promise<void>) | undefined;
let head: string;

const say = (line: string): void => void process.stderr.write(`argocd: ${line}\n`);

beforeAll(async () => {
  world = await ReleaseCluster.open("argocd");
  argo = new Kube(world.cluster, "argocd");
  stopArgo = await startArgoCd(world.cluster, join(world.folder, "argocd"));
}, 900_000);

afterAll(async () => {
  await stopArgo?.();
  await world?.close();
}, 300_000);

async function edit(path: string, from: string, to: string): Promise<void> {
  const text = await readFile(join(world.folder, path), "utf8");
  expect(text).toContain(from);
  await writeFile(join(world.folder, path), text.replace(from, to));
}

async function commit(message: string): Promise<void> {
  await git(world.folder, "add", "release", "packages");
  await git(world.folder, "commit", "--message", message);
  head = await git(world.folder, "rev-parse", "HEAD");
}

/** Waits until the Application shows this for the newest commit. */
async function shows(name: string, want: typeof WELL): Promise<ApplicationStatus> {
  const startedMs = performance.now();
  const read = async (): Promise<ApplicationStatus> =>
    (await argo.get("application", name))?.status ?? {};
  const found = await eventually(
    `${name} to be ${want.sync} and ${want.health}`,
    MINUTES_5,
    async () => {
      const status = await read();
      const isThere = status.sync?.status === want.sync && status.health?.status === want.health;
      return isThere && status.sync?.revision === head ? status : undefined;
    },
    async () => JSON.stringify(await read(), null, 1),
  );
  const seconds = Math.round((performance.now() - startedMs) / 1_000);
  say(`${name}: ${want.sync}, ${want.health} after ${seconds} s`);
  return found;
}

/** When this condition of each object changed last, as text that sorts by time. */
function changedAt(objects: readonly AnyObject[], type: string): readonly string[] {
  expect(objects).not.toEqual([]);
  return objects.map((object) => String(condition(object, type)?.lastTransitionTime));
}

async function createdAt(name: string): Promise<string> {
  return await argo.run("get", "application", name, "-o", "jsonpath={.metadata.creationTimestamp}");
}

it("syncs CRDs, operators and a package, each wave after the one before", async () => {
  await orLogs(world.cluster, async () => {
    await git(world.folder, "init", "--initial-branch=main");
    await mkdir(join(world.folder, "packages"));
    await writeFile(join(world.folder, PACKAGE), await readFile(world.path("quickstart.yaml")));
    const settings = "release/kustomize/argocd/settings/settings.yaml";
    await edit(settings, "https://git.example.com/platform/oaas.git", `file://${world.folder}`);
    await commit("install");
    await (await openGuide("argocd", world.cluster, world.folder)).run("kubectl apply");
    for (const name of ["oaas-crds", "oaas-system", "oaas-packages", "oaas"]) {
      await shows(name, WELL);
    }
    expect(await world.count(5)).toEqual({ status: 200, count: 5 });
    expect((await argo.get("configmap", "argocd-cm"))?.data?.["admin.enabled"]).toBe("false");

    const [system, packages] = [await createdAt("oaas-system"), await createdAt("oaas-packages")];
    const established = changedAt(await argo.list("crds"), "Established");
    const available = changedAt(await argo.in("oaas-system").list("deployments"), "Available");
    expect(established.filter((at) => at > system)).toEqual([]);
    expect(available.filter((at) => at > packages)).toEqual([]);
  });
});

it("reverts changes by hand to the system and to the package", async () => {
  await orLogs(world.cluster, async () => {
    const [system, packages] = [argo.in("oaas-system"), argo.in("default")];
    await system.run("delete", "poddisruptionbudget", "gateway");
    await packages.patch("opackage", "quickstart", { spec: { version: "by hand" } });
    await eventually("the budget", MINUTES_5, () => system.get("poddisruptionbudget", "gateway"));
    await eventually("the version in Git", MINUTES_5, async () => {
      const found = await packages.get("opackage", "quickstart");
      return found?.spec?.["version"] === "1.0" || undefined;
    });
    await shows("oaas-packages", WELL);
  });
});

it("shows a broken version as Degraded while the old one answers; the next commit heals it", async () => {
  await orLogs(world.cluster, async () => {
    await edit(PACKAGE, `fn-echo:${VERSION}`, "fn-echo:missing");
    await commit("a tag that the registry lacks");
    const { resources } = await shows("oaas-packages", { sync: "Synced", health: "Degraded" });
    say(String(resources?.[0]?.health?.message));
    expect(resources?.[0]?.health?.message).toContain("fn-echo:missing");
    expect(await world.count(1)).toEqual({ status: 200, count: 6 });
    await edit(PACKAGE, "fn-echo:missing", `fn-echo:${VERSION}`);
    await commit("the right tag");
    await shows("oaas-packages", WELL);
  });
});

it("deploys a class with an import, and its next version, from the printed manifests", async () => {
  const cwd = join(world.folder, "project");
  await mkdir(cwd);
  await writeFile(join(cwd, "package.json"), '{"name": "bundled", "type": "module"}');
  await writeFile(join(cwd, "box.ts"), IMPORTING_CLASS);
  const settings = { spec: { classes: [{ name: "Box", storage: { size: "128Mi" } }] } };
  await writeFile(join(cwd, "oaas.yaml"), JSON.stringify(settings));
  const gateway = await world.gateway();
  const add = async (id: string) => (await gateway.invokeOn("bundled.Box", id, "add", "null")).text;
  await orLogs(world.cluster, async () => {
    for (const step of [1, 10]) {
      await writeFile(join(cwd, "step.ts"), `export const step = ${step};\n`);
      const print = [process.execPath, OAAS, "deploy", "--print"];
      const { stdout } = await check(hostRunner, print, { cwd });
      expect(stdout).toContain("kind: ConfigMap");
      await writeFile(join(world.folder, "packages", "bundled.yaml"), stdout);
      await commit(`steps of ${step}`);
      await shows("oaas-packages", WELL);
      await eventually(`the code with steps of ${step}`, MINUTES_5, async () =>
        (await add(randomUUID())) === String(step) ? true : undefined,
      );
    }
  });
});

it("takes over the tutorial's package by the tutorial's commands", async () => {
  const cwd = join(world.folder, "tutorial");
  const clone = join(cwd, "platform");
  await git(world.folder, "config", "receive.denyCurrentBranch", "updateInstead");
  await git(world.folder, "clone", ".", clone);
  await git(clone, "config", "user.name", "test");
  await git(clone, "config", "user.email", "test@example.com");
  await git(clone, "config", "commit.gpgSign", "false");
  await orLogs(world.cluster, async () => {
    // The suite `quickstart` runs the other steps, whose output is that of the local cluster.
    const runs = (section: string): boolean => /Apply it|Call it|Argo CD/.test(section);
    await followPage("docs/guides/first-package.md", { kube: argo.in("default"), cwd, runs });
    const gateway = await world.gateway();
    expect((await gateway.invokeOn("tickets.Queue", "bakery", "take", "null")).text).toBe("3");
  });
});

it("prunes an object of the system that leaves the repository, and never a package", async () => {
  await orLogs(world.cluster, async () => {
    const system = argo.in("oaas-system");
    const extra = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "extra" } };
    await writeFile(join(world.folder, SYSTEM, "extra.yaml"), JSON.stringify(extra));
    await edit(`${SYSTEM}/kustomization.yaml`, "resources:\n", "resources:\n  - extra.yaml\n");
    await commit("one more object");
    await shows("oaas-system", WELL);
    expect(await system.get("configmap", "extra")).toBeDefined();

    await edit(`${SYSTEM}/kustomization.yaml`, "  - extra.yaml\n", "");
    await rm(join(world.folder, PACKAGE));
    await writeFile(join(world.folder, "packages", "other.yaml"), JSON.stringify(extra));
    await commit("without the object and the package");
    await shows("oaas-system", WELL);
    expect(await system.get("configmap", "extra")).toBeUndefined();
    await eventually("the sync of the packages", MINUTES_5, () =>
      argo.in("default").get("configmap", "extra"),
    );
    const { resources } = await shows("oaas-packages", { sync: "OutOfSync", health: "Healthy" });
    expect(resources?.find(({ name }) => name === "quickstart")?.requiresPruning).toBe(true);
    expect(await world.count(1)).toEqual({ status: 200, count: 7 });
  });
});

it("installs a labelled cluster by the ApplicationSet", async () => {
  await orLogs(world.cluster, async () => {
    await argo.run("delete", "application", "oaas");
    await argo.run("delete", "applications", "--all");
    await argo.in("oaas-system").run("delete", "deployment", "gateway");
    const labels = { "argocd.argoproj.io/secret-type": "cluster", "oaas.io/install": "true" };
    const stringData = { name: "edge", server: "https://kubernetes.default.svc", config: "{}" };
    const metadata = { name: "edge", labels };
    await argo.apply(JSON.stringify({ apiVersion: "v1", kind: "Secret", metadata, stringData }));
    const clusters = world.path("kustomize", "argocd", "clusters");
    await argo.run("apply", "--server-side", "--kustomize", clusters);
    await shows("oaas-crds-edge", WELL);
    await shows("oaas-system-edge", WELL);
    expect(await world.count(1)).toEqual({ status: 200, count: 8 });
  });
});
