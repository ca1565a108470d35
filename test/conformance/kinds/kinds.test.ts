// The CRDs against a real kube-apiserver: what they accept, what they refuse and whether the
// message names the field, and what may not change.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { convert, joinRecords } from "#api/convert/index.ts";
import { BUILT_IN_ISSUERS } from "#api/workload/oaas/access/principal.ts";

import { waitForCrds } from "#hack/cluster/crds.ts";
import { deploymentRecords, packageRecord } from "#test/support/upstream-records.ts";
import { ApiServer, KINDS, repositoryRoot, type Manifest } from "./api-server.ts";
import { odgmGroupRefusals } from "./refusals/group.ts";
import { issuerRefusals } from "./refusals/issuer.ts";
import { opackageRefusals } from "./refusals/opackage.ts";
import {
  classRuntimeRefusals,
  environmentRefusals,
  odgmCollectionRefusals,
} from "./refusals/oaas.ts";
import { odgmBackupRefusals, odgmRestoreRefusals } from "./refusals/backup.ts";
import { ostTargetRefusals, rawstorVolumeRefusals } from "./refusals/rawstor.ts";
import type { Refusal } from "./refusals/row.ts";
import { s3BucketRefusals, s3KeyRefusals, s3StoreRefusals } from "./refusals/s3.ts";
import { fieldsOf, fieldsSet, samples, specSchema } from "./samples.ts";
import { ALLOCATED, growingFields, heldFields } from "./transitions.ts";

let api: ApiServer;

beforeAll(async () => {
  api = await ApiServer.open();
}, 120_000);

afterAll(async () => {
  await api?.close();
}, 60_000);

function manifest(kind: string, spec: unknown, name = "a"): Manifest {
  const id = KINDS.find((known) => known.kind === kind);
  return { apiVersion: `${id?.group}/${id?.version}`, kind, metadata: { name }, spec };
}

const LOGIN = { url: "https://id.example.com", audiences: ["shop"], namespaces: ["*"] };

const REFUSALS: Readonly<Record<string, readonly Refusal[]>> = {
  Environment: environmentRefusals,
  Issuer: issuerRefusals,
  OPackage: opackageRefusals,
  ClassRuntime: classRuntimeRefusals,
  OdgmCollection: odgmCollectionRefusals,
  OdgmGroup: odgmGroupRefusals,
  OdgmBackup: odgmBackupRefusals,
  OdgmRestore: odgmRestoreRefusals,
  OstTarget: ostTargetRefusals,
  RawstorVolume: rawstorVolumeRefusals,
  S3Store: s3StoreRefusals,
  S3Bucket: s3BucketRefusals,
  S3Key: s3KeyRefusals,
};

describe.each(KINDS.map(({ kind }) => kind))("%s refuses by name", (kind) => {
  const rows = REFUSALS[kind] ?? [];

  it("at least ten bad documents", () => {
    expect(rows.length).toBeGreaterThanOrEqual(10);
  });

  it.each(rows.map((row) => [row.name, row] as const))("%s", async (_name, row) => {
    const answer = await api.create(manifest(kind, row.spec, "bad"), { dryRun: true });
    expect(answer.ok ? "accepted" : answer.message).toContain(row.field);
    if (row.says !== undefined) {
      expect(answer.ok ? "accepted" : answer.message).toContain(row.says);
    }
  });
});

describe("OPackage", () => {
  it("refuses a name that fits into no wire id", async () => {
    const answer = await api.create(manifest("OPackage", {}, "a".repeat(64)), { dryRun: true });
    expect(answer.ok ? "accepted" : answer.message).toContain("metadata.name");
  });
});

describe("Issuer", () => {
  it.each([...Object.values(BUILT_IN_ISSUERS), "a".repeat(64)])(
    "refuses the name %s",
    async (name) => {
      const answer = await api.create(manifest("Issuer", LOGIN, name), { dryRun: true });
      expect(answer.ok ? "accepted" : answer.message).toContain("metadata.name");
    },
  );
});

describe("S3", () => {
  it.each([
    ["S3Store", "1st", {}],
    ["S3Store", "a".repeat(33), {}],
    ["S3Bucket", "ab", { store: "main" }],
    ["S3Bucket", "a".repeat(64), { store: "main" }],
    ["S3Bucket", "192.0.2.1", { store: "main" }],
  ])("%s refuses the name %s", async (kind, name, spec) => {
    const answer = await api.create(manifest(kind, spec, name), { dryRun: true });
    expect(answer.ok ? "accepted" : answer.message).toContain("metadata.name");
  });
});

