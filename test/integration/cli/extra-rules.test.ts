// `oaas deploy` against a real API server, with rules and settings that other field managers own.
import { KubeConfig } from "@kubernetes/client-node";
import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { deploy, packageOf, packageText, type PackageObject } from "#cli/cluster/deploy.ts";
import type { ProjectRules } from "#cli/rules/parse.ts";
import type { Settings } from "#cli/settings/parse.ts";
import { waitForCrds } from "#hack/cluster/crds.ts";
import { openControlPlane, type Cluster } from "#hack/cluster/index.ts";

jest.setTimeout(180_000);

const CART = [{ name: "Cart", source: "class", methods: [] }];
const key = (name: string, digit: string) => ({ name, sha256: digit.repeat(64) });
const NARROW: ProjectRules = {
  apiKeys: [key("kept", "1")],
  rateLimit: { perSecond: 5 },
  classes: [{ name: "Cart", allow: { call: "false" } }],
};
const WIDE: ProjectRules = {
  apiKeys: [key("old", "2"), key("kept", "1"), key("older", "3")],
  origins: ["https://shop.example"],
  rateLimit: { perSecond: 5, burst: 9 },
  audit: "All",
  classes: [
    { name: "Cart", allow: { call: "false" }, functions: [{ name: "add", allow: "true" }] },
  ],
};

const config = new KubeConfig();
let cluster: Cluster;

beforeAll(async () => {
  cluster = await openControlPlane("cli", false);
  await cluster.kubectl(["apply", "--server-side", "-f", "crds/opackages.oaas.io.yaml"]);
  await waitForCrds(cluster);
  config.loadFromFile(cluster.kubeconfigPath);
});

afterAll(() => cluster.down());

/** Applies the wide rules with kubectl, patches in more, and reports every generation as ready. */
async function writeWithKubectl(name: string, settings?: Settings): Promise<void> {
  const apply = (given?: Settings) => {
    const input = packageText(packageOf(name, "default", CART, WIDE, given));
    return cluster.kubectl(["apply", "--server-side", "-f", "-"], { input });
  };
  await apply();
  const patch = (body: object, ...flags: readonly string[]) =>
    cluster.kubectl(["patch", "opackage", name, ...flags, "-p", JSON.stringify(body)]);
  const other = { name: "Other", allow: { read: "true" } };
  await patch(
    [
      { op: "add", path: "/spec/classes/0/allow/write", value: "true" },
      { op: "add", path: "/spec/classes/-", value: other },
      { op: "add", path: "/spec/description", value: "stays" },
    ],
    "--type=json",
  );
  // The API server refuses a deployment of Other until that class exists.
  if (settings !== undefined) await apply(settings);
  const ready = { type: "Ready", status: "True", reason: "Ready", message: "" };
  const conditions = [{ ...ready, lastTransitionTime: "2000-01-01T00:00:00Z" }];
  const status = { observedGeneration: 100, conditions };
  await patch({ status }, "--type=merge", "--subresource=status");
}

function run(
  name: string,
  rules: ProjectRules | undefined,
  flags: { readonly force?: boolean; readonly open?: boolean } = {},
): Promise<PackageObject> {
  const options = { classes: CART, timeoutMs: 30_000, force: false, open: false, ...flags };
  const document = packageOf(name, "default", CART, rules);
  return deploy(config, document, { ...options, tell: () => undefined });
}

it("names each extra field and its manager, and --force removes only those", async () => {
  await writeWithKubectl("shop");
  await expect(run("shop", NARROW)).rejects.toThrow(
    [
      "spec.audit, managed by kubectl",
      "spec.rateLimit.burst, managed by kubectl",
      "spec.apiKeys[old], managed by kubectl",
      "spec.apiKeys[older], managed by kubectl",
      "spec.origins[https://shop.example], managed by kubectl",
      "spec.classes[Cart].allow.write, managed by kubectl-patch",
      "spec.classes[Cart].functions[add], managed by kubectl",
      "spec.classes[Other].allow.read, managed by kubectl-patch",
    ].join("\n  "),
  );
  await run("shop", NARROW, { force: true });
  expect((await run("shop", NARROW)).spec).toEqual({
    ...NARROW,
    description: "stays",
    origins: [],
    classes: [
      { name: "Cart", allow: { call: "false" }, code: { source: "class" }, functions: [] },
      { name: "Other", allow: {} },
    ],
  });
});

it("leaves the rules of others without a rules file, unless --open is given", async () => {
  await writeWithKubectl("stall");
  expect((await run("stall", undefined)).spec?.apiKeys).toEqual(WIDE.apiKeys);
  await expect(run("stall", undefined, { open: true })).rejects.toThrow("classes[Cart].allow,");
  const { spec } = await run("stall", undefined, { open: true, force: true });
  expect(JSON.stringify(spec)).not.toMatch(/allow|sha256|rateLimit|audit|https/);
});

it.each([
  { name: "printed", wasDeployed: false, deletionPolicy: "Retain" as const },
  { name: "shared", wasDeployed: true, deletionPolicy: "Delete" as const },
])("warns of settings that kubectl keeps: $name", async ({ name, wasDeployed, deletionPolicy }) => {
  const cart = (...environments: string[]) => ({ name: "cart", class: "Cart", environments });
  const old: Settings = {
    spec: {
      durableCalls: "Hold",
      deployments: [cart("hub", "west"), { name: "other", class: "Other", deletionPolicy }],
    },
  };
  const next: Settings = { spec: { deployments: [cart("hub")] } };
  const warningsOf = async (settings: Settings): Promise<readonly string[]> => {
    const lines: string[] = [];
    await deploy(config, packageOf(name, "default", CART, NARROW, settings), {
      classes: CART,
      timeoutMs: 30_000,
      force: true,
      open: false,
      tell: () => undefined,
      warn: (line) => {
        lines.push(line);
      },
    });
    return lines;
  };
  await writeWithKubectl(name, old);
  if (wasDeployed) await warningsOf(old);
  const caution =
    ". Caution: with deletionPolicy Delete, the objects of shared.Other are erased " +
    "when their deployment or its environment is removed";
  const expected = [
    "deployments[cart].environments[west]",
    "deployments[other]",
    "durableCalls",
  ].map(
    (field) =>
      `spec.${field} is not in this project, but stays because it is managed by kubectl; ` +
      "if it is not wanted, remove it from that manager's manifest or edit the OPackage" +
      (deletionPolicy === "Delete" && field !== "durableCalls" ? caution : ""),
  );
  expect(await warningsOf(next)).toEqual(expected);
  expect(await warningsOf(next)).toEqual(expected);
  const input = packageText(packageOf(name, "default", CART, NARROW, next));
  await cluster.kubectl(["apply", "--server-side", "-f", "-"], { input });
  expect(await warningsOf(next)).toEqual([]);
});
