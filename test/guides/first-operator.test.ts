// Tests the framework's package, the scaffold, and the tutorial up to its tests. The steps that need
// nodes are in test/e2e/operator.test.ts.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { text } from "node:stream/consumers";

import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";

import { openControlPlane, type Cluster } from "#hack/cluster/index.ts";
import { blocksOfSteps, Tutorial } from "#test/support/operator-tutorial.ts";

jest.setTimeout(300_000);

const ROOT = join(import.meta.dirname, "..", "..");
const INSTALLED_BYTES_MAX = 50_000_000;

let cluster: Cluster;
let tutorial: Tutorial;

beforeAll(async () => {
  cluster = await openControlPlane("guide");
  tutorial = await Tutorial.open(cluster);
});

afterAll(async () => {
  await cluster.down();
  await tutorial.close();
});

async function filesIn(folder: string): Promise<readonly string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  return entries.filter((one) => one.isFile()).map((one) => join(one.parentPath, one.name));
}

async function replaceIn(path: string, before: string, after: string): Promise<void> {
  const source = await readFile(path, "utf8");
  expect(source).toContain(before);
  await writeFile(path, source.replace(before, after));
}

describe("the framework's package", () => {
  let folder: string;

  beforeAll(async () => {
    folder = join(tutorial.home, "alone");
    await mkdir(folder);
    const build = `npm --silent --prefix "${ROOT}" run package -- --framework --out .`;
    await tutorial.shell(`npm init --yes; npm install "oaas-operator@file:$(${build})"`, folder);
  });

  it("installs in 50 MB, without the data plane, native code or scripts", async () => {
    const files = await filesIn(join(folder, "node_modules"));
    let bytes = 0;
    for (const file of files) bytes += (await stat(file)).size;
    console.log(`installed: ${(bytes / 1e6).toFixed(1)} MB in ${files.length} files`);
    expect(bytes).toBeLessThan(INSTALLED_BYTES_MAX);
    expect(files.filter((file) => /\.node$|\/workloads\/|\/client-node\//.test(file))).toEqual([]);
    const lock = await readFile(join(folder, "package-lock.json"), "utf8");
    expect(lock).not.toMatch(/"(hasInstallScript|cpu)":/);
  });

  it("makes types from a CRD", async () => {
    const crd = join(ROOT, "crds/issuers.oaas.io.yaml");
    const command = `npx --no -- oaas-operator-crd --import "${crd}" --out types; cat types/*`;
    expect(await tutorial.shell(command, folder)).toContain("export interface Issuer");
  });
});

describe("the tutorial", () => {
  it("leads to an operator whose tests pass", () => tutorial.follow(blocksOfSteps(1, 8)));

  it("yields the files of the example", async () => {
    await tutorial.follow(blocksOfSteps(9, 10).filter(({ language }) => language !== "sh"));
    const example = join(ROOT, "examples/scheduler");
    for (const file of (await filesIn(example)).filter((path) => /\.(ts|yaml)$/.test(path))) {
      const written = await readFile(join(tutorial.project, relative(example, file)), "utf8");
      expect(written).toBe(await readFile(file, "utf8"));
    }
  });

  it("is right that the simulation finds a status that differs each time", async () => {
    const path = join(tutorial.project, "src/calendar-entry/controller.ts");
    await replaceIn(path, '"in the calendar"', "`checked at ${Date.now()}`");
    const command = "node --test src/calendar-entry/*.test.ts";
    await expect(tutorial.shell(command)).rejects.toThrow("no-write-without-difference");
  });

  it("is installed only in the namespace that its CRDs name", async () => {
    const render = "helm template chart --namespace 123 --set image=scheduler";
    await expect(tutorial.shell(render)).rejects.toThrow("in the namespace scheduler");
    await tutorial.shell(`npm pkg set operator.namespace=123; npm run manifests; ${render}`);
  });

  it("gets no manifests for a second version without its conversion", async () => {
    await replaceIn(join(tutorial.project, "src/webhooks.ts"), ", conversion]", "]");
    await expect(tutorial.shell("npm run manifests")).rejects.toThrow("add a defineConversion");
  });
});

describe("a project that is made in a clone", () => {
  let folder: string;
  const shell = (commands: string): Promise<string> => tutorial.shell(commands, folder);

  beforeAll(async () => {
    folder = join(tutorial.home, "sites");
    await tutorial.shell(`npm --prefix "${ROOT}" run operator -- init Site sites`, tutorial.home);
    await replaceIn(join(folder, "src/site/v1.ts"), "The text to keep.", "Keeps {{ .Braces }}.");
    await shell("npm install; npm run add -- Action --group other.example.com");
  });

  it("passes its tests with a second kind", async () => {
    expect(await shell("npm test")).toMatch(/^ℹ pass 40$/m);
  });

  it("has a chart that leaves out the CRDs, and keeps the namespace as text", async () => {
    const rendered = await shell("helm template chart --namespace 123 --set image=sites");
    expect(rendered).toContain("kind: PodDisruptionBudget");
    expect(rendered).toContain("topologySpreadConstraints");
    expect(rendered).not.toContain("CustomResourceDefinition");
    expect(new Set(rendered.match(/namespace: .*/g))).toEqual(new Set(['namespace: "123"']));
  });

  it("runs outside a pod, and stops in good order", async () => {
    await shell("kubectl apply --server-side -f chart/generated/crds");
    await shell(
      "kubectl wait -f chart/generated/crds --for=jsonpath='{.status.acceptedNames.singular}'",
    );
    const flags = ["--kubeconfig", cluster.kubeconfigPath, "--health-listen", "127.0.0.1:0"];
    const options = { cwd: folder, env: tutorial.env };
    const operator = spawn(process.execPath, ["src/main.ts", ...flags], options);
    const [ended, log] = [once(operator, "exit"), text(operator.stdout)];
    try {
      await shell("kubectl apply -f samples; kubectl wait -f samples --for=condition=Ready");
    } finally {
      operator.kill("SIGINT");
    }
    expect(await ended).toEqual([0, null]);
    expect(await log).toContain("manager stopped");
    // The API server answers 429 while it fills its cache of a new kind.
    expect((await log).replaceAll(/.*: 429 storage.*/g, "")).not.toMatch(/"level":"(warn|error)"/);
  });

  it("exempts the namespace of the release from an admission of Pods", async () => {
    const source = `import { KINDS } from "oaas-operator/runtime";
export const webhooks = [{ kind: KINDS.Pod, validate: () => [] }];`;
    await writeFile(join(folder, "src/webhooks.ts"), source);
    await shell("npm run manifests");
    const rendered = await shell("helm template chart --namespace 123 --set image=sites");
    expect(rendered).not.toContain("helm-release-namespace");
    expect(rendered).toMatch(/- kube-system\s+- "123"/);
  });
});
