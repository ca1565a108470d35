// The life of a release on an API server: installed, upgraded, uninstalled, and every form of it
// accepted. There are no nodes, so no pod runs.
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";
import { parseDocument } from "yaml";

import { waitForCrds } from "#hack/cluster/crds.ts";
import { openControlPlane, type Cluster } from "#hack/cluster/index.ts";

import { UnpackedRelease, VALUES } from "./unpacked.ts";

jest.setTimeout(300_000);

const MANAGER = "--field-manager=admin";

let release: UnpackedRelease;
let cluster: Cluster;

beforeAll(async () => {
  release = await UnpackedRelease.make();
  cluster = await openControlPlane("release");
});

afterAll(async () => {
  await cluster?.down();
  await release?.remove();
});

describe("a release in a cluster", () => {
  const inCluster = ["--namespace", "oaas-system"];
  const helm = (...args: readonly string[]): Promise<string> =>
    release.helm(args, cluster.kubeconfigPath);
  const get = async (...args: readonly string[]): Promise<string> =>
    (await cluster.kubectl(["get", ...args])).stdout;

  // This needs a cluster without the CRDs, as does the next test. Deleting them in between can take
  // minutes, so it has a control plane of its own.
  it("with requireRules installs the Environment with its CRD, and upgrades it", async () => {
    const own = await openControlPlane("release-hook");
    const path = "jsonpath={.spec.requireRules}";
    const requiredAfter = async (verb: string, value: string): Promise<string> => {
      const values = ["--create-namespace", "--set", `requireRules=${value}`];
      await release.helm(
        [verb, "oaas", release.chart, ...inCluster, ...values],
        own.kubeconfigPath,
      );
      return (await own.kubectl(["get", "environment", "default", "-o", path])).stdout;
    };
    try {
      expect(await requiredAfter("install", "true")).toBe("true");
      expect(await requiredAfter("upgrade", "false")).toBe("false");
    } finally {
      await own.down();
    }
  });

  it("is installed with one command", async () => {
    await helm("install", "oaas", release.chart, ...inCluster, "--create-namespace");
    expect(await get("deploy", "-A", "-o", "name")).toContain("deployment.apps/oaas-operator");
    await waitForCrds(cluster);
  });

  it("is upgraded, CRDs as well, and what an admin has made and edited stays", async () => {
    const environment = { apiVersion: "oaas.io/v1alpha1", kind: "Environment" };
    const apply = ["apply", "--server-side", MANAGER, "-f", "-"];
    const edit = (tier: string): Promise<unknown> => {
      const input = { ...environment, metadata: { name: "default" }, spec: { tier } };
      return cluster.kubectl(apply, { input: JSON.stringify(input) });
    };
    await edit("Cloud");
    await edit("Edge");
    const path = join(release.chart, "templates", "crds", "environments.oaas.io.yaml");
    const [head = "", ...lines] = (await readFile(path, "utf8")).split("\n");
    const crd = parseDocument(lines.slice(0, -2).join("\n"));
    const column = { name: "Added", type: "string", jsonPath: ".spec.tier" };
    const version = ["spec", "versions", 0, "additionalPrinterColumns"];
    crd.addIn(version, column);
    await writeFile(path, `${head}\n${crd.toString()}{{- end }}\n`);
    const values = await release.writeValues({ gateway: { replicas: 3 } });
    await helm("upgrade", "oaas", release.chart, ...inCluster, "--values", values);
    const columns = "jsonpath={.spec.versions[0].additionalPrinterColumns[*].name}";
    expect(await get("crd", "environments.oaas.io", "-o", columns)).toContain("Added");
    expect(await get("environment", "default", "-o", "jsonpath={.spec.tier}")).toBe("Edge");
    const replicas = ["-n", "oaas-system", "-o", "jsonpath={.spec.replicas}"];
    expect(await get("deploy", "gateway", ...replicas)).toBe("3");
  });

  it("goes back to the release before, and what an admin has made stays", async () => {
    await helm("rollback", "oaas", "1", ...inCluster);
    const columns = "jsonpath={.spec.versions[0].additionalPrinterColumns[*].name}";
    expect(await get("crd", "environments.oaas.io", "-o", columns)).not.toContain("Added");
    expect(await get("environment", "default", "-o", "jsonpath={.spec.tier}")).toBe("Edge");
  });

  it("is uninstalled without CRDs, objects and namespaces, and installed again", async () => {
    await helm("uninstall", "oaas", ...inCluster);
    expect(await get("deploy", "-A", "-o", "name")).toBe("");
    expect(await get("environment", "-o", "name")).toContain("default");
    expect(await get("namespace", "-o", "name")).toContain("rawstor-system");
    await helm("install", "oaas", release.chart, ...inCluster);
    await helm("uninstall", "oaas", ...inCluster);
  });

  it("is accepted in every form, to the last field", async () => {
    const strict = ["apply", "--server-side", "--force-conflicts", "--dry-run=server"];
    const accept = async (...source: readonly string[]): Promise<void> => {
      await cluster.kubectl([...strict, "--validate=strict", ...source]);
    };
    await cluster.kubectl(["create", "namespace", "rawstor-csi"]);
    for (const file of ["crds.yaml", "install.yaml", "csi.yaml", "quickstart.yaml"]) {
      await accept("-f", release.path(file));
    }
    for (const base of ["crds", "overlays/production", "csi", "optional/ingress"]) {
      await accept("-k", release.path("kustomize", base));
    }
    // Leave out monitoring and gateway, whose kinds are not ours and are not installed here.
    const { monitoring: _, gateway, ...ours } = VALUES;
    const values = {
      ...ours,
      gateway: { ...gateway, httpRoute: { enabled: false }, tls: { secretName: "server" } },
      networkPolicy: { gateway: [], gatewayTls: [], ost: [], metrics: [{ podSelector: {} }] },
    };
    const path = join(release.folder, "all.yaml");
    await writeFile(path, await release.template("--values", await release.writeValues(values)));
    await accept("-f", path);
  });
});