describe("a new object", () => {
  it.each(["Environment", "OPackage"])("of kind %s reads as in progress", async (kind) => {
    const answer = await api.create(manifest(kind, {}), { dryRun: true });
    expect(answer).toMatchObject({ ok: true, object: { status: { observedGeneration: -1 } } });
  });
});

describe("samples", () => {
  const all = samples();

  it.each(all.map(({ file, manifest: sample }) => [file, sample.metadata.name, sample] as const))(
    "%s, %s is accepted and stored as written",
    async (_file, _name, sample) => {
      const answer = await api.create(sample, { dryRun: true });
      expect(answer).toMatchObject({ ok: true, object: { spec: sample.spec } });
    },
  );

  it("are accepted together by kubectl", async () => {
    const folder = join(repositoryRoot, "config", "samples");
    const args = ["apply", "--server-side", "--dry-run=server", "--validate=strict", "-f", folder];
    const result = await api.cluster.kubectl(args, { check: false });
    expect(result.stderr).toBe("");
    expect(result.stdout.trim().split("\n")).toHaveLength(all.length);
  });

  it.each(KINDS.map(({ kind }) => kind))("of %s set every field", (kind) => {
    const own = all.filter((sample) => sample.manifest.kind === kind);
    const set = new Set(own.flatMap((sample) => fieldsSet(sample.manifest.spec)).map(sharedType));
    const missing = fieldsOf(specSchema(kind)).filter(
      (field) => !set.has(sharedType(field)) && !SHOWN_ELSEWHERE[kind]?.test(field),
    );
    expect(missing).toEqual([]);
  });

  it("keep nothing", () => {
    expect(all.filter((sample) => JSON.stringify(sample.manifest).includes("Retain"))).toEqual([]);
  });
});

/** Normalises a field's path, so that a type that is embedded in several places counts once. */
function sharedType(field: string): string {
  return field
    .replace(/\.(classes|functions\.provision)\.code\.scale\./, ".functions.scale.")
    .replace(/\.classes\.code\b/, ".functions.provision.code")
    .replace(/\.provision\.(deployment|knative|code)\./, ".provision.*.")
    .replace(/\.(triggers|timers)\.target\./, ".*.target.")
    .replace(/\.probes\.(readiness|liveness|startup)\./, ".probes.*.");
}

/** Embedded types whose members are covered by the samples of another kind. */
const SHOWN_ELSEWHERE: Readonly<Record<string, RegExp>> = {
  ClassRuntime:
    /^spec\.((resolvedClass|functions|requirements|constraints|enforcement|telemetry)\.|collection\.(assignments|group))/,
  // In python/package.yaml, because it excludes the rules of the full sample.
  OPackage: /^spec\.classes\.sdk$/,
  OdgmCollection: /^spec\.(resolvedClass|telemetry)\./,
  S3Store: /^spec\.(index\.(backup\.target|restore\.source)|policy\.selector)\./,
};

describe("converted documents of upstream", () => {
  it.each([
    "oaas-rs-package.yaml",
    "java-package.json",
    "odgm-collection.json",
    "class-runtime.yaml",
  ])("%s is accepted and stored as converted", async (file) => {
    const text = readFileSync(join(repositoryRoot, "api/convert/testdata", file), "utf8");
    const { objects } = convert(text);
    expect(objects.length).toBeGreaterThan(0);
    for (const object of objects) {
      // Use only the name, because the document's namespace does not exist here.
      const { name } = object.metadata;
      // The converter keeps a collection's assignments, which only a suspended one may have.
      const spec = "assignments" in object.spec ? { ...object.spec, suspend: true } : object.spec;
      const sample = { ...object, metadata: { name }, spec } as unknown as Manifest;
      const answer = await api.create(sample, { dryRun: true });
      expect(answer).toMatchObject({ ok: true, object: { spec } });
    }
  });

  it("a package from upstream's etcd is accepted", async () => {
    const { packages } = joinRecords([
      packageRecord("etcd"),
      ...deploymentRecords("etcd", "Parcel"),
    ]);
    const [object] = convert(JSON.stringify(packages[0]?.document)).objects;
    const answer = await api.create(object as unknown as Manifest, { dryRun: true });
    expect(answer).toMatchObject({ ok: true, object: { spec: object?.spec } });
  });
});

/** Stores an object, and shows that `edited` is accepted until its status reports an allocation. */
async function createAllocated(object: Manifest, edited: Manifest): Promise<void> {
  expect(await api.create(object, { dryRun: false })).toMatchObject({ ok: true });
  const status = ALLOCATED[object.kind];
  if (status === undefined) return;
  expect(await api.update(edited, { dryRun: true })).toMatchObject({ ok: true });
  expect(await api.report(object, status)).toMatchObject({ ok: true });
}

