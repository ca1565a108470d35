import { readFileSync } from "node:fs";
import { join } from "node:path";

import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import type { NetworkPolicy } from "kubernetes-types/networking/v1.js";
import type { PodDisruptionBudget } from "kubernetes-types/policy/v1.js";
import type { StatefulSet } from "kubernetes-types/apps/v1.js";
import { parse, stringify } from "yaml";

import { MemberStatusSchema, StoreState } from "#api/gen/oaas-admin_pb.ts";
import type { OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { expectGolden } from "#test/support/golden.ts";

import { planTrustUpdate } from "./plan/certificates.ts";
import type { Observed } from "./plan/observed.ts";
import { plan } from "./plan/plan.ts";
import { render, type CollectionChild } from "./render.ts";

const folder = join(import.meta.dirname, "testdata");
const defaults = { image: "oaas-operator.local/odgm:dev", systemNamespace: "oaas-system" };
const now = new Date("2030-01-01T00:00:00Z");

function observe(name: string, spec: Partial<OdgmCollection["spec"]> = {}): Observed {
  const document = parse(readFileSync(join(folder, name), "utf8")) as OdgmCollection;
  const metadata = { ...document.metadata, name: document.metadata.name ?? "", namespace: "shop" };
  return {
    collection: {
      ...document,
      metadata: { ...metadata, uid: "c-uid" },
      spec: { ...document.spec, ...spec },
    },
    pods: [],
    claims: [],
    identity: {
      identity: "c-uid",
      collection: document.spec.collection,
      members: new Map([[0, { kind: "formatted", incarnation: "i0" }]]),
    },
    trust: { clusterUid: "cluster", bundle: "b", issuer: "i" },
    certificate: { renewAtMs: now.getTime() + 1000, bundle: "b", issuer: "i" },
    members: new Map(),
    targets: new Map(),
  };
}

function children(observed: Observed): readonly CollectionChild[] {
  const rendered = render(observed, plan(observed, now), defaults);
  if ("refused" in rendered) throw new Error(rendered.refused.message);
  if ("held" in rendered) throw new Error(rendered.held.message);
  return rendered;
}

/** The child of this kind, as the API server would see it. */
function childOf<T>(found: readonly CollectionChild[], kind: string): T {
  const child = found.find(({ object }) => object.kind === kind);
  if (child === undefined) throw new Error(`no ${kind}`);
  return child.object as unknown as T;
}

const setOf = (observed: Observed) => childOf<StatefulSet>(children(observed), "StatefulSet");

describe("render goldens", () => {
  it.each(["minimal", "full", "memory"])("%s", (name) => {
    const text = children(observe(`${name}.yaml`))
      .map((child) => stringify(child, { lineWidth: 100, aliasDuplicateObjects: false }))
      .join("---\n");
    expectGolden(text, join(folder, `${name}.golden.yaml`));
  });

  it("renders the same bytes again", () => {
    const once = JSON.stringify(children(observe("full.yaml")));
    expect(JSON.stringify(children(observe("full.yaml")))).toBe(once);
  });
});

describe("deletionPolicy", () => {
  it.each(["Retain", "Delete"] as const)(
    "%s leaves claims and the identity record alone",
    (deletionPolicy) => {
      const found = children(observe("minimal.yaml", { deletionPolicy }));
      const { object: _object, ...record } =
        found.find(({ object }) => object.kind === "ConfigMap") ?? {};
      expect(record).toEqual({
        ownership: "Label",
        prune: "Keep",
        adopt: true,
        prerequisite: true,
      });
      const { spec } = childOf<StatefulSet>(found, "StatefulSet");
      expect(spec?.persistentVolumeClaimRetentionPolicy).toEqual({
        whenDeleted: "Retain",
        whenScaled: "Retain",
      });
    },
  );
});

describe("pods", () => {
  it("are never restarted or ordered by the StatefulSet", () => {
    const { spec } = setOf(observe("minimal.yaml"));
    expect(spec?.updateStrategy).toEqual({ type: "OnDelete" });
    expect(spec?.podManagementPolicy).toBe("Parallel");
  });

  it("are told nothing that changes while they run, so that no route restarts them", () => {
    const routes = [{ name: "f", url: "http://f.example:80" }];
    const template = (spec: Partial<OdgmCollection["spec"]>) =>
      JSON.stringify(setOf(observe("minimal.yaml", spec)).spec?.template);
    expect(template({ routes, partitions: 8, options: [{ name: "a", value: "b" }] })).toBe(
      template({}),
    );
  });

  it("are none at rest, and claims and record stay wanted", () => {
    const found = children(observe("minimal.yaml", { nodes: 0 }));
    const { spec } = childOf<StatefulSet>(found, "StatefulSet");
    expect(spec?.replicas).toBe(0);
    expect(spec?.volumeClaimTemplates).toHaveLength(1);
    expect(childOf<{ data: object }>(found, "ConfigMap").data).toMatchObject({ "member-0": "i0" });
  });

  it("may be drained one at a time, and none while a store is in trouble", () => {
    const allowed = (observed: Observed) =>
      childOf<PodDisruptionBudget>(children(observed), "PodDisruptionBudget").spec?.maxUnavailable;
    const observed = observe("minimal.yaml");
    expect(allowed(observed)).toBe(1);
    const foreign = create(MemberStatusSchema, {
      storeState: StoreState.FOREIGN,
      storeMessage: "of another collection",
    });
    const target = { ordinal: 0, address: "10.0.0.1:8082", identity: "" };
    const members = new Map([[0, { kind: "known", status: foreign } as const]]);
    expect(allowed({ ...observed, members, targets: new Map([[0, target]]) })).toBe(0);
  });
});

describe("pods that are not ready", () => {
  const policy = (observed: Observed) =>
    childOf<PodDisruptionBudget>(children(observed), "PodDisruptionBudget").spec
      ?.unhealthyPodEvictionPolicy;
  const pods = [0, 1].map((ordinal) => ({
    name: `cart-${ordinal}`,
    uid: `p${ordinal}`,
    ordinal,
    ready: ordinal === 1,
    revision: "r",
    deleting: false,
  }));
  const lost = { storeState: StoreState.REFUSED, storeMessage: "suspect" };
  const seen = (name: string): Observed => ({
    ...observe(name, { nodes: 2 }),
    pods,
    members: new Map([[0, { kind: "known", status: create(MemberStatusSchema, lost) }]]),
    targets: new Map([[0, { ordinal: 0, address: "10.0.0.1:8082", identity: "" }]]),
  });

  it("hold up no drain while what they store stays on its volume", () => {
    expect(policy(seen("minimal.yaml"))).toBe("AlwaysAllow");
  });

  it("stay while their memory may hold the last copy", () => {
    expect(policy(seen("memory.yaml"))).toBe("IfHealthyBudget");
  });

  it("count like the others while the budget is whole", () => {
    expect(policy(observe("minimal.yaml"))).toBe("IfHealthyBudget");
  });
});

describe("where a namespace refuses everything else", () => {
  it("members hear programs beside them, the gateway, each other, backups and the operator", () => {
    const { spec } = childOf<NetworkPolicy>(children(observe("minimal.yaml")), "NetworkPolicy");
    const rules = (spec?.ingress ?? []).map(({ from, ports }) => ({
      port: ports?.[0]?.port,
      from: (from ?? []).map(({ namespaceSelector, podSelector }) => [
        Object.values(namespaceSelector?.matchLabels ?? {}).join(),
        Object.values(podSelector?.matchLabels ?? {}).join(),
      ]),
    }));
    const gateway = ["oaas-system", "gateway"];
    expect(rules).toEqual([
      { port: 8080, from: [["", ""], gateway] },
      { port: 8081, from: [["", expect.stringContaining("odgm")], ["", "odgm-job"], gateway] },
      { port: 8082, from: [["oaas-system", "oaas-operator"]] },
      { port: 9090, from: [] },
    ]);
  });

  it("data and backup pods get egress rules only on request", () => {
    const observed = observe("minimal.yaml");
    const policies = (egressRules: boolean) =>
      (render(observed, plan(observed, now), { ...defaults, egressRules }) as CollectionChild[])
        .filter(({ object }) => object.kind === "NetworkPolicy")
        .map(({ object }) => (object as NetworkPolicy).spec)
        .map((spec) => [spec?.podSelector?.matchLabels?.[component], spec?.policyTypes]);
    const component = "app.kubernetes.io/component";
    expect(policies(false)).toEqual([["odgm", ["Ingress"]]]);
    expect(policies(true)).toEqual([
      ["odgm", ["Ingress", "Egress"]],
      ["odgm-job", ["Egress"]],
    ]);
  });
});

describe("nothing is touched", () => {
  it.each([
    ["refused", { replicas: 2 }, { refused: { path: "spec.replicas" } }],
    ["suspended", { suspend: true }, { held: { reason: "Suspended" } }],
  ])("when %s", (_name, spec, want) => {
    const observed = observe("minimal.yaml", spec);
    expect(render(observed, plan(observed, now), defaults)).toMatchObject(want);
  });

  it("before the CA is known", () => {
    const { trust: _trust, ...observed } = observe("minimal.yaml");
    expect(render(observed, plan(observed, now), defaults)).toMatchObject({
      held: { reason: "WaitingForDependency" },
    });
  });
});

describe("what the operator was told", () => {
  const told = { ...defaults, imagePullSecrets: ["registry"], storageClass: "fast" };
  const setWith = (observed: Observed): StatefulSet["spec"] => {
    const rendered = render(observed, plan(observed, now), told) as readonly CollectionChild[];
    return childOf<StatefulSet>(rendered, "StatefulSet").spec;
  };

  it("names the Secrets of the image and the class of new claims", () => {
    const spec = setWith(observe("minimal.yaml"));
    expect(spec?.template.spec?.imagePullSecrets).toEqual([{ name: "registry" }]);
    expect(spec?.volumeClaimTemplates?.[0]?.spec?.storageClassName).toBe("fast");
  });

  it("does not change the class of a StatefulSet that exists: the API server would refuse it", () => {
    const made = { ...observe("minimal.yaml"), set: { replicas: 1 } };
    expect(setWith(made)?.volumeClaimTemplates?.[0]?.spec?.storageClassName).toBeUndefined();
    const slow = { ...made, set: { replicas: 1, claimClass: "slow" } };
    expect(setWith(slow)?.volumeClaimTemplates?.[0]?.spec?.storageClassName).toBe("slow");
  });

  it("yields to the class that the collection names", () => {
    const own = observe("minimal.yaml", { storage: { class: "mine" } });
    expect(setWith(own)?.volumeClaimTemplates?.[0]?.spec?.storageClassName).toBe("mine");
  });
});

describe("File keys", () => {
  const classOf = (secret: string, type: "File" | "String") => ({
    keys: [{ name: "picture", type }],
    files: { bucket: "pictures", secretRef: { name: secret } },
  });
  const podOf = (found: readonly CollectionChild[]) =>
    childOf<StatefulSet>(found, "StatefulSet").spec?.template.spec;

  it("a bucket without such a key changes no pod", () => {
    const unused = observe("minimal.yaml", { resolvedClass: classOf("one", "String") });
    expect(podOf(children(unused))).toEqual(podOf(children(observe("minimal.yaml"))));
  });

  it("pods mount the Secret of each of their classes once, and start without it", () => {
    const observed = observe("minimal.yaml", { resolvedClass: classOf("two", "File") });
    const classes = ["one", "two"].map((secret) => ({
      collection: observe("minimal.yaml", { resolvedClass: classOf(secret, "File") }).collection,
      owner: undefined,
      isAddressElsewhere: false,
    }));
    const pod = podOf(
      render(observed, plan(observed, now), defaults, classes) as CollectionChild[],
    );
    expect(pod?.volumes?.slice(0, 2)).toMatchObject([
      { name: "files-0", secret: { secretName: "one", optional: true } },
      { name: "files-1", secret: { secretName: "two", optional: true } },
    ]);
    expect(
      pod?.containers[0]?.volumeMounts?.filter(({ name }) => name.startsWith("files")),
    ).toEqual([
      { name: "files-0", mountPath: "/file-secrets/one", readOnly: true },
      { name: "files-1", mountPath: "/file-secrets/two", readOnly: true },
    ]);
    const folder = { name: "ODGM_FILE_SECRETS_DIR", value: "/file-secrets" };
    expect(pod?.containers[0]?.env).toContainEqual(folder);
  });

  it("Mst shards refuse them", () => {
    const spec = { resolvedClass: classOf("one", "File"), shardType: "Mst" } as const;
    expect(() => children(observe("minimal.yaml", spec))).toThrow("File needs one writer");
  });
});

describe("a private collection", () => {
  const observed = observe("minimal.yaml", { private: true, shardType: "Raft" });
  const { name } = observed.collection.metadata;
  const members = `spiffe://cluster/ns/shop/odgm/${name}`;
  const clients = `spiffe://cluster/ns/shop/odgm-client/${name}`;

  it("admits its own clients in place of the gateway, and no pod on the data port", () => {
    const found = children(observed);
    const pod = childOf<StatefulSet>(found, "StatefulSet").spec?.template.spec;
    const env = pod?.containers[0]?.env;
    expect(env).toContainEqual({ name: "ODGM_PRIVATE", value: "true" });
    expect(env).toContainEqual({ name: "ODGM_LINK_IDENTITIES", value: `${members},${clients}` });
    const ingress = childOf<NetworkPolicy>(found, "NetworkPolicy").spec?.ingress ?? [];
    expect(ingress.map(({ ports }) => ports?.[0]?.port)).toEqual([8081, 8082, 9090]);
    const podSelector = { matchLabels: { "oaas.io/client-of": name } };
    expect(ingress[0]?.from).toContainEqual({ podSelector });
    expect(JSON.stringify(ingress)).not.toContain("gateway");
  });

  it("gives its clients new CAs even while it is refused", () => {
    const updated = (bundle: string) => {
      const clientCertificate = { renewAtMs: Infinity, bundle, issuer: "i" };
      return planTrustUpdate({ ...observed, clientCertificate }, now);
    };
    const call = expect.objectContaining({ secretName: `${name}-client-cert` });
    expect(updated("outdated")).toContainEqual(call);
    expect(updated("b")).not.toContainEqual(call);
  });

  it("gets a client certificate, which is renewed when it is due", () => {
    const issued = (renewAtMs?: number) => {
      const found =
        renewAtMs === undefined
          ? {}
          : { clientCertificate: { renewAtMs, bundle: "b", issuer: "i" } };
      const { calls } = plan({ ...observed, ...found }, now);
      return calls.filter(({ kind }) => kind === "issue-certificate");
    };
    const call = {
      kind: "issue-certificate",
      secretName: `${name}-client-cert`,
      identity: clients,
      extra: { "server-identity": members },
    };
    expect(issued()).toEqual([call]);
    expect(issued(now.getTime() + 1)).toEqual([]);
    expect(issued(now.getTime())).toEqual([call]);
  });
});
