import { hash } from "node:crypto";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { create } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, it } from "@jest/globals";
import * as fc from "fast-check";
import { parse } from "yaml";

import { CollectionSpecSchema, type CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import type { OPackage } from "#api/oaas/v1alpha1/index.ts";
import { principalOf } from "#api/workload/oaas/access/principal.ts";
import type { KubeObject } from "#controllers/runtime/index.ts";
import { Guard } from "#workloads/gateway/access/guard.ts";
import type { RouteTable } from "#workloads/gateway/routing/table.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { repositoryRoot, type Manifest } from "../kinds/api-server.ts";
import { MutationWorld, type RoutingInput } from "../mutation/world.ts";
import { hostileVariants } from "./hostile.ts";
import { Publication } from "./publication.ts";

const CLASS = "bank.Account";
/**
 * This namespace sorts before the healthy namespace, so its entries come first in the stream and
 * the file.
 */
const HOSTILE = "attic";
const HEALTHY = "bank";
const RUNS = 30;

const path = join(repositoryRoot, "controllers/opackage/testdata/rules.yaml");
const bank = parse(await readFile(path, "utf8")) as OPackage;
const resolvedClass = { allow: { call: "true" }, functions: [{ name: "rate", stateless: true }] };
const url = "http://rates.example.com:8080";
const documentOf = (kind: string, spec: object): Manifest => ({
  apiVersion: bank.apiVersion,
  kind,
  metadata: { name: "bank" },
  spec,
});
const COLLECTION = documentOf("OdgmCollection", {
  collection: "attic.Box",
  resolvedClass,
  routes: [{ name: "rate", url }],
});
const RUNTIME = documentOf("ClassRuntime", {
  class: "attic.Rates",
  addons: [],
  resolvedClass,
  functions: [{ name: "rate", provision: { staticUrl: url } }],
});

let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "isolation-"));
});

afterAll(() => rm(folder, { recursive: true }));

function inNamespace(namespace: string, manifest: Manifest): KubeObject {
  return { ...manifest, metadata: { ...manifest.metadata, namespace } };
}

function healthyWith(key: string): KubeObject {
  const apiKeys = [{ name: "billing", sha256: hash("sha256", key) }];
  return inNamespace(HEALTHY, documentOf("OPackage", { ...bank.spec, apiKeys }));
}

async function verdict(table: RouteTable, key: string): Promise<string> {
  const intent = { method: Method.DELETE, object: "a", fn: "" };
  const header = (name: string) => (name === "authorization" ? `Bearer ${key}` : undefined);
  const guard = new Guard({ log: silentLogger });
  const presented = { caller: undefined, header, peerAddress: "127.0.0.1" };
  const admission = await guard.admit(table.find(CLASS, HEALTHY), intent, presented);
  return admission.kind === "refused" ? admission.fault.reason : admission.kind;
}

/** Deploys the document beside a healthy package, which then replaces its key. */
async function revokeBeside(
  hostile: Manifest,
  distort: (input: RoutingInput) => RoutingInput = (input) => input,
): Promise<Publication> {
  const world = new MutationWorld([healthyWith("oaas_old")]);
  const publication = new Publication(join(folder, "routes.json"));
  try {
    await world.settle();
    await publication.update(world.routingInput());
    expect(await verdict(publication.filed, "oaas_old")).toBe("passed");
    world.put(inNamespace(HOSTILE, hostile));
    world.put(healthyWith("oaas_new"));
    await world.settle();
    await publication.update(distort(world.routingInput()));
  } finally {
    await world.end();
  }
  for (const table of [publication.streamed, publication.filed]) {
    const verdicts = [await verdict(table, "oaas_old"), await verdict(table, "oaas_new")];
    expect(verdicts).toEqual(["UNAUTHENTICATED", "passed"]);
    expect(table.find(CLASS, HEALTHY)?.disabled).toBe(false);
  }
  // The API server reads the ConfigMap as YAML, and stores at most 1 MiB.
  expect(publication.text).not.toMatch(/[\u007f-\u009f\uffff]/);
  expect(Buffer.byteLength(publication.text)).toBeLessThan(1024 * 1024);
  return publication;
}

it.each([
  ["OPackage", documentOf("OPackage", bank.spec), ["classes", 0]],
  ["ClassRuntime", RUNTIME, ["resolvedClass"]],
  ["OdgmCollection", COLLECTION, ["resolvedClass"]],
])(
  "no %s delays the revocation of a key in another namespace",
  async (_kind, base, classPath) => {
    const object = { id: "🚀", namespace: HOSTILE };
    const request = { function: "rate", options: {} };
    let served = 0;
    const property = fc.property(hostileVariants(base, classPath), async (hostile) => {
      const { streamed, failures } = await revokeBeside(hostile);
      expect(failures).toEqual([]);
      const routes = [...streamed.all()].filter(({ namespace }) => namespace === HOSTILE);
      if (routes.length > 0) served += 1;
      for (const { rules, functions } of routes) {
        rules?.call({ caller: principalOf("key", "🚀"), object, request });
        for (const { condition } of functions.values()) condition?.({ object, request });
      }
    });
    await fc.assert(property, { seed: 54, numRuns: RUNS, endOnFailure: true });
    // Refused documents never reach a gateway, so they alone would prove little.
    expect(served).toBeGreaterThan(RUNS / 5);
  },
  240_000,
);

const member = { id: 1n, linkAddress: "m".repeat(1_000_000) };
const reporting =
  (fields: Parameters<typeof create<typeof CollectionSpecSchema>>[1]) => (): CollectionSpec =>
    create(CollectionSpecSchema, fields);

it.each([
  [
    "repeats a long address",
    reporting({ members: [member], partitions: [{ members: Array<bigint>(1_000).fill(1n) }] }),
    "its entry has more than",
  ],
  [
    "has too many replicas",
    reporting({ partitions: [{ members: Array<bigint>(300_000).fill(1n) }] }),
    "report over 262144 replicas",
  ],
  ["cannot be encoded", reporting({ partitions: [{}], slots: [{ first: -1 }] }), "uint32"],
  [
    "cannot be read",
    (): CollectionSpec => {
      throw new Error("no connection");
    },
    "no connection",
  ],
])(
  "a generation that %s disables only its class",
  async (_what, generation, error) => {
    const { streamed, failures } = await revokeBeside(COLLECTION, (input) => ({
      ...input,
      committedOf: (one) =>
        one.metadata.namespace === HOSTILE ? generation() : input.committedOf(one),
    }));
    expect(failures).toEqual([expect.stringMatching(new RegExp(`^attic/attic.Box: .*${error}`))]);
    expect(streamed.find("attic.Box")).toMatchObject({ disabled: true, links: [""] });
  },
  60_000,
);

it("a package that is larger than the ConfigMap is only left out of the file", async () => {
  const value = "\u007f".repeat(4096);
  const defaultArgs = Array.from({ length: 32 }, (_, at) => ({ name: `a${at}`, value }));
  const names = ["a", "b", "c", "d"];
  const spec = {
    collection: "attic.Box",
    resolvedClass: { functions: names.map((name) => ({ name, defaultArgs })) },
    routes: names.map((name) => ({ name, url })),
  };
  const { streamed, filed } = await revokeBeside(documentOf("OdgmCollection", spec));
  expect([streamed, filed].map((table) => table.find("attic.Box")?.cls)).toEqual([
    "attic.Box",
    undefined,
  ]);
}, 60_000);
