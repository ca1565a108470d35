// Bundles from the user's ConfigMaps to the volumes of pods, on a fake API server.

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import { CLASS_RUNTIME, ENVIRONMENT, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import type { ClassRuntime } from "#api/oaas/v1alpha1/index.ts";
import { BUNDLE_PART_BYTES } from "#api/workload/oaas/classes/bundle.ts";
import { keyOf, KINDS, Manager, type KubeObject } from "#controllers/runtime/index.ts";
import {
  conditionsOf,
  FakeApiServer,
  fakeWorld,
  memoryLogger,
  seededRng,
  settle,
} from "#controllers/runtime/testing/index.ts";

import { KubeBundlePort } from "./bundle-port.ts";
import { COLLECTIONS, RUNTIMES } from "./observe.ts";
import { byRevision } from "./plan/replica-sets.ts";
import { classRuntimeController } from "./reconcile.ts";
import type { TestBundle } from "./testing/bundles.ts";
import {
  bundledRuntime,
  digestAtOnce,
  mountedModule,
  rollOut,
  testBundle,
} from "./testing/bundles.ts";

const CART = { namespace: "default", name: "cart" };
const V1 = testBundle("version 1", 3);
const V2 = testBundle("version 2", 2);
const V3 = testBundle("version 3", 2);

let server: FakeApiServer;
let manager: Manager;
let advance: (ms: number) => Promise<void>;
let stop: () => Promise<void>;

beforeEach(() => {
  const { clock } = fakeWorld();
  server = new FakeApiServer({ clock, kinds: [CLASS_RUNTIME, ODGM_COLLECTION, ENVIRONMENT] });
  const parts = {
    cluster: server,
    logger: memoryLogger(),
    clock,
    timers: clock,
    rng: seededRng(1),
  };
  manager = new Manager({ name: "operator", identity: "pod-0", freezeObjects: true, ...parts });
  const port = new KubeBundlePort(manager.client, digestAtOnce);
  const defaults = { systemNamespace: "oaas-system", runnerImage: "runner:1" };
  manager.add(classRuntimeController(defaults, undefined, undefined, port));
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  advance = (ms) => clock.advance(ms);
  stop = async () => {
    stopping.abort();
    for (let turn = 0; turn < 10; turn += 1) await settle().then(() => clock.advance(5_000));
    await running;
  };
});
afterEach(() => stop());

/** Applies the objects one by one; the operator and Kubernetes finish their work after each. */
async function apply(...objects: readonly (KubeObject | undefined)[]): Promise<void> {
  for (const object of objects) {
    if (object !== undefined) {
      server.userApply(object.kind === "ConfigMap" ? KINDS.ConfigMap : RUNTIMES, object);
    }
    await advance(5_000);
    rollOut(server);
    await advance(5_000);
  }
}

const deploy = ({ parts, bundle }: TestBundle) => apply(...parts, bundledRuntime(bundle));
const template = () => server.readAll(KINDS.Deployment)[0]?.spec?.template;
const running = () => mountedModule(server, template());
const condition = (type: string) =>
  conditionsOf(server.read(RUNTIMES, CART) ?? {}).find((one) => one.type === type);
const copies = () =>
  server.readAll(KINDS.ConfigMap).filter(({ metadata }) => metadata.labels?.[LABELS.bundleCopyFor]);
const withContent = (part: KubeObject | undefined, bytes: Buffer) =>
  ({ ...part, binaryData: { part: bytes.toString("base64") } }) as KubeObject;

describe("an image", () => {
  const image = { reference: "shop:1", sha256: V1.bundle.sha256, methodTimeoutMs: 600_000 };
  const resources = { limits: { memory: "1Gi" } };
  const withImage = (): KubeObject => {
    const runtime = bundledRuntime(V1.bundle) as ClassRuntime;
    const code = { image, resources, imagePullSecrets: [{ name: "shop" }] };
    const functions = runtime.spec.functions?.map((fn) => ({ ...fn, provision: { code } }));
    return { ...runtime, spec: { ...runtime.spec, functions } } as KubeObject;
  };

  it("checks and serves the class with a copy of the operator's runner", async () => {
    await apply(withImage());
    const command = ["node", "/oaas-runner/main.mjs"];
    const volumeMounts = expect.arrayContaining([
      { name: "oaas-runner", mountPath: "/oaas-runner" },
    ]);
    const args = ["check", "/app", "/compiled", "--bundle", image.sha256, "--image"];
    expect(template()?.spec).toMatchObject({
      initContainers: [
        { image: "runner:1", args: ["install", "/oaas-runner"], resources, volumeMounts },
        { name: "check", image: "shop:1", command, args, resources, volumeMounts },
      ],
      containers: [{ image: "shop:1", command, args: ["serve", "/compiled"], volumeMounts }],
      imagePullSecrets: [{ name: "shop" }],
      terminationGracePeriodSeconds: 615,
    });
  });
});

describe("a bundle", () => {
  it("is mounted from immutable copies, part by part", async () => {
    await deploy(V1);
    expect([running(), condition("Ready")?.status]).toEqual(["version 1", "True"]);
    expect(copies().map(({ immutable }) => immutable)).toEqual([true, true, true]);
    const { initContainers, volumes = [] } = template()?.spec ?? {};
    const args = ["check", "/source", "/compiled", "--bundle", V1.bundle.sha256, "--parts", "3"];
    expect(initContainers?.[0]?.args).toEqual(args);
    const files = volumes.flatMap(({ projected }) => projected?.sources ?? []);
    expect(files.map(({ configMap }) => configMap?.items)).toEqual(
      [0, 1, 2].map((index) => [{ key: "part", path: `bundle.${index}` }]),
    );
  });

  it("gives terminating pods the time of its longest method", async () => {
    await deploy(V1);
    const before = template()?.spec?.terminationGracePeriodSeconds;
    await apply(bundledRuntime({ ...V1.bundle, methodTimeoutMs: 600_000 }));
    expect([before, template()?.spec?.terminationGracePeriodSeconds]).toEqual([40, 615]);
  });

  it("is fetched once, and no cache holds its content", async () => {
    const annotated = V1.parts.map((part) => {
      const applied = { "kubectl.kubernetes.io/last-applied-configuration": JSON.stringify(part) };
      const annotations = { ...part.metadata.annotations, ...applied };
      return { ...part, metadata: { ...part.metadata, annotations } };
    });
    await deploy({ ...V1, parts: annotated });
    await apply(bundledRuntime(V1.bundle, { requirements: { latencyMs: 100 } }));
    const fetched = server.log.filter(
      ({ method, path }) => method === "GET" && /configmaps\/./.test(path),
    );
    expect(fetched).toHaveLength(3);
    const cached = manager.clusters.home.informers.all
      .filter(({ kind }) => kind.kind === "ConfigMap")
      .flatMap(({ store }) => [...store.values()]);
    expect(cached).toHaveLength(6);
    expect(JSON.stringify(cached)).not.toContain("binaryData");
  });

  it("is not copied for a suspended runtime, and not needed by a disabled one", async () => {
    await apply(...V1.parts, bundledRuntime(V1.bundle, { suspend: true }));
    expect(copies()).toEqual([]);
    await apply(bundledRuntime(V2.bundle, { state: "Disabled" }));
    expect(condition("Ready")).toMatchObject({ status: "True", reason: "Disabled" });
  });
});

describe("copies", () => {
  const revisions = () =>
    server
      .readAll(KINDS.ReplicaSet)
      .map(({ spec }) => mountedModule(server, spec?.template))
      .toSorted();

  it("keep the code of each ReplicaSet after Git has moved on, and are deleted with it", async () => {
    await deploy(V1);
    await deploy(V2);
    for (const part of V1.parts) server.userDelete(KINDS.ConfigMap, keyOf(part));
    await apply(undefined);
    expect(revisions()).toEqual(["version 1", "version 2"]);
    expect(condition("Ready")?.status).toBe("True");
    await deploy(V3);
    expect([revisions(), copies().length]).toEqual([["version 2", "version 3"], 4]);
    server.userDelete(RUNTIMES, CART);
    await apply(undefined);
    expect(copies()).toEqual([]);
  });

  it("stay while the cache of ReplicaSets lags", async () => {
    await apply(undefined);
    server.holdWatches(KINDS.ReplicaSet);
    await deploy(V1);
    await deploy(V2);
    expect(revisions()).toEqual(["version 1", "version 2"]);
  });

  it("are made again after a deletion, also from parts of another compression", async () => {
    const module = "version 1 ".repeat(50);
    await deploy(testBundle(module, 3, 9));
    await apply(...testBundle(module, 3, 0).parts);
    server.userDelete(KINDS.ConfigMap, {
      namespace: "default",
      name: copies()[1]?.metadata.name ?? "",
    });
    await apply(undefined);
    expect(running()).toBe(module);
  });

  it("never replace another owner's ConfigMap", async () => {
    await deploy(V1);
    const key = { namespace: "default", name: copies()[0]?.metadata.name ?? "" };
    server.userDelete(KINDS.ConfigMap, key);
    await apply({
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: key,
      data: { a: "b" },
    } as KubeObject);
    expect(server.read(KINDS.ConfigMap, key)?.data).toEqual({ a: "b" });
    expect(condition("Ready")?.message).toContain(`${key.name} exists and is not the operator's`);
  });

  it("that a quota refuses are reported, and the old version serves until they can be made", async () => {
    await deploy(V1);
    const body = {
      kind: "Status",
      code: 403,
      reason: "Forbidden",
      message: "exceeded quota: maps",
    };
    server.intercept = ({ method, path }) =>
      method === "POST" && path.endsWith("/configmaps")
        ? { kind: "answer", status: 403, body }
        : undefined;
    await deploy(V2);
    expect(running()).toBe("version 1");
    expect(condition("Ready")).toMatchObject({
      reason: "ApplyFailed",
      message: expect.stringContaining("exceeded quota"),
    });
    server.intercept = () => undefined;
    await advance(60_000);
    expect(running()).toBe("version 2");
  });
});

describe("code that cannot be rolled out", () => {
  const env = [{ name: "NEW", value: "1" }];
  const runtimeWith = (code: object, call: string, fn: object = {}) => {
    const functions = [{ name: "Cart.code", provision: { code }, ...fn }];
    const spec = { class: "shop.Cart", functions, resolvedClass: { allow: { call } } };
    return { ...bundledRuntime(V1.bundle), spec } as KubeObject;
  };
  const source = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { namespace: "default", name: "code", labels: { [LABELS.classSource]: "" } },
    data: { empty: "" },
  } as KubeObject;
  const refuseCopies = () => {
    const body = { kind: "Status", code: 403, reason: "Forbidden", message: "exceeded quota" };
    server.intercept = ({ method, path }) =>
      method === "POST" && path.endsWith("/configmaps")
        ? { kind: "answer", status: 403, body }
        : undefined;
    return apply(...V2.parts);
  };
  const damage = () => apply(withContent(V2.parts[0], Buffer.alloc(5)), V2.parts[1]);
  const inSource = (key: string) => ({ configMapKeyRef: { name: "code", key } });

  it.each([
    ["missing parts", { bundle: V2.bundle }, () => apply(), "NotFound"],
    ["damaged parts", { bundle: V2.bundle }, damage, "Invalid"],
    ["a quota on copies", { bundle: V2.bundle }, refuseCopies, "ApplyFailed"],
    ["a missing source", inSource("absent"), () => apply(source), "NotFound"],
    ["an empty source", inSource("empty"), () => apply(source), "Invalid"],
  ])("because of %s keeps its pods, and delays no rule", async (_why, code, prepare, reason) => {
    await apply(...V1.parts, runtimeWith({ bundle: V1.bundle }, "true"));
    const before = server.readAll(KINDS.Deployment).map(({ spec }) => spec);
    await prepare();
    await apply(runtimeWith({ ...code, env }, "false"));
    expect(server.readAll(COLLECTIONS)[0]?.spec.resolvedClass?.allow).toEqual({ call: "false" });
    // The route of a class without data gets its rules only from an accepted generation.
    expect(server.read(RUNTIMES, CART)?.status?.acceptedGeneration).toBe(2);
    expect(server.readAll(KINDS.Deployment).map(({ spec }) => spec)).toEqual(before);
    expect(running()).toBe("version 1");
    expect(condition("Ready")).toMatchObject({ status: "False", reason });
  });

  it("gets no Deployment at first", async () => {
    await apply(runtimeWith({ bundle: V1.bundle }, "false"));
    expect([template(), server.readAll(COLLECTIONS).length]).toEqual([undefined, 1]);
    await apply(...V1.parts);
    expect(running()).toBe("version 1");
  });

  it("is not rolled back for the failure of the version before it", async () => {
    await deploy(V1);
    await deploy(V2);
    const [good] = byRevision(server.readAll(KINDS.ReplicaSet)).slice(1);
    const key = { namespace: "default", name: good?.metadata?.name ?? "" };
    server.userPatch(KINDS.ReplicaSet, key, { status: { readyReplicas: 1 } }, "status", "kcm");
    await apply(bundledRuntime(V3.bundle));
    const stuck = { type: "Progressing", status: "False", reason: "ProgressDeadlineExceeded" };
    const status = { readyReplicas: 0, availableReplicas: 0, conditions: [stuck] };
    for (const one of server.readAll(KINDS.Deployment)) {
      server.userPatch(KINDS.Deployment, keyOf(one), { status }, "status", "kcm");
    }
    await apply(undefined);
    expect(server.read(RUNTIMES, CART)?.status?.functions?.[0]?.rollback).toBeUndefined();
  });

  it("is not recorded as deployed for a function that scales to zero", async () => {
    const sleepy = (bundle: object) => runtimeWith({ bundle }, "true", { scale: { min: 0 } });
    const applied = () =>
      server.readAll(KINDS.Deployment)[0]?.metadata.annotations?.[ANNOTATIONS.appliedEdit];
    await apply(...V1.parts, sleepy(V1.bundle));
    const before = applied();
    await apply(sleepy(V2.bundle));
    expect(applied()).toBe(before);
    await apply(...V2.parts);
    expect(applied()).not.toBe(before);
  });
});

