// A status must not present the spec as something that was seen. The real controllers serve every
// kind in a cluster where no pod ever starts, so nothing that they report there was observed. Each
// such field must say in its description that it is planned, or be listed here with a reason.
import { readdirSync, readFileSync } from "node:fs";

import { beforeAll, describe, expect, it } from "@jest/globals";
import { parse, parseAllDocuments } from "yaml";

import { RAWSTOR_MAP } from "#api/rawstor/v1alpha1/index.ts";
import { Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { snapshotState } from "#controllers/runtime/plan/live-state.ts";
import {
  FakeApiServer,
  fakeWorld,
  memoryLogger,
  seededRng,
  settle,
} from "#controllers/runtime/testing/index.ts";

import { allControllers } from "./controllers.ts";
import { readSettings } from "./settings.ts";

const SAYS_PLANNED = /^(Planned|Desired)\b|\b((is|are)\s+planned|(from|in)\s+the\s+spec|assumed)\b/;
const CLUSTER_SCOPED = ["Environment", "Issuer", "OstTarget", "S3Store"];

/** Status fields that assert no running pod and no stored data, grouped by the reason. */
const NO_CLAIMS: Readonly<Record<string, readonly string[]>> = {
  "what the controller has read or refused": [
    "observedGeneration",
    "acceptedGeneration",
    "problems",
    "OdgmCollection:retainedGeneration",
    "OPackage:erasable",
  ],
  "checked by the tests of each kind": ["conditions"],
  "names and addresses": [
    "ClassRuntime:collection.name",
    "ClassRuntime:functions.name",
    "ClassRuntime:functions.url",
    "OdgmCollection:selector",
    "OdgmCollection:service",
    "OdgmGroup:sites.cluster",
    "OdgmGroup:sites.environment",
    "OPackage:deployments.name",
    "OPackage:resourceRefs",
    "S3Key:accessKeyId",
    "S3Store:endpoint",
  ],
  "reports of what is missing": [
    "ClassRuntime:functions.condition",
    "ClassRuntime:functions.message",
    "ClassRuntime:functions.reason",
    "OdgmCollection:partitions.unavailable",
    "OdgmCollection:troubledPartitions",
    "OdgmGroup:partitions.unavailable",
    "OdgmGroup:sites.message",
    "OdgmGroup:sites.state",
    "OPackage:deploymentConditions",
    "OPackage:deployments.condition",
    "OPackage:deployments.message",
  ],
  "explanations of the plan": [
    "ClassRuntime:templateReason",
    "Environment:availabilitySource",
    "Environment:defaultTemplate",
    "OPackage:deployments.why",
  ],
  "what the operator knows of itself": ["Environment:operator.version", "Environment:uptime.time"],
};

/**
 * The printer columns that show the spec. Each is a name or a setting, so it cannot be out of date.
 */
const SPEC_COLUMNS: Readonly<Record<string, readonly string[]>> = {
  ClassRuntime: ["Class", "Environment"],
  Environment: ["Tier", "Cordoned"],
  Issuer: ["URL", "Audiences", "Namespaces"],
  OdgmBackup: ["Schedule"],
  OdgmCollection: ["Collection", "Grid"],
  OdgmGroup: ["Collection"],
  OPackage: ["Version"],
  OstTarget: ["Node", "Maintenance"],
  // The spec of a map is a record that mds keeps, not a user's request.
  RawstorMap: ["Namespace", "Volume", "Stripe", "Bytes", "Epoch", "Target", "Stale", "Node"],
  RawstorVolume: ["Mode"],
  S3Bucket: ["Store"],
  S3Key: ["Store"],
};

interface Schema {
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

interface Crd {
  readonly spec: {
    readonly names: { readonly kind: string };
    readonly versions: readonly [
      {
        readonly additionalPrinterColumns: readonly {
          readonly name: string;
          readonly jsonPath: string;
        }[];
        readonly schema: { readonly openAPIV3Schema: Schema };
      },
    ];
  };
}

const CRDS = readdirSync("crds")
  .filter((file) => file.endsWith(".yaml"))
  .map((file) => (parse(readFileSync(`crds/${file}`, "utf8")) as Crd).spec)
  .map(({ names: { kind }, versions: [version] }) => ({ kind, ...version }));

function samples(): readonly KubeObject[] {
  return readdirSync("config/samples")
    .filter((file) => /-minimal\.yaml$|^(s3|grid|quickstart)\.yaml$/.test(file))
    .flatMap((file) => parseAllDocuments(readFileSync(`config/samples/${file}`, "utf8")))
    .map((document) => {
      const object = document.toJS() as KubeObject;
      const namespace = CLUSTER_SCOPED.includes(object.kind) ? {} : { namespace: "shop" };
      return { ...object, metadata: { ...object.metadata, ...namespace } };
    });
}

/** Returns the statuses by kind, once the controllers are idle. */
async function statusesWithoutPods(): Promise<ReadonlyMap<string, readonly unknown[]>> {
  const { clock } = fakeWorld();
  const settings = await readSettings(snapshotState([]), {});
  const controllers = allControllers({ ...settings, sites: true });
  const kinds = [...controllers.map(({ kind }) => kind), RAWSTOR_MAP];
  const server = new FakeApiServer({ clock, kinds });
  const manager = new Manager({
    name: "operator",
    identity: "pod-0",
    cluster: server,
    logger: memoryLogger(),
    clock,
    timers: clock,
    rng: seededRng(1),
  });
  for (const controller of controllers) manager.add(controller);
  const stopping = new AbortController();
  const running = manager.run(stopping.signal);
  for (const object of samples()) {
    const kind = kinds.find((one) => one.kind === object.kind);
    if (kind !== undefined) server.userApply(kind, object);
  }
  await clock.advance(20_000);
  const statuses = controllers.map(({ kind }) => {
    const objects: readonly { readonly metadata: object; readonly status?: unknown }[] =
      server.readAll(kind);
    return [kind.kind, objects.flatMap(({ status }) => status ?? [])] as const;
  });
  stopping.abort();
  for (let turn = 0; turn < 40; turn += 1) {
    await settle();
    await clock.advance(1_000);
  }
  await running;
  return new Map(statuses);
}

/** Returns the paths of all values that assert a fact, except those that are marked as planned. */
function unplannedPaths(value: unknown, schema: Schema, path: string): readonly string[] {
  if (value === 0 || value === false || (typeof value === "string" && value.startsWith("0/")))
    return [];
  const isLeaf = schema.properties === undefined && schema.items === undefined;
  if (SAYS_PLANNED.test(schema.description ?? "") && path !== "") return [];
  if (isLeaf) return [path];
  if (Array.isArray(value))
    return value.flatMap((item) => unplannedPaths(item, schema.items ?? {}, path));
  return Object.entries(value as object).flatMap(([name, field]) =>
    unplannedPaths(field, schema.properties?.[name] ?? {}, path === "" ? name : `${path}.${name}`),
  );
}

let statuses: ReadonlyMap<string, readonly unknown[]>;

beforeAll(async () => {
  statuses = await statusesWithoutPods();
}, 120_000);

describe.each(CRDS)("$kind", ({ kind, schema, additionalPrinterColumns }) => {
  // Only mds writes the status of a RawstorMap, from the reports of clients.
  if (kind !== RAWSTOR_MAP.kind) {
    it("reports nothing as a fact while no pod runs", () => {
      const found = statuses.get(kind) ?? [];
      expect(found.length).toBeGreaterThan(0);
      const status = schema.openAPIV3Schema.properties?.["status"] ?? {};
      const listed = Object.values(NO_CLAIMS)
        .flat()
        .map((entry) => entry.replace(`${kind}:`, ""));
      const paths = new Set(found.flatMap((one) => unplannedPaths(one, status, "")));
      const isListed = (path: string): boolean =>
        listed.some((entry) => `${path}.`.startsWith(`${entry}.`));
      expect([...paths].filter((path) => !isListed(path))).toEqual([]);
    });
  }

  it("has only known settings among the columns that show its spec", () => {
    const names = additionalPrinterColumns
      .filter(({ jsonPath }) => jsonPath.startsWith(".spec."))
      .map(({ name }) => name);
    expect(names).toEqual(SPEC_COLUMNS[kind] ?? []);
  });
});
