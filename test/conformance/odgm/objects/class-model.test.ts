// References, output classes and collections on two real members of a grid, behind a real gateway.
// The functions are planned as by the operator.
import { join } from "node:path";

import { create } from "@bufbuild/protobuf";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { CollectionSpecSchema, ShardState } from "#api/gen/oaas-admin_pb.ts";
import { Partitioning } from "#api/gen/oprc-route_pb.ts";
import type { OdgmCollectionSpec, ResolvedClass, ShardType } from "#api/oaas/v1alpha1/index.ts";
import { accessOf } from "#api/workload/oaas/access/class-access.ts";
import { routedFunctions } from "#controllers/odgm-collection/plan/functions.ts";
import { freePort } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";
import { evenSlots } from "#workloads/core/grid/slots/index.ts";

import { startGatewayProgram, type GatewayProgram } from "../../gateway/support/process.ts";
import { explicitClass, writeRoutes } from "../../gateway/support/routes.ts";
import { HeldFunction } from "../support/held-function.ts";
import { COLLECTION, GATEWAY, Grid, MEMBER, options } from "../support/members.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";
import { soon } from "../support/slot-bed.ts";

const TYPES: readonly ShardType[] = ["Basic", "Raft", "Mst"];
/** The first integer that JSON.parse rounds. */
const LONG = "9007199254740993";
const VAULT = "vault.Secret";
const LOAN: ResolvedClass = {
  keys: [
    { name: "reader", type: "String", required: true },
    { name: "days", type: "Integer" },
    { name: "fee", access: "Private" },
  ],
  references: [{ name: "shelf", class: "Shelf" }],
};
const SHELF: ResolvedClass = {
  stateType: "Collection",
  references: [
    { name: "members", class: "Book" },
    { name: "last", class: "Basic" },
    { name: "buyer", class: "Basic", access: "Private" },
  ],
  relatedClasses: [
    ...TYPES.map((name) => ({ name, textKeys: ["reader"] })),
    { name: "Book" },
    { name: "comics.Comic", ancestors: ["shop.Book"] },
    { name: VAULT },
  ],
  functions: [
    ...TYPES.map((name) => ({ name, outputClass: name, immutable: true })),
    { name: "brief", outputClass: "Basic" },
    { name: "steal", outputClass: VAULT },
  ],
};

let grid: Grid;
let held: HeldFunction;
let gateway: GatewayProgram;

function classesAt(url: string): readonly OdgmCollectionSpec[] {
  const follow = { steps: [{ name: "read", function: "get", target: "$.object.last" }] };
  const shelf: OdgmCollectionSpec = {
    collection: "shop.Shelf",
    resolvedClass: SHELF,
    routes: [
      ...[...TYPES, "steal"].map((name) => ({ name, url, stateless: true })),
      { name: "brief", url, asyncResultTtlSeconds: 1 },
      ...(["Add", "Remove", "List", "Update"] as const).map((builtin) => ({
        name: builtin.toLowerCase(),
        builtin,
      })),
      { name: "follow", macro: follow },
    ],
  };
  const args = [
    { name: "given", value: "$.input.n" },
    { name: "stored", value: "$.object.days" },
    { name: "answered", value: "$.steps.read.result.days" },
    { name: "literal", value: LONG },
    { name: "reader", value: "no. {$.input.n}" },
  ];
  const steps = [
    { name: "read", function: "get", target: "$.self" },
    { name: "write", function: "update", target: "$.input.n", args },
  ];
  const routes = [
    { name: "get", builtin: "Get" as const },
    { name: "update", builtin: "Update" as const },
    { name: "copy", macro: { steps } },
  ];
  const loans = TYPES.map((shardType) => ({ collection: `shop.${shardType}`, shardType }));
  return [shelf, ...loans.map((loan) => ({ ...loan, resolvedClass: LOAN, routes }))];
}

async function rollOut(classes: readonly OdgmCollectionSpec[]): Promise<void> {
  const incarnations = await grid.format();
  const members = grid
    .spec(1)
    .members.map((member) => ({ ...member, incarnation: incarnations[member.ordinal] ?? "" }));
  const entries = classes.map((cls, position) => {
    const { collection, shardType = "Basic", resolvedClass } = cls;
    const founders = shardType === "Raft" ? incarnations.slice(0, 1) : [];
    const partitions = [{ members: shardType === "Mst" ? [1n, 2n] : [1n], founded: 1n, founders }];
    const functions = routedFunctions(cls).map(({ activeOrdinals: _, ...fn }) => fn);
    const content = { functions, resolvedClassJson: JSON.stringify(resolvedClass) };
    const place = { collection, generation: 1n, members, partitions, shardType };
    return { position, spec: grid.spec(1, { ...place, ...content }) };
  });
  const whole = { collection: COLLECTION, package: "shop", members };
  const listed = { classes: entries, nextPosition: entries.length };
  await grid.rollOut(0n, create(CollectionSpecSchema, { ...whole, grid: listed }));
  await waitUntil(async () => {
    const { shards } = await grid.pod(0).admin.getStatus({}, options);
    return shards.filter(({ state }) => state === ShardState.READY).length === classes.length;
  }, soon("every partition is ready"));
}