describe("while the old version serves", () => {
  const [first, second] = V2.parts;
  const [, name] = V2.bundle.parts;
  const path = "spec.functions[0].provision.code.bundle";

  beforeEach(() => deploy(V1));

  it.each([["012"], ["021"], ["102"], ["120"], ["201"], ["210"]])(
    "the parts and the spec of the next may arrive in the order %s, after a part was pruned",
    async (order) => {
      server.userDelete(KINDS.ConfigMap, { namespace: "default", name: V1.bundle.parts[2] ?? "" });
      const objects = [first, second, bundledRuntime(V2.bundle)];
      const seen: unknown[] = [];
      for (const at of order) {
        await apply(objects[Number(at)]);
        seen.push(running());
      }
      expect(seen).toEqual(["version 1", "version 1", "version 2"]);
      expect(condition("Ready")?.status).toBe("True");
    },
  );

  it("status names a part of another version, or a missing one", async () => {
    await apply(first, bundledRuntime(V2.bundle));
    const [was, wanted] = [V1, V2].map(({ bundle }) => bundle.sha256.slice(0, 12));
    expect(condition("Ready")).toMatchObject({
      reason: "NotFound",
      message: `${path}.parts[1]: ConfigMap ${name} is a part of bundle ${was}, not of ${wanted}`,
    });
    server.userDelete(KINDS.ConfigMap, { namespace: "default", name: name ?? "" });
    await apply(undefined);
    expect(condition("Ready")?.message).toContain(`parts[1]: there is no ConfigMap ${name}`);
    expect(condition("Stalled")).toBeUndefined();
  });

  const annotations = { [ANNOTATIONS.bundleSha256]: V2.bundle.sha256 };
  const relabelled = V3.parts.map((part) => ({
    ...part,
    metadata: { ...part.metadata, annotations },
  }));

  it.each([
    ["other content", relabelled, `the parts have the digest ${V3.bundle.sha256}`],
    [
      "a short part",
      [withContent(first, Buffer.alloc(5)), second],
      `${V2.bundle.parts[0]} has only 5 of`,
    ],
    ["an empty part", [first, withContent(second, Buffer.alloc(0))], `${name} has 0 bytes`],
    [
      "a part that is too large",
      [first, withContent(second, Buffer.alloc(BUNDLE_PART_BYTES + 1))],
      `${name} has ${BUNDLE_PART_BYTES + 1} bytes`,
    ],
  ])(
    "a bundle with %s is refused, and not fetched again until a part changes",
    async (_name, parts, why) => {
      await apply(...parts, bundledRuntime(V2.bundle));
      expect(condition("Stalled")).toMatchObject({
        reason: "Invalid",
        message: expect.stringContaining(why),
      });
      expect([running(), copies().length]).toEqual(["version 1", 3]);
      server.log.length = 0;
      await apply(bundledRuntime(V2.bundle, { requirements: { latencyMs: 100 } }));
      expect(server.log.filter((request) => /configmaps\/./.test(request.path))).toEqual([]);
      await apply(...V2.parts);
      expect([running(), condition("Stalled")]).toEqual(["version 2", undefined]);
    },
  );
});