it("a volume's size may be lowered as far as it is allocated", async () => {
  const sized = (size: string | number): Manifest => manifest("RawstorVolume", { size }, "lowered");
  await createAllocated(sized("128Gi"), sized("128Mi"));
  const answers = [];
  for (const size of ["2Gi", "1Gi", 2 ** 30 - 4095, 2 ** 30 - 4096]) {
    answers.push((await api.update(sized(size), { dryRun: true })).ok);
  }
  expect(answers).toEqual([true, true, true, false]);
});

describe("immutable fields", () => {
  it.each(heldFields.map((held) => [`${held.kind} ${held.field}`, held] as const))(
    "%s",
    async (_name, held) => {
      const name = `held-${heldFields.indexOf(held)}`;
      const make = (spec: object, suffix: string): Manifest =>
        manifest(held.kind, spec, `${name}-${suffix}`);
      const refused = expect.stringContaining(`spec.${held.field}`);

      // Once the field is set, it can keep its value, but cannot change or be unset.
      await createAllocated(make(held.set, "set"), make(held.other, "set"));
      expect((await api.update(make(held.set, "set"), { dryRun: true })).ok).toBe(true);
      expect(await api.update(make(held.other, "set"), { dryRun: true })).toEqual({
        ok: false,
        code: 422,
        message: refused,
      });
      if (held.required === true) return;
      expect(await api.update(make(held.base, "set"), { dryRun: true })).toMatchObject({
        ok: false,
        message: refused,
      });

      // An unset field cannot be set, except to its explicit default, and it stays immutable after
      // that.
      await createAllocated(make(held.base, "unset"), make(held.set, "unset"));
      expect(await api.update(make(held.set, "unset"), { dryRun: true })).toMatchObject({
        ok: false,
        message: refused,
      });
      if (held.written === undefined) return;
      expect((await api.update(make(held.written, "unset"), { dryRun: false })).ok).toBe(true);
      expect(await api.update(make(held.set, "unset"), { dryRun: true })).toMatchObject({
        ok: false,
        message: refused,
      });
      if (held.oneWay === undefined) return;
      expect((await api.update(make(held.oneWay, "unset"), { dryRun: false })).ok).toBe(true);
      for (const spec of [held.base, held.written, held.set]) {
        const answer = await api.update(make(spec, "unset"), { dryRun: true });
        expect(answer).toMatchObject({ ok: false, message: refused });
      }
    },
  );
});

describe("fields that only grow", () => {
  it.each(growingFields.map((growing) => [`${growing.kind} ${growing.field}`, growing] as const))(
    "%s",
    async (_name, growing) => {
      const make = (spec: object): Manifest =>
        manifest(growing.kind, spec, `grow-${growingFields.indexOf(growing)}`);
      const refused = expect.stringContaining(`spec.${growing.field}`);

      await createAllocated(make(growing.small), make(growing.large));
      expect((await api.update(make(growing.large), { dryRun: false })).ok).toBe(true);
      expect(await api.update(make(growing.small), { dryRun: true })).toMatchObject({
        ok: false,
        message: refused,
      });
    },
  );
});

it.each([
  [
    "OdgmCollection",
    (size: string, name: string) => ({ collection: "shop.Page", storage: { size, class: name } }),
  ],
  ["S3Store", (size: string, name: string) => ({ index: { size, storageClassName: name } })],
] as const)(
  "the controller of %s judges a smaller size and another class",
  async (kind, specOf) => {
    const [typo, corrected] = [specOf("128Gi", "fats"), specOf("128Mi", "fast")];
    expect((await api.create(manifest(kind, typo, "typo"), { dryRun: false })).ok).toBe(true);
    expect(await api.update(manifest(kind, corrected, "typo"), { dryRun: true })).toMatchObject({
      ok: true,
    });
  },
);

it("the size of data in memory may shrink", async () => {
  const sized = (size: string): Manifest => {
    const storage = { provider: "Memory", size };
    const spec = { collection: "shop.Page", resolvedClass: { persistent: false }, storage };
    return manifest("OdgmCollection", spec, "in-memory");
  };
  expect((await api.create(sized("2Gi"), { dryRun: false })).ok).toBe(true);
  expect(await api.update(sized("1Gi"), { dryRun: true })).toMatchObject({ ok: true });
});

