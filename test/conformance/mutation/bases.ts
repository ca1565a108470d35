// The specs that are mutated: samples, and the documents of the controllers' tests that set every
// served field. Facts about values that a schema cannot express are stated here, each with its
// reason.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { parseAllDocuments } from "yaml";

import type { Macro, OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";
import { testBundle } from "#controllers/class-runtime/testing/bundles.ts";
import type { KubeObject } from "#controllers/runtime/index.ts";

import { repositoryRoot, type Manifest } from "../kinds/api-server.ts";
import { samples } from "../kinds/samples.ts";

/** A valid spec from which mutations start. */
export interface Base {
  readonly name: string;
  readonly manifest: Manifest;
}

const NAMESPACED = new Set([
  ...["OPackage", "ClassRuntime", "OdgmCollection", "OdgmBackup", "OdgmRestore"],
  "OdgmGroup",
  ...["RawstorVolume", "S3Bucket", "S3Key"],
]);

function documents(path: string): readonly Manifest[] {
  const text = readFileSync(join(repositoryRoot, "controllers", path), "utf8");
  return parseAllDocuments(text).map((document) => document.toJS() as Manifest);
}

function document(path: string): Manifest {
  const [first] = documents(path);
  if (first === undefined) throw new Error(`${path} is empty`);
  return first;
}

const SAMPLES = samples();

function sample(name: string, kind: string): Manifest {
  const found = SAMPLES.find(
    ({ manifest }) => manifest.kind === kind && manifest.metadata.name === name,
  );
  if (found === undefined) throw new Error(`no sample ${name} of ${kind}`);
  if (kind !== "OPackage") return found.manifest;
  // Edition 2 would keep many fields from being taken away.
  return { ...found.manifest, spec: { ...(found.manifest.spec as object), edition: 1 } };
}

/** Returns the spec under a name that is valid everywhere. */
function base(name: string, manifest: Manifest, change: object = {}): Base {
  const { apiVersion, kind, spec } = manifest;
  const metadata = { name };
  return {
    name,
    manifest: { apiVersion, kind, metadata, spec: { ...(spec as object), ...change } },
  };
}

/** Keeps only the first deployment, which is enough for the test and cheaper. */
function onlyFirstDeployment(manifest: Manifest): Manifest {
  const spec = manifest.spec as { readonly deployments: readonly object[] };
  return { ...manifest, spec: { ...spec, deployments: spec.deployments.slice(0, 1) } };
}

/**
 * Moves the package's macros before its other functions, because only the first function is
 * mutated.
 */
function macrosFirst(manifest: Manifest): Manifest {
  const spec = manifest.spec as { readonly functions: readonly { readonly macro?: Macro }[] };
  const macros = spec.functions.flatMap((fn) => {
    if (fn.macro === undefined) return [];
    const steps = fn.macro.steps.map((step) => ({ dependsOn: [], ...step }));
    return [{ ...fn, macro: { ...fn.macro, steps } }];
  });
  const others = spec.functions.filter(({ macro }) => macro === undefined);
  return { ...manifest, spec: { ...spec, functions: [...macros, ...others] } };
}

/**
 * The targets of triggers and timers must exist, so these have their own packages. In one, entries
 * and a schedule come first. In the other, functions and an interval come first.
 */
function listening(first: "entries" | "functions"): Manifest {
  const manifest = sample("quickstart", "OPackage");
  const spec = manifest.spec as { readonly classes: readonly object[] };
  const target = { class: "Log", object: "day", partition: 0, function: "echo" };
  const options = [{ name: "mode", value: "short" }];
  const inOrder = (list: readonly object[]): readonly object[] =>
    first === "entries" ? list : list.toReversed();
  const events = {
    triggers: inOrder([
      { name: "counted", source: { key: "count", events: ["Created"] }, target },
      {
        name: "ended",
        source: { function: "counter", events: ["Completed"] },
        target: { ...target, options },
      },
    ]),
    timers: inOrder([
      { name: "daily", schedule: "0 3 * * *", target: { ...target, options } },
      { name: "often", intervalSeconds: 300, suspend: true, target },
    ]),
  };
  const log = { name: "Log", functions: [{ name: "echo", stateless: true }, { name: "random" }] };
  const classes = [...spec.classes.map((cls) => ({ ...cls, ...events })), log];
  return { ...manifest, spec: { ...spec, classes } };
}

interface Code {
  readonly env: readonly object[];
  readonly envFrom: readonly object[];
  readonly volumes: readonly object[];
}

/** The shop's class that includes its code, with every field set. */
const BASKET = (
  document("opackage/testdata/full.yaml").spec as {
    readonly classes: readonly { readonly name: string; readonly code?: Code }[];
  }
).classes.filter(({ code }) => code !== undefined);

/**
 * One function with that code for each volume. Only the first element of a list is mutated, so
 * every kind of variable and volume comes first in one of these functions.
 */
const CODED = BASKET.flatMap(({ code }) =>
  (code?.volumes ?? []).map((_volume, index) => {
    const { env = [], envFrom = [], volumes = [] } = code ?? {};
    const lists = {
      env: turned(env, index),
      envFrom: turned(envFrom, index),
      volumes: turned(volumes, index),
    };
    const scaled = index === 1 ? { scale: { min: 0, max: 1, idleSeconds: 60 } } : {};
    return [{ name: "basket", provision: { code: { ...code, ...lists, ...scaled } } }];
  }),
);

/** Code in a bundle, whose parts are among the fixtures. */
const BUNDLED = testBundle("export default class Cart {}");
const BUNDLE_CODE = { bundle: { ...BUNDLED.bundle, methodTimeoutMs: 120_000 } };
const BUNDLE_FUNCTIONS = [{ name: "cart", provision: { code: BUNDLE_CODE } }];
const IMAGE_CODE = {
  image: { reference: "cart:1", sha256: BUNDLED.bundle.sha256, methodTimeoutMs: 120_000 },
  imagePullSecrets: [{ name: "registry" }],
};
const IMAGE_FUNCTIONS = [{ name: "cart", provision: { code: IMAGE_CODE } }];

/** Rotates the list so that it begins at the index `from`. */
function turned(list: readonly object[], from: number): readonly object[] {
  const at = list.length === 0 ? 0 : from % list.length;
  return [...list.slice(at), ...list.slice(0, at)];
}

/** Rules, and the settings for callers that need them. */
const GUARDED = document("opackage/testdata/rules.yaml");
const { allow, callers } =
  (document("odgm-collection/testdata/full.yaml").spec as OdgmCollectionSpec).resolvedClass ?? {};

/** A function whose answers become objects, and a class that binds it and has a reference. */
const MAKE = { name: "make", outputClass: "Note", provision: { staticUrl: "http://make:80" } };
const LINKED = {
  functions: [{ name: "make", outputClass: "Note" }],
  references: [{ name: "next", class: "Note", access: "Internal" }],
};
const RELATED = {
  ...LINKED,
  relatedClasses: [
    { name: "Draft", ancestors: ["Note"], partitioning: "Explicit", textKeys: ["title"] },
    { name: "Note" },
    { name: "Page" },
  ],
};

/** The bucket setting has an effect only in a class with a File key. */
const FILED = {
  keys: [{ name: "photo", type: "File" }],
  files: {
    bucket: "photos",
    folder: "shop",
    endpoint: "https://s3.example.com",
    region: "rawstor",
    addressing: "VirtualHosted",
    secretRef: { name: "photos-key" },
    maxSize: "2Gi",
    deleteUnusedAfterDays: 30,
  },
};

const NOTES = { classes: undefined, collections: ["notes"] };
/** A backup without a schedule starts a Job at once, and that Job shows the backup's settings. */
const ONCE = { ...NOTES, schedule: undefined, timeZone: undefined, suspend: undefined };

/** Collections, and backups of them that never run by themselves. */
const BACKED_UP: readonly KubeObject[] = [
  ...["notes", "prices"].map((name) => ({
    apiVersion: "oaas.io/v1alpha1",
    kind: "OdgmCollection",
    metadata: { name, namespace: "default" },
    spec: { collection: `shop.${name}` },
  })),
  ...["nightly", "weekly"].map((name) => ({
    apiVersion: "oaas.io/v1alpha1",
    kind: "OdgmBackup",
    metadata: { name, namespace: "default" },
    spec: { collections: ["notes"], target: { claim: { name } }, suspend: true },
  })),
];

/** The base manifests by kind. Those with the most fields come first. */
export const BASES: Readonly<Record<string, readonly Base[]>> = {
  Environment: [
    base("edge-full", sample("sample-edge", "Environment"), {
      peerAddress: undefined,
      // The packages that are placed here have no rules.
      requireRules: false,
      // Lower availability than the others, so this environment is chosen only for its location.
      availability: "0.9",
    }),
    base("edge-minimal", sample("sample-minimal", "Environment")),
    base("edge-remote", sample("sample-remote", "Environment")),
  ],
  Issuer: [
    base("login-full", sample("sample-full", "Issuer")),
    base("login-minimal", sample("sample-minimal", "Issuer")),
  ],
  OPackage: [
    base("shop", onlyFirstDeployment(document("opackage/testdata/full.yaml"))),
    base("flows", macrosFirst(onlyFirstDeployment(document("opackage/testdata/full.yaml")))),
    base("basket", { ...sample("sample-minimal", "OPackage"), spec: { classes: BASKET } }),
    base("bundled-class", {
      ...sample("sample-minimal", "OPackage"),
      spec: { classes: [{ name: "Cart", code: BUNDLE_CODE }] },
    }),
    base("built-class", {
      ...sample("sample-minimal", "OPackage"),
      spec: { classes: [{ name: "Cart", code: IMAGE_CODE }] },
    }),
    base("linked", sample("sample-minimal", "OPackage"), {
      classes: [{ name: "Note", ...LINKED }, { name: "Page" }],
      functions: [MAKE],
      deployments: [{ name: "note", class: "Note" }],
    }),
    base("bank", GUARDED),
    base("quickstart", sample("quickstart", "OPackage")),
    base("listening", listening("entries")),
    base("timing", listening("functions")),
    base("python", sample("sample-minimal", "OPackage"), {
      classes: [{ name: "Greeter", sdk: "Python" }],
      deployments: [],
    }),
    base("bounded", sample("sample-minimal", "OPackage"), {
      classes: [{ name: "Greeter", consistency: "BoundedStaleness", stalenessBoundSeconds: 15 }],
      deployments: [],
    }),
    base("filed", sample("sample-minimal", "OPackage"), {
      classes: [{ name: "Greeter", ...FILED }],
    }),
    base("greeter", sample("sample-minimal", "OPackage")),
  ],
  ClassRuntime: [
    base("cart", document("class-runtime/testdata/full.yaml")),
    base("flows", macrosFirst(document("class-runtime/testdata/full.yaml"))),
    ...CODED.map((functions, index) =>
      base(`basket-${index}`, sample("sample-minimal", "ClassRuntime"), { functions }),
    ),
    base("bundled", sample("sample-minimal", "ClassRuntime"), { functions: BUNDLE_FUNCTIONS }),
    base("built", sample("sample-minimal", "ClassRuntime"), { functions: IMAGE_FUNCTIONS }),
    base("linked", sample("sample-minimal", "ClassRuntime"), {
      functions: [MAKE],
      resolvedClass: RELATED,
    }),
    // A function's output class has an effect only if its binding names none.
    base("making", sample("sample-minimal", "ClassRuntime"), {
      functions: [MAKE],
      resolvedClass: { ...RELATED, functions: [{ name: "make" }] },
    }),
    base("guarded", sample("sample-minimal", "ClassRuntime"), {
      class: "bank.Account",
      functions: [{ name: "f", provision: { deployment: { image: "example.com/f:1" } } }],
      resolvedClass: { allow, callers, functions: [{ name: "f", allow: "true" }] },
    }),
    base("filed", sample("sample-minimal", "ClassRuntime"), {
      collection: {},
      resolvedClass: FILED,
    }),
    base("account", sample("sample-minimal", "ClassRuntime")),
    base("account-dev", sample("sample-minimal", "ClassRuntime"), {
      environment: "edge-dev",
      functions: [{ name: "f", provision: { deployment: { image: "example.com/f:1" } } }],
    }),
  ],
  OdgmCollection: [
    base("orders", document("odgm-collection/testdata/full.yaml")),
    // A standby function cannot be stateless.
    base("prices", document("odgm-collection/testdata/full.yaml"), {
      routes: [{ name: "prices", stateless: true, url: "http://prices.shop.svc:80" }],
    }),
    base("linked", sample("sample-minimal", "OdgmCollection"), {
      resolvedClass: RELATED,
      routes: [{ name: "make", url: "http://make:80" }],
    }),
    base("payments", sample("sample-minimal", "OdgmCollection"), {
      routes: [{ name: "pay", url: "http://pay:80", durable: true }],
    }),
    base("pages", document("odgm-collection/testdata/memory.yaml")),
    base("filed", sample("sample-minimal", "OdgmCollection"), { resolvedClass: FILED }),
    base("private", sample("sample-private", "OdgmCollection")),
    base("notes", sample("sample-minimal", "OdgmCollection")),
    base("ledger", sample("sample-group", "OdgmCollection"), {
      routes: undefined,
      group: { members: [{ id: 1, environment: "default" }] },
    }),
  ],
  OdgmGroup: [base("ledger-sites", sample("sample-minimal", "OdgmGroup"))],
  OdgmBackup: [
    base("backup-claim", sample("sample-nightly", "OdgmBackup"), ONCE),
    base("backup-bucket", sample("sample-bucket", "OdgmBackup"), ONCE),
    base("backup-role", sample("sample-role", "OdgmBackup"), {
      ...ONCE,
      classes: ["shop.notes"],
      collections: undefined,
    }),
    base("backup-zone", sample("sample-minimal", "OdgmBackup"), {
      ...NOTES,
      schedule: "0 3 29 2 *",
      timeZone: "Asia/Tokyo",
    }),
  ],
  OdgmRestore: [
    base("restore-claim", sample("sample-claim", "OdgmRestore"), NOTES),
    base("restore-bucket", sample("sample-bucket", "OdgmRestore"), NOTES),
    base("restore-role", sample("sample-role", "OdgmRestore"), { classes: ["shop.notes"] }),
    base("restore-named", sample("sample-minimal", "OdgmRestore"), { backup: "nightly" }),
    base("restore-objects", sample("sample-objects", "OdgmRestore"), {
      backup: "nightly",
      objects: [{ class: "shop.notes", id: "a", partition: 1 }],
    }),
  ],
  OstTarget: [
    base("disk-a", document("ost-target/testdata/folder.yaml"), {
      resources: { requests: { cpu: "250m", memory: "128Mi" }, limits: { memory: "1Gi" } },
    }),
    base("disk-b", sample("sample-claim", "OstTarget")),
    base("disk-c", sample("sample-minimal", "OstTarget")),
  ],
  RawstorVolume: [
    base("volume-full", sample("sample-full", "RawstorVolume")),
    base("volume-local", sample("sample-local", "RawstorVolume")),
    base("volume-plain", {
      ...sample("sample-minimal", "RawstorVolume"),
      spec: { size: "1Gi", policy: { redundancy: { copies: 2 } } },
    }),
    base("volume-archive", sample("sample-archive", "RawstorVolume")),
  ],
  S3Store: [base("store", sample("sample-full", "S3Store"))],
  S3Bucket: [base("photos", sample("sample-full", "S3Bucket"))],
  S3Key: [base("writer", sample("sample-full", "S3Key"))],
};

/**
 * Packages that are placed in the environments of the first base only because of their location.
 */
const PLACED: readonly KubeObject[] = [
  { name: "by-region", locality: { regions: ["eu-north"] } },
  { name: "by-zone", locality: { zones: ["eu-north-1a"] } },
].map(({ name, locality }) => {
  const deployment = {
    name: "greeter",
    class: "Greeter",
    availableEnvironments: ["edge-1", "edge-full"],
    requirements: { locality },
    deletionPolicy: "Delete",
  };
  const { spec, ...rest } = sample("sample-minimal", "OPackage");
  const changed = { ...(spec as object), deployments: [deployment] };
  return applied({ ...rest, metadata: { name }, spec: changed });
});

/**
 * Returns the objects that must exist beforehand: nodes, environments and the package that others
 * extend. For environments, it also returns the objects that are placed in them.
 */
export function fixtures(kind: string): readonly KubeObject[] {
  const node = (name: string, labels: Readonly<Record<string, string>>): KubeObject =>
    ({
      apiVersion: "v1",
      kind: "Node",
      metadata: { name, labels },
      status: {
        conditions: [{ type: "Ready", status: "True" }],
        allocatable: { cpu: "4", memory: "8Gi" },
      },
    }) as KubeObject;
  return [
    node("node-1", { "node.kubernetes.io/pool": "edge" }),
    node("node-2", { "a.example.com/k": "A" }),
    ...documents("opackage/testdata/environments.yaml").map(applied),
    {
      apiVersion: "oaas.io/v1alpha1",
      kind: "Environment",
      metadata: { name: "edge-dev" },
      spec: { tier: "Dev", region: "us", zone: "us-1" },
    } as KubeObject,
    applied(document("opackage/testdata/base.yaml")),
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "shelf", namespace: "default", labels: { "oaas.io/class-source": "" } },
      data: { "shelf.ts": "export default class Shelf {}" },
    } as KubeObject,
    ...BUNDLED.parts,
    ...(kind === "Environment" ? PLACED : []),
    ...(kind === "OdgmBackup" || kind === "OdgmRestore" ? BACKED_UP : []),
  ];
}

/** Returns the manifest as a user would apply it in the world's namespace. */
export function applied(manifest: Manifest): KubeObject {
  const { apiVersion, kind, metadata, spec } = manifest;
  const namespace = NAMESPACED.has(kind) ? { namespace: "default" } : {};
  return { apiVersion, kind, metadata: { ...namespace, name: metadata.name }, spec } as KubeObject;
}

/** Returns the namespace and name under which the manifest is stored. */
export function keyOf(manifest: Manifest): { readonly namespace: string; readonly name: string } {
  const namespace = NAMESPACED.has(manifest.kind) ? "default" : "";
  return { namespace, name: manifest.metadata.name };
}
