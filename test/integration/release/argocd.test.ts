// The health script of config/argocd, run by Lua 5.1 as Argo CD does, on statuses that operators
// have written (testdata/statuses.yaml).
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { beforeAll, describe, expect, it } from "@jest/globals";
import { parse } from "yaml";

import { kustomize, objectsOf } from "#hack/release/config.ts";
import { ensureLua, runHealthScript } from "#test/support/health-script.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const PREFIX = "resource.customizations.health.";
const STATUSES = join(import.meta.dirname, "testdata", "statuses.yaml");

interface Recorded {
  readonly name: string;
  readonly health: string;
  readonly object: { readonly apiVersion: string; readonly kind: string };
}

const recorded = parse(readFileSync(STATUSES, "utf8")) as readonly Recorded[];

let lua: string;
let scripts: Readonly<Record<string, string>>;

beforeAll(async () => {
  lua = await ensureLua();
  const [config] = objectsOf(await kustomize(ROOT, "config/argocd/health"));
  scripts = (config as unknown as { readonly data: typeof scripts }).data;
}, 300_000);

/** Returns the result of the health script for the object's kind, as `STATUS MESSAGE`. */
async function healthOf(object: Recorded["object"]): Promise<string> {
  const [group = ""] = object.apiVersion.split("/");
  return await runHealthScript(lua, scripts[`${PREFIX}${group}_${object.kind}`] ?? "", object);
}

describe("health", () => {
  it.each(recorded)("$name: $health", async ({ health, object }) => {
    expect((await healthOf(object)).startsWith(`${health} `)).toBe(true);
  });

  it.each([
    ["True", "CodeChanged", "Degraded Available: runs; CallsFailing: pay"],
    ["True", "FailureRate", "Degraded Available: runs; CallsFailing: pay"],
    ["True", "Crashing", "Healthy Available: runs; CallsFailing: pay"],
    ["True", "DeadLetters", "Healthy Available: runs; CallsFailing: pay"],
    ["Unknown", "Unreachable", "Healthy Available: runs"],
  ])("with CallsFailing=%s for %s", async (status, reason, want) => {
    const conditions = [
      { type: "Ready", status: "True", reason: "Available", message: "runs" },
      { type: "CallsFailing", status, reason, message: "pay" },
    ];
    const object = {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OPackage",
      metadata: { generation: 1 },
      status: { observedGeneration: 1, conditions },
    };
    expect(await healthOf(object)).toBe(want);
  });

  it.each([
    ["False", "NotMet", "Healthy Available: runs; goals NotMet: cart"],
    ["False", "OutOfReach", "Healthy Available: runs; goals OutOfReach: cart"],
    ["Unknown", "Unproven", "Healthy Available: runs; goals Unproven: cart"],
    ["Unknown", "NoData", "Healthy Available: runs"],
    ["True", "Met", "Healthy Available: runs"],
  ])("with NfrMet=%s for %s", async (status, reason, want) => {
    const conditions = [
      { type: "Ready", status: "True", reason: "Available", message: "runs" },
      { type: "NfrMet", status, reason, message: "cart" },
    ];
    const object = {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OPackage",
      metadata: { generation: 1 },
      status: { observedGeneration: 1, conditions },
    };
    expect(await healthOf(object)).toBe(want);
  });

  describe.each(["OPackage", "ClassRuntime", "OdgmCollection", "OdgmBackup"])("of %s", (kind) => {
    it.each([
      ["True", [], "Suspended"],
      ["False", [], "Suspended"],
      ["True", [{ type: "CallsFailing", status: "True", reason: "FailureRate" }], "Suspended"],
      ["False", [{ type: "Stalled", status: "True", reason: "Invalid" }], "Degraded"],
    ])("that is suspended, with Ready=%s and %j, is %s", async (status, others, want) => {
      const conditions = [{ type: "Ready", status, reason: "Suspended" }, ...others];
      const object = {
        apiVersion: "oaas.io/v1alpha1",
        kind,
        metadata: { generation: 1 },
        status: { observedGeneration: 1, conditions },
      };
      expect((await healthOf(object)).split(" ")[0]).toBe(want);
    });
  });

  it("is known for every kind with conditions", () => {
    const folder = join(ROOT, "crds");
    const kinds = readdirSync(folder)
      .filter((file) => file.endsWith(".yaml"))
      .flatMap((file) => objectsOf(readFileSync(join(folder, file), "utf8")))
      .map(
        ({ spec }) => spec as { readonly group: string; readonly names: { readonly kind: string } },
      )
      .map(({ group, names }) => `${PREFIX}${group}_${names.kind}`)
      // Only programs write a RawstorMap, and no tool waits for it to be Ready.
      .filter((key) => !key.endsWith("_RawstorMap"));
    expect(Object.keys(scripts)).toEqual(expect.arrayContaining(kinds));
  });

  it.each([
    [{ sync: { status: "OutOfSync" } }, "Progressing"],
    [{ sync: { status: "Synced" }, operationState: { phase: "Running" } }, "Progressing"],
    [{ sync: { status: "Synced" } }, "Healthy"],
    [{ sync: { status: "OutOfSync" }, history: [{ id: 0 }] }, "Healthy"],
  ])("of an automated Application that is Healthy with %j is %s", async (rest, want) => {
    const spec = { syncPolicy: { automated: { selfHeal: true } } };
    const status = { health: { status: "Healthy" }, ...rest };
    const application = { apiVersion: "argoproj.io/v1alpha1", kind: "Application", spec, status };
    expect(await healthOf(application)).toMatch(new RegExp(`^${want}`));
  });

  it("of an Application is what Argo CD has found", async () => {
    const application = { apiVersion: "argoproj.io/v1alpha1", kind: "Application" };
    const status = { health: { status: "Degraded", message: "a pod fails" } };
    expect(await healthOf(application)).toBe("Progressing");
    const failing = { ...application, status };
    expect(await healthOf(failing)).toBe("Degraded a pod fails");
  });
});
