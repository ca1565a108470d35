// Tests a class's rules for the state of its objects, on the real program and on every kind of
// shard.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { status } from "@grpc/grpc-js";

import { waitUntil } from "#test/support/wait.ts";

import { DataClient, failureOf } from "../support/data-client.ts";
import { COLLECTION, Grid, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

const CLASS = {
  consistency: "None",
  ttlSeconds: 3,
  keys: [
    { name: "amount", type: "Integer", default: "7" },
    { name: "blob", default: '"aGk="' },
    { name: "code", type: "String", ttlSeconds: 1 },
    { name: "open", type: "Boolean" },
    { name: "title", type: "String", required: true },
    { name: "weight", type: "Double" },
    { name: "zone", type: "Json", default: '{"a": 1}' },
  ],
};
/** An entry that is too long to be stored in the object's own record. */
const LONG = { long: "x".repeat(3_000) };
const DEFAULTS = { amount: "7", blob: "hi", zone: '{"a": 1}' };

afterAll(clearAll);

function soon(what: string) {
  return { what, deadlineMs: 15_000 };
}

describe.each(["Basic", "Mst", "Raft"])("a class on %s shards", (shardType) => {
  let grid: Grid;
  let client: DataClient;

  beforeAll(async () => {
    grid = await Grid.make();
    const { odgm } = await grid.start(0);
    const [incarnation = ""] = await grid.format();
    const members = grid.spec(1).members.map((member) => ({ ...member, incarnation }));
    const founders = shardType === "Raft" ? [incarnation] : [];
    const partitions = [{ partition: 0, members: [1n], founded: 1n, founders }];
    const resolvedClassJson = JSON.stringify(CLASS);
    await grid.rollOut(0n, grid.spec(1, { shardType, members, partitions, resolvedClassJson }));
    client = new DataClient(odgm.at("grpc"), COLLECTION);
    const isTaken = () =>
      client.set("ready", { title: "" }).then(
        () => true,
        () => false,
      );
    await waitUntil(isTaken, { what: "a first write", deadlineMs: 10_000 });
  });

  afterAll(() => {
    client.close();
    grid.close();
  });

  it("keeps values of the declared types as the bytes that came", async () => {
    const given = {
      amount: "-9007199254740993",
      free: "anything",
      open: "true",
      title: "a\u{1f600}",
      weight: "0.5",
      zone: "[1, 2]",
    };
    await client.set("typed", given);
    expect(await client.get("typed")).toEqual({ ...DEFAULTS, ...given });
  });

  it.each([
    ["amount", "seven", `"seven" is not a valid Integer, which is a whole number`],
    ["amount", "1.5", `"1.5" is not a valid Integer`],
    ["open", "", "an empty value is not a valid Boolean, which is true or false"],
    ["weight", "NaN", `"NaN" is not a valid Double`],
    ["zone", "{a: 1}", `"{a: 1}" is not a valid Json`],
  ])(
    "refuses %s = %j and names class, entry, what came and what is wanted",
    async (key, came, why) => {
      const writes = [
        client.setValue("typed", key, came),
        client.set("typed", { [key]: came }),
        client.batch("typed", { [key]: came }),
        client.merge("typed", { [key]: came }),
      ];
      for (const failure of await Promise.all(writes.map(failureOf))) {
        expect(failure.code).toBe("INVALID_ENTRY");
        expect(failure.status).toBe(status.INVALID_ARGUMENT);
        expect(failure.message).toContain(`class ${COLLECTION}, entry "${key}": ${why}`);
      }
    },
  );

  it("answers defaults for what an object lacks, wherever it is read, and stores none", async () => {
    await client.set("plain", { title: "t" });
    expect(await client.get("plain")).toEqual({ ...DEFAULTS, title: "t" });
    expect(await client.value("plain", "amount")).toMatchObject({ value: "7" });
    expect(await client.value("plain", "open")).toMatchObject({ value: undefined });
    const listed = await client.listValues("plain");
    expect(listed.map(({ name }) => name)).toEqual(["amount", "blob", "title", "zone"]);
    const [first, last] = await client.listValues("plain", { limit: 2 });
    expect([first?.name, last?.name]).toEqual(["amount", "blob"]);
    const rest = await client.listValues("plain", { cursor: last?.cursor ?? new Uint8Array() });
    expect(rest.map(({ name }) => name)).toEqual(["title", "zone"]);
    const item = (await client.listObjects({ objectIdPrefix: "plain" }))[0];
    expect(item?.entryCount).toBe(1n);
    await client.setValue("plain", "amount", "8");
    await client.deleteValue("plain", "amount");
    expect(await client.value("plain", "amount")).toMatchObject({ value: "7" });
  });

  it("counts objects and about their bytes", async () => {
    await client.set("counted", { title: "t", ...LONG });
    const { shards } = await grid.pod(0).admin.getStatus({}, options);
    expect(shards[0]?.objects).toBeGreaterThan(0n);
    expect(shards[0]?.bytes).toBeGreaterThan(3_000n);
  });

  it("has no defaults for an object that does not exist", async () => {
    expect(await client.value("nothing", "amount")).toMatchObject({ value: undefined });
    expect(await client.listValues("nothing")).toEqual([]);
    await client.set("gone", { title: "t" });
    await client.delete("gone");
    expect(await client.value("gone", "amount")).toMatchObject({ value: undefined });
    expect(await client.listValues("gone")).toEqual([]);
  });

  it("creates no object without a required entry, and lets none lose it", async () => {
    const refused = await failureOf(client.set("titleless", { open: "true" }));
    expect(refused.code).toBe("INVALID_ENTRY");
    expect(refused.message).toContain(`without entry "title"`);
    expect(await client.get("titleless")).toBeUndefined();
    await client.set("titled", { title: "t" });
    await client.setValue("titled", "open", "true");
    const deleting = await failureOf(client.deleteValue("titled", "title"));
    expect(deleting.code).toBe("INVALID_ENTRY");
    await client.delete("titled");
    expect((await failureOf(client.setValue("titled", "open", "true"))).code).toBe("INVALID_ENTRY");
  });

  it("forgets entries and objects in time, everywhere, and clears up after them", async () => {
    await client.set("short", { title: "t", code: "1234", ...LONG });
    const alive = await client.get("short");
    expect(alive).toMatchObject({ title: "t", code: "1234" });
    const version = (await client.version("short")) ?? 0n;
    await waitUntil(async () => (await client.get("short"))?.["code"] === undefined, soon("entry"));
    expect(await client.get("short")).toEqual({ ...DEFAULTS, ...LONG, title: "t" });
    expect(await client.value("short", "code")).toMatchObject({ value: undefined });
    const names = (await client.listValues("short")).map(({ name }) => name);
    expect(names).not.toContain("code");
    expect(await client.version("short")).toBeGreaterThan(version);
    await waitUntil(async () => (await client.get("short")) === undefined, soon("object"));
    expect(await client.listObjects({ objectIdPrefix: "short" })).toEqual([]);
    expect(await client.listValues("short")).toEqual([]);
    await client.set("short", { title: "again" });
    expect(await client.get("short")).toEqual({ ...DEFAULTS, title: "again" });
    // An Mst shard drops them with its tombstones, once all replicas have acknowledged those.
    if (shardType === "Mst") return;
    // The objects of the other tests are removed too.
    await waitUntil(async () => (await client.counts())[0]?.[1] === 0n, soon("room"));
  });
});