beforeAll(async () => {
  const address = `127.0.0.1:${await freePort()}`;
  held = await HeldFunction.start();
  grid = await Grid.make({ env: { ODGM_GATEWAY: address } });
  await Promise.all([0, 1].map((ordinal) => grid.start(ordinal, ["--grid-of", "shop"])));
  const classes = classesAt(held.url);
  await rollOut(classes);
  const link = grid.pod(0).odgm.at("link");
  const place = { partitions: 1, partitioning: Partitioning.HASHED, slots: [...evenSlots(1)] };
  const common = { ...place, namespace: "shop", linkIdentity: MEMBER };
  const { protection } = accessOf({ allow: { call: "true", read: "true" } });
  const routes = join(scratch(), "routes.json");
  await writeRoutes(routes, [
    ...classes.map((cls) => {
      const functions = routedFunctions(cls).map(({ access: _, $typeName: _type, ...fn }) => fn);
      return explicitClass(cls.collection, link, { ...common, functions });
    }),
    explicitClass(VAULT, link, { ...common, protection }),
  ]);
  const args = ["--tls-dir", grid.tlsDir(GATEWAY), "--routes", routes, "--listen", address];
  gateway = await startGatewayProgram(args);
  await waitUntil(async () => (await ask("GET", "Shelf/objects/x")).status === 404, soon("a link"));
}, 120_000);

afterAll(async () => {
  await gateway?.stop();
  held?.close();
  grid?.close();
  await clearAll();
});

async function ask(method: string, path: string, value?: unknown, headers = {}) {
  const body = value === undefined ? {} : { body: JSON.stringify(value) };
  const answer = await fetch(`${gateway.url}/api/class/shop.${path}`, { method, headers, ...body });
  return { status: answer.status, text: await answer.text() };
}

/** The answer of a call that must succeed. */
async function call(path: string, value?: unknown, headers = {}): Promise<unknown> {
  const { status, text } = await ask("POST", path, value, headers);
  if (status !== 200) throw new Error(`${status} ${text}`);
  return JSON.parse(text);
}

/** Runs a request whose function answers with its payload, or with `text`. */
async function echoed<T>(request: () => Promise<T>, text?: string): Promise<T> {
  const begun = held.whenBegun(held.begun.length + 1);
  void begun.then((one) => one.answer(text));
  return await request();
}

async function countOf(cls: string): Promise<number> {
  return (JSON.parse((await ask("GET", `${cls}/objects`)).text) as { objects: [] }).objects.length;
}

