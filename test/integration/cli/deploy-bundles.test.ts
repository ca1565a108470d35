// The requests of `oaas deploy` for classes with bundles, to a small API server on loopback.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text as readText } from "node:stream/consumers";

import { afterAll, beforeAll, beforeEach, expect, it } from "@jest/globals";
import { KubeConfig, type KubernetesObject } from "@kubernetes/client-node";
import { parse } from "yaml";

import { LABELS } from "#api/meta/index.ts";
import { bundleCheckArgs } from "#api/workload/oaas/programs/runner.ts";
import { packBundle } from "#cli/bundle/parts.ts";
import { deploy, packageOf, type PackagedClass } from "#cli/cluster/deploy.ts";
import type { ProjectRules } from "#cli/rules/parse.ts";

const READY = { conditions: [{ type: "Ready", status: "True" }] };
const RESOURCES = [
  { name: "opackages", kind: "OPackage", namespaced: true },
  { name: "configmaps", kind: "ConfigMap", namespaced: true },
];
const PLAIN = { name: "Cart", source: "class", methods: [], migrations: 0 };

const config = new KubeConfig();
let stored: Map<string, KubernetesObject>;
/** Writes, warnings and progress, in their order. */
let events: string[];
let podLists: (readonly object[])[];

function answer(method: string, { pathname, searchParams }: URL, body: string): object | undefined {
  const [kind, name] = pathname.split("/namespaces/prod/")[1]?.split("/") ?? [];
  if (kind === undefined) return { resources: RESOURCES };
  if (kind === "pods") return { items: podLists.shift() ?? [] };
  if (kind === "classruntimes") return { items: [] };
  if (name === undefined) {
    events.push(`list ${kind}`);
    const wanted = /\((.*)\)/.exec(searchParams.get("labelSelector") ?? "")?.[1]?.split(",");
    const items = [...stored.values()];
    return {
      items: items.filter((one) => wanted?.includes(one.metadata?.labels?.[LABELS.bundleOf] ?? "")),
    };
  }
  if (method === "GET") return stored.get(name);
  if (method === "DELETE") {
    events.push(`delete ${kind}`);
    stored.delete(name);
    return {};
  }
  const sent = parse(body) as KubernetesObject;
  const object = { ...sent, metadata: { ...sent.metadata, uid: `uid-${name}` }, status: READY };
  if (searchParams.has("dryRun")) return object;
  events.push(`apply ${kind}`);
  stored.set(name, object);
  return object;
}

const api = createServer((request, response) => {
  void readText(request).then((body) => {
    const found = answer(
      request.method ?? "",
      new URL(request.url ?? "", "http://api.invalid"),
      body,
    );
    const headers = { "content-type": "application/json", connection: "close" };
    response.writeHead(found === undefined ? 404 : 200, headers).end(JSON.stringify(found ?? {}));
  });
});

beforeAll(async () => {
  await once(api.listen(0, "127.0.0.1"), "listening");
  const server = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  config.loadFromClusterAndUser({ name: "test", server, skipTLSVerify: true }, { name: "test" });
});
beforeEach(() => {
  [stored, events, podLists] = [new Map(), [], []];
});
afterAll(() => void api.close());

type BundledClass = Required<Omit<PackagedClass, "image">>;

function bundled(name: string, bytes: number, packageName = "shop"): BundledClass {
  const module = randomBytes(bytes).toString("base64");
  return { ...PLAIN, name, bundle: packBundle({ package: packageName, class: name }, module, []) };
}

async function run(
  classes: readonly PackagedClass[],
  rules?: ProjectRules,
  name = "shop",
  force = false,
): Promise<void> {
  events = [];
  const tell = (line: string): void => void events.push(line);
  const options = { classes, timeoutMs: 60_000, force, open: false, tell, warn: tell };
  await deploy(config, packageOf(name, "prod", classes, rules), options);
}

it("applies parts before the package, which owns them, and then removes the unused ones", async () => {
  const [large, small] = [bundled("Cart", 200_000), bundled("Cart", 10)];
  await run([large]);
  expect(events.slice(0, 3)).toEqual(["apply configmaps", "apply configmaps", "apply opackages"]);
  expect(
    large.bundle.reference.parts.map((name) => stored.get(name)?.metadata?.ownerReferences),
  ).toMatchObject([
    [{ kind: "OPackage", uid: "uid-shop" }],
    [{ kind: "OPackage", uid: "uid-shop" }],
  ]);
  await run([small]);
  expect(events).toEqual([
    "apply configmaps",
    "apply opackages",
    "list configmaps",
    "delete configmaps",
  ]);
  expect([...stored.keys()]).toEqual([large.bundle.reference.parts[0], "shop"]);
  await run([PLAIN]);
  expect([...stored.keys()]).toEqual(["shop"]);
  await run([PLAIN]);
  expect(events).toEqual(["apply opackages"]);
});

it("warns before it removes a class, and removes only the parts of that class", async () => {
  const foreign = bundled("Order", 10, "stall");
  await run([foreign], undefined, "stall");
  await run([PLAIN, bundled("Order", 10)]);
  await run([PLAIN]);
  expect(events.slice(0, 2)).toEqual([
    "class shop.Order is not in this folder, so it is removed; its objects are kept",
    "apply opackages",
  ]);
  expect([...stored.keys()]).toEqual([...foreign.bundle.reference.parts, "stall", "shop"]);
});

it("does not replace a class whose objects are stored under a generated name", async () => {
  await run([{ ...PLAIN, name: "_Cart" }]);
  await expect(run([PLAIN])).rejects.toThrow("class _Cart would be removed");
  expect(events).toEqual([]);
});

it("refuses fewer migrations than have served, unless it is forced", async () => {
  const runAfterTwo = (migrations: number, force = false): Promise<void> => {
    const status = {
      classes: [
        { name: "Cart", migrations: 2 },
        { name: "Order", migrations: 9 },
      ],
    };
    const live = { ...packageOf("shop", "prod", [PLAIN], undefined), status };
    stored.set("shop", live);
    return run([{ ...bundled("Cart", 10), migrations }], undefined, "shop", force);
  };
  await expect(runAfterTwo(1)).rejects.toThrow("class Cart has 1 of the 2 migrations");
  expect(events).toEqual([]);
  await runAfterTwo(1, true);
  expect(stored.get("shop")).toMatchObject({
    spec: { classes: [{ code: { env: [{ name: "OAAS_MIGRATIONS_MIN", value: "0" }] } }] },
  });
  expect(events).toContain("apply opackages");
  await runAfterTwo(2);
  expect(events).toContain("apply opackages");
});

it("a refused package changes no part", async () => {
  await run([bundled("Cart", 10)], { classes: [] });
  await expect(run([bundled("Cart", 20)])).rejects.toThrow("would remove them");
  expect(events).toEqual([]);
});

it("waits until no pod runs another bundle", async () => {
  const [previous, next] = [bundled("Cart", 10), bundled("Cart", 20)];
  const podOf = ({ bundle }: BundledClass): object => ({
    metadata: { labels: { [LABELS.function]: "Cart.code" } },
    spec: {
      containers: [],
      initContainers: [{ name: "check", args: bundleCheckArgs(bundle.reference) }],
    },
  });
  podLists = [[podOf(previous), podOf(next)], [podOf(next)], []];
  await run([next]);
  expect(events.at(-1)).toBe("pods with the previous version are ending");
  expect(podLists).toHaveLength(1);
});
