// Tests read and write access to entries on real members. Callers are identified by the credentials
// that functions receive, which members and gateways sign.
import { afterAll, beforeAll, expect, it } from "@jest/globals";
import { status } from "@grpc/grpc-js";

import { systemClock } from "#workloads/platform/clock/index.ts";
import { CallerCredentials } from "#workloads/platform/tls/index.ts";

import { DataClient, failureOf } from "../support/data-client.ts";
import { COLLECTION, GATEWAY, Grid } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

const KEYS = [
  { name: "a-own", access: "Private" },
  { name: "b-own", access: "Private", default: '"aGk="' },
  { name: "c-open" },
  { name: "d-inner", access: "Internal" },
  { name: "e-open" },
];
const WHOLE = { "a-own": "1", "c-open": "2", "d-inner": "3", "e-open": "4", free: "5" };
const { "a-own": _own, ...INNER } = WHOLE;
const { "d-inner": _inner, ...OPEN } = INNER;

let grid: Grid;
/**
 * Clients that call as the class itself, its package, another package, the same class in another
 * namespace, and no class.
 */
let clients: Record<"own" | "inner" | "near" | "strange" | "far" | "outside", DataClient>;

beforeAll(async () => {
  grid = await Grid.make();
  await Promise.all([0, 1].map((ordinal) => grid.start(ordinal)));
  grid.pods.sort((one, two) => one.ordinal - two.ordinal);
  const incarnations = await grid.format();
  const members = grid
    .spec(2)
    .members.map((member) => ({ ...member, incarnation: incarnations[member.ordinal] ?? "" }));
  await grid.rollOut(
    0n,
    grid.spec(2, { members, resolvedClassJson: JSON.stringify({ keys: KEYS }) }),
  );
  const credentials = new CallerCredentials(await grid.tls(GATEWAY), systemClock);
  const as = (cls: string | undefined): DataClient => {
    const headers = cls === undefined ? {} : { "x-oprc-caller": credentials.issue(cls) };
    // The first member forwards the calls for half of the objects.
    return new DataClient(grid.pod(0).odgm.at("grpc"), COLLECTION, 0, headers);
  };
  clients = {
    own: as(COLLECTION),
    inner: as("shop.Order"),
    near: as("shop/shop.Order"),
    strange: as("bank.Account"),
    far: as(`other/${COLLECTION}`),
    outside: as(undefined),
  };
});

afterAll(async () => {
  for (const client of Object.values(clients)) client.close();
  grid.close();
  await clearAll();
});

it.each(["o1", "o2", "o3", "o4"])("object %s shows each caller what is open to it", async (id) => {
  const { own, inner, near, strange, far, outside } = clients;
  await own.set(id, WHOLE);
  expect(await own.get(id)).toEqual({ ...WHOLE, "b-own": "hi" });
  for (const client of [inner, near]) expect(await client.get(id)).toEqual(INNER);
  for (const client of [strange, far, outside]) {
    expect(await client.get(id)).toEqual(OPEN);
    const keys = (await client.listValues(id)).map(({ name }) => name);
    expect(keys).toEqual(["c-open", "e-open", "free"]);
  }
  expect(await inner.value(id, "d-inner")).toMatchObject({ value: "3" });
});

it("pages go on behind what is hidden", async () => {
  const { own, outside } = clients;
  await own.set("paged", WHOLE);
  const names: string[] = [];
  let cursor: Uint8Array | undefined = new Uint8Array(0);
  while (cursor !== undefined) {
    const page = await outside.listValues("paged", { limit: 1, cursor });
    names.push(...page.map(({ name }) => name));
    cursor = page.at(-1)?.cursor;
  }
  expect(names).toEqual(["c-open", "e-open", "free"]);
});

it("whoever names an entry that is closed to it is refused, and nothing is changed", async () => {
  const { own, inner, outside } = clients;
  await own.set("kept", WHOLE);
  const refused = [
    outside.set("kept", { "e-open": "new", "a-own": "new" }),
    outside.setValue("kept", "a-own", "new"),
    outside.deleteValue("kept", "a-own"),
    outside.batch("kept", { "e-open": "new" }, { deleteKeys: ["a-own"] }),
    outside.merge("kept", { "a-own": "new" }),
    outside.value("kept", "a-own"),
    inner.setValue("kept", "a-own", "new"),
  ];
  for (const failure of await Promise.all(refused.map(failureOf))) {
    expect([failure.status, failure.code]).toEqual([status.PERMISSION_DENIED, "ACCESS_DENIED"]);
    expect(failure.message).toContain(`class ${COLLECTION}, entry "a-own": it is Private`);
  }
  const denied = await failureOf(outside.setValue("kept", "d-inner", "new"));
  expect(denied.message).toContain(`entry "d-inner": it is Internal`);
  expect(await own.get("kept")).toEqual({ ...WHOLE, "b-own": "hi" });
});

it("a write to the rest of an object leaves hidden entries, and answers without them", async () => {
  const { own, inner, outside } = clients;
  await own.set("shared", WHOLE);
  const { obj } = await outside.merge("shared", { "e-open": "new" });
  expect(Object.keys(obj?.entries ?? {}).toSorted()).toEqual(["c-open", "e-open", "free"]);
  await inner.setValue("shared", "d-inner", "new");
  const now = { ...WHOLE, "b-own": "hi", "d-inner": "new", "e-open": "new" };
  expect(await own.get("shared")).toEqual(now);
});

it.each(["o1", "o2", "o3", "o4"])("only its class reaches the alarms of %s", async (name) => {
  const { own, inner, outside } = clients;
  const id = `alarms-${name}`;
  await own.set(id, { free: "5", $oaas: "{}" });
  for (const client of [inner, outside]) {
    expect(await client.get(id)).toEqual({ free: "5" });
    expect((await failureOf(client.deleteValue(id, "$oaas"))).code).toBe("ACCESS_DENIED");
  }
  expect(await own.get(id)).toMatchObject({ $oaas: "{}" });
});