const pathOf = (name: unknown): string => String(name).replace(/^shop\.(\w+)\/0\//, "$1/objects/");

it("a macro and the Builtin get keep every digit of a 64-bit integer", async () => {
  const post = async (path: string, body: string): Promise<string> => {
    const url = `${gateway.url}/api/class/shop.Raft/objects/${path}`;
    return await (await fetch(url, { method: "POST", body })).text();
  };
  await post("long/invokes/update", `{"reader":"a","days":${LONG}}`);
  await post("long/invokes/copy", `{"n":${LONG}}`);
  const copy = await post(`${LONG}/invokes/get`, "");
  for (const key of ["given", "stored", "answered", "literal"]) {
    expect(copy).toContain(`"${key}":${LONG}`);
  }
  expect(copy).toContain(`"reader":"no. ${LONG}"`);
});

describe("a reference", () => {
  const entry = "Shelf/objects/r/entries/last";

  it("is stored with partition 0, and followed by a macro", async () => {
    await ask("PUT", "Basic/objects/l1/entries/reader", 1);
    expect(await ask("PUT", entry, "shop.Basic/3/l1")).toMatchObject({ status: 200 });
    expect((await ask("GET", entry)).text).toBe('"shop.Basic/0/l1"');
    expect(await call("Shelf/objects/r/invokes/follow")).toEqual({ reader: "1" });
  });

  const data = Buffer.from('"shop.Book/0/x"').toString("base64");
  const json = { "content-type": "application/json" };
  it.each([
    ["PUT", "/entries/last", "shop.Book/0/x", {}],
    ["PUT", "", { entries: { last: { data, type: 0 } } }, json],
    ["POST", "/batch-set", { values: { last: { data, type: 0 } } }, json],
    ["POST", "/invokes/update", { last: "shop.Book/0/x" }, {}],
  ])("to another class is refused in %s %s", async (method, path, value, headers) => {
    expect(await ask(method, `Shelf/objects/r${path}`, value, headers)).toEqual({
      status: 400,
      text: expect.stringContaining("is not a reference to shop.Basic"),
    });
  });

  it("keeps its access", async () => {
    const buyer = "Shelf/objects/r/entries/buyer";
    expect((await ask("PUT", buyer, "shop.Basic/0/l1")).status).toBe(403);
    expect((await ask("GET", buyer)).status).toBe(403);
  });
});

describe("an answer with an output class", () => {
  const loan = { reader: "anna", days: 7, shelf: "shop.Shelf/0/s" };

  it.each(TYPES)("becomes an object on %s shards, once for a key", async (cls) => {
    const before = await countOf(cls);
    const lend = (headers = {}) => call(`Shelf/invokes/${cls}`, loan, headers);
    const key = { "idempotency-key": `lend-${cls}` };
    const name = await echoed(() => lend(key));
    expect(name).toMatch(new RegExp(`^shop\\.${cls}/0/[0-9a-f]{32}$`));
    expect(await lend(key)).toBe(name);
    expect(await call(`${pathOf(name)}/invokes/get`)).toEqual(loan);
    expect(await echoed(lend)).not.toBe(name);
    expect(await countOf(cls)).toBe(before + 2);
  });

  it("is named in the result of an asynchronous call", async () => {
    await echoed(() => ask("PUT", "Shelf/objects/s/invokes/Basic/async/a1", loan));
    const { text } = await waitUntil(async () => {
      const result = await ask("GET", "Shelf/objects/s/results/Basic/async/a1");
      return result.status === 202 ? undefined : result;
    }, soon("the result"));
    expect(await call(`${pathOf(JSON.parse(text))}/invokes/get`)).toEqual(loan);
  });

  it("makes no second object if the function runs again for a key", async () => {
    const lend = () => call("Shelf/invokes/brief", loan, { "idempotency-key": "again" });
    const name = await echoed(lend);
    const [objects, runs] = [await countOf("Basic"), held.begun.length];
    const hasRunAgain = async (): Promise<boolean> => {
      expect(await lend()).toBe(name);
      return held.begun.length > runs;
    };
    await echoed(() => waitUntil(hasRunAgain, soon("the result expires")), '{"reader":"ben"}');
    expect(await call(`${pathOf(name)}/invokes/get`)).toEqual(loan);
    expect(await countOf("Basic")).toBe(objects);
  });

  it.each([null, "shop.Basic/0/l1"])("is passed on if it is %j", async (value) => {
    expect(await echoed(() => call("Shelf/invokes/Basic", value))).toBe(value);
  });

  it.each([
    ["Basic", [1], "must be a JSON object"],
    ["Basic", { reader: 1 }, "needs a JSON string"],
    ["Basic", { days: 1 }, 'without entry "reader"'],
    ["Basic", { ...loan, days: "many" }, "not a valid Integer"],
    ["Basic", { ...loan, shelf: "shop.Book/0/b" }, "not a reference to shop.Shelf"],
    ["Basic", { ...loan, fee: 1 }, "it is Private"],
    ["Basic", { ...loan, $oaas: {} }, "is reserved"],
    ["steal", loan, `allow.write of class "${VAULT}" refuses`],
  ])("of %s is refused: %j", async (fn, value, message) => {
    const before = await countOf("Basic");
    expect(await echoed(() => ask("POST", `Shelf/invokes/${fn}`, value))).toEqual({
      status: 502,
      text: expect.stringContaining(message),
    });
    expect(await countOf("Basic")).toBe(before);
  });
});

describe("a collection", () => {
  const shelf = "Shelf/objects/c";
  const [comic, dune, emma] = ["comics.Comic/0/tim", "shop.Book/0/dune", "shop.Book/0/emma"];

  it("is a set that is listed in pages", async () => {
    await call(`${shelf}/invokes/add`, [emma, dune]);
    await call(`${shelf}/invokes/add`, "shop.Book/2/dune");
    await ask("PUT", `${shelf}/entries/${encodeURIComponent(`members/${comic}`)}`, true);
    const list = (page?: object) => call(`${shelf}/invokes/list`, page);
    expect(await list({ limit: 2 })).toEqual({ members: [comic, dune], next: dune });
    expect(await list({ limit: 2, after: dune })).toEqual({ members: [emma] });
    await call(`${shelf}/invokes/remove`, dune);
    expect(await list()).toEqual({ members: [comic, emma] });
  });

  it.each([
    ["POST", "invokes/add", "shop.Basic/0/l1"],
    ["POST", "invokes/add", undefined],
    ["POST", "invokes/list", { limit: 0 }],
    ["PUT", "entries/members%2Fshop.Basic%2F0%2Fl1", true],
  ])("refuses %s %s of %j", async (method, path, value) => {
    expect((await ask(method, `${shelf}/${path}`, value)).status).toBe(400);
  });
});