describe("what a user sees", () => {
  it("kubectl explain is readable", async () => {
    const { stdout } = await api.cluster.kubectl(["explain", "opackage.spec.classes.keys"]);
    expect(stdout).toContain("Declared entries of the state");
    expect(stdout).toMatch(/type\t<string>\n {2}enum: String, Integer/);
  });

  it("one command lists every kind", async () => {
    // The other objects still exist from the previous tests.
    const target = { claim: { name: "c" } };
    const backup = manifest("OdgmBackup", { collections: ["a"], target }, "listed");
    expect((await api.create(backup, { dryRun: false })).ok).toBe(true);
    const sites = [{ environment: "a", collection: "a" }];
    const group = manifest("OdgmGroup", { collection: "shop.Cart", sites }, "listed");
    expect((await api.create(group, { dryRun: false })).ok).toBe(true);
    const restore = manifest("OdgmRestore", { backup: "listed" }, "listed");
    expect((await api.create(restore, { dryRun: false })).ok).toBe(true);
    expect((await api.create(manifest("Issuer", LOGIN, "listed"), { dryRun: false })).ok).toBe(
      true,
    );
    const { stdout } = await api.cluster.kubectl(["get", "oaas,rawstor", "-A"]);
    for (const { kind } of KINDS.filter(({ kind: known }) => known !== "OPackage")) {
      expect(stdout.toLowerCase()).toContain(kind.toLowerCase());
    }
  });

  it.each(["oenv", "oiss", "opkg", "crt", "odgm", "ogrp", "obak", "ores", "ost", "rvol"])(
    "short name %s works",
    async (short) => {
      expect((await api.cluster.kubectl(["get", short], { check: false })).code).toBe(0);
    },
  );

  it("a collection scales by its nodes", async () => {
    const sample = manifest("OdgmCollection", { collection: "shop.Scaled" }, "scaled");
    expect((await api.create(sample, { dryRun: false })).ok).toBe(true);
    await api.cluster.kubectl(["scale", "odgm/scaled", "--replicas=3"]);
    const { stdout } = await api.cluster.kubectl([
      "get",
      "odgm/scaled",
      "-o",
      "jsonpath={.spec.nodes}",
    ]);
    expect(stdout).toBe("3");
  });
});

describe("what the compiler makes of anybody's types", () => {
  const rows = join(repositoryRoot, "hack/gen/crd/testdata/rows");
  const unions = ["discriminated-union", "exclusive-union"];

  beforeAll(async () => {
    const files = unions.flatMap((name) => ["-f", join(rows, `${name}.yaml`)]);
    await api.cluster.kubectl(["apply", "--server-side", ...files]);
    await waitForCrds(api.cluster);
  });

  it("every golden CRD is accepted", async () => {
    const goldens = readdirSync(rows).filter((file) => file.endsWith(".yaml"));
    const files = [...goldens, "../guide.yaml"];
    const { stderr, stdout } = await api.cluster.kubectl([
      ...["apply", "--server-side", "--dry-run=server", "--validate=strict"],
      ...files.flatMap((file) => ["-f", join(rows, file)]),
    ]);
    expect(stderr).toBe("");
    expect(stdout.trim().split("\n")).toHaveLength(files.length);
  });

  it.each<readonly [string, object, string]>([
    ["the members of a variant", { type: "File", path: "/a", retries: 3 }, ""],
    ["a variant without members", { type: "Nowhere" }, ""],
    [
      "a member of another variant",
      { type: "Nowhere", path: "/a" },
      "path goes only with type File",
    ],
    ["a member that is missing", { type: "Queue" }, "type Queue needs namespace"],
    ["no variant", { path: "/a" }, "spec.sink.type: Required"],
    ["a variant that is none", { type: "Printer" }, "spec.sink.type: Unsupported value"],
  ])("a union takes or refuses %s", async (_what, sink, problem) => {
    expect(await refusal(api, "DiscriminatedUnion", { sink })).toContain(problem);
  });

  it.each<readonly [string, object, string]>([
    ["one member", { mapName: "a", optional: true }, ""],
    ["none", {}, "exactly one of mapName, secretName must be set"],
    ["both", { mapName: "a", secretName: "b" }, "exactly one of mapName, secretName must be set"],
    ["a companion alone", { secretName: "b", optional: true }, "optional goes only with mapName"],
  ])("an exclusive union takes or refuses %s", async (_what, volume, problem) => {
    expect(await refusal(api, "ExclusiveUnion", { volume })).toContain(problem);
  });
});

/**
 * Returns kubectl's error for an object of this kind, or an empty string if the object is accepted.
 */
async function refusal(server: ApiServer, kind: string, spec: object): Promise<string> {
  const manifest = { apiVersion: "rows.example.com/v1", kind, metadata: { name: "a" }, spec };
  const result = await server.cluster.kubectl(
    ["create", "--dry-run=server", "--validate=strict", "-f", "-"],
    { check: false, input: JSON.stringify(manifest) },
  );
  return result.code === 0 ? "" : result.stderr;
}
