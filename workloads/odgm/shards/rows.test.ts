// Tests reads of objects with tables, and that no cost depends on the number of rows.
import { create, fromBinary } from "@bufbuild/protobuf";
import { beforeAll, describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { utf8Encode } from "#api/base/index.ts";
import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { ObjectResponseSchema } from "#api/gen/oprc-data_pb.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import {
  ROWS_MAX,
  WHOLE_READ_BYTES_MAX,
  WHOLE_READ_ROWS_MAX,
} from "#api/workload/oaas/classes/tables.ts";
import { NOTHING_HIDDEN, type HiddenEntries } from "#workloads/core/grid/entries/index.ts";
import { ALL_TABLES, type ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";

import { objectForFlow } from "../invoke/inner/macro.ts";
import type { ServedCollection } from "../member/collection.ts";
import { answerRead } from "../serve/answers.ts";
import { EDITED_TABLES_MAX } from "./row-edits.ts";
import type { ObjectView, ValuesPage } from "./shard.ts";
import { basicBed, raftBed, stagedOn, type RowBed, type Traffic } from "./testing/row-beds.ts";

const VALUE = new Uint8Array(200);
const WITH_LOG = systemEntry({ tables: { log: {} } });
const PAGE = { prefix: "", after: undefined, limit: 5 };
const HIDDEN: HiddenEntries = new Map([["log", "Private"]]);

function systemEntry(content: object): Uint8Array {
  return new WireWriter()
    .bytes(1, utf8Encode(JSON.stringify(content)))
    .finish()
    .slice();
}

function mutation(id: string, sets: readonly string[], deletes: readonly string[] = []) {
  const entries = sets.map((key) => ({ key, value: key === SYSTEM_ENTRY ? WITH_LOG : VALUE }));
  return { kind: "mutate", id, sets: entries, deletes, create: true } satisfies ObjectWrite;
}

function row(at: number): string {
  return `log/${String(at).padStart(6, "0")}`;
}

function listAll(view: ObjectView, id: string, first: ValuesPage): readonly string[] {
  const keys: string[] = [];
  for (let more = true; more;) {
    const page = view.listValues(id, { ...first, after: keys.at(-1) });
    keys.push(...page.entries.map(({ key }) => key));
    ({ more } = page);
  }
  return keys;
}

/** The responses to a Get, or to a listing of this page. */
function answer(bed: RowBed, id: string, hidden: HiddenEntries, page?: ValuesPage) {
  const collection = { name: "c", spec: create(CollectionSpecSchema) } as ServedCollection;
  const request = { cls: "c", partition: 0, id, isNumbered: undefined };
  return answerRead(
    { collection, shard: bed.view, hidden },
    page === undefined
      ? { kind: "object", request, id, withoutRows: false }
      : { kind: "values", request, id, page },
  );
}

describe.each([
  ["Basic", basicBed],
  ["Raft", () => raftBed()],
])("%s", (_name, makeBed) => {
  it("lists and reads as a sorted list does, also with staged writes", async () => {
    const letter = fc.constantFrom("a", "/", "0", ".", "\u0000", "\uffff", "\u{1f600}");
    const key = fc.string({ unit: letter, minLength: 1, maxLength: 3 });
    const keys = fc.array(key, { maxLength: 40, size: "max" });
    const bound = fc.option(key, { nil: undefined });
    const pages = fc.record({
      prefix: fc.string({ unit: letter, maxLength: 1 }),
      start: bound,
      end: bound,
      reverse: fc.boolean(),
      limit: fc.integer({ min: 1, max: 6 }),
    });
    const order = (a: string, b: string): number => Buffer.compare(utf8Encode(a), utf8Encode(b));
    const bed = await makeBed();
    let run = 0;
    const property = fc.property(keys, keys, keys, pages, async (stored, set, gone, page) => {
      const id = `object-${(run += 1)}`;
      await bed.write(mutation(id, stored));
      const staged = stagedOn(bed);
      staged.write(mutation(id, set, gone), undefined, false);
      const after = [...stored, ...set].filter((one) => !gone.includes(one));
      for (const [view, written] of [
        [bed.view, stored],
        [staged, after],
      ] as const) {
        const all = [...new Set(written)].sort(order);
        const want = all
          .filter((one) => one.startsWith(page.prefix) && order(one, page.start ?? "") >= 0)
          .filter((one) => page.end === undefined || order(one, page.end) < 0);
        const listed = listAll(view, id, { ...page, after: undefined });
        expect(listed).toEqual(page.reverse ? want.reverse() : want);
        const fields = view.get(id, ALL_TABLES)?.entries.map((entry) => entry.key);
        expect(fields).toEqual(all.filter((one) => !one.includes("/")));
      }
    });
    await fc.assert(property, { numRuns: 150 });
  }, 60_000);

  const other = Uint8Array.of(10, 1, 49);
  const summed = systemEntry({ tables: { log: { sum: "000000000001" } } });
  it.each<[string, Record<string, Uint8Array>, string[], string | undefined]>([
    ["an overwritten row", { [row(0)]: VALUE, [row(1)]: other }, [], row(1)],
    ["a deleted row", {}, [row(7), row(0)], row(0)],
    ["a new row", { "log/": VALUE }, [], "log/"],
    ["a whole object, as it was read", { [SYSTEM_ENTRY]: WITH_LOG, [row(1)]: other }, [], row(1)],
    ["no write of a method", { [SYSTEM_ENTRY]: summed, [row(2)]: VALUE }, [], undefined],
    ["no write that keeps the rows", { [row(1)]: VALUE, name: other }, [row(7)], undefined],
    ["no entry outside of a table", { "other/1": VALUE }, [], undefined],
  ])("notes for feeds %s", async (_what, values, deletes, key) => {
    const bed = await makeBed();
    await bed.write(mutation("a", [SYSTEM_ENTRY, row(0), row(1)]));
    const sets = Object.entries(values).map(([key, value]) => ({ key, value }));
    await bed.write({ ...mutation("a", [], deletes), sets });
    const edits = ["log", "other"].map((table) => bed.rowEdits.lastOf("a", table));
    expect(edits).toEqual([key && { key, version: 2 }, undefined]);
  });

  it("forgets the edit of the table that has rested longest", async () => {
    const bed = await makeBed();
    const ids = Array.from({ length: EDITED_TABLES_MAX + 1 }, (_, at) => `object-${at}`);
    for (const id of ids) {
      await bed.write(mutation(id, [SYSTEM_ENTRY]));
      await bed.write(mutation(id, [row(0)]));
      if (id === "object-1") await bed.write(mutation("object-0", [row(1)]));
    }
    expect(ids.filter((id) => bed.rowEdits.lastOf(id, "log") === undefined)).toEqual(["object-1"]);
  }, 60_000);

  it("starts a deleted object without its former rows", async () => {
    const bed = await makeBed();
    const rows = (from: number) => Array.from({ length: 50 }, (_, at) => row(from + at));
    await bed.write(mutation("a", rows(0)));
    // On a Basic shard, these writes are planned before any of them is durable.
    const writes = [mutation("a", rows(50)), { kind: "delete", id: "a" } as const];
    await Promise.all([...writes, mutation("a", rows(200))].map((write) => bed.write(write)));
    expect(listAll(bed.view, "a", PAGE)).toEqual(rows(200));
  });

  it("refuses a whole read of rows that would not fit into a message", async () => {
    const bed = await makeBed();
    const value = new Uint8Array(512 * 1024);
    await bed.write(mutation("wide", [SYSTEM_ENTRY]));
    for (let at = 0; at * value.byteLength <= WHOLE_READ_BYTES_MAX; at += 1) {
      await bed.write({ ...mutation("wide", []), sets: [{ key: row(at), value }] });
    }
    expect(() => answer(bed, "wide", NOTHING_HIDDEN)).toThrow("12 MiB of rows");
  }, 60_000);

  it("treats entries with a slash as ordinary ones unless the object has that table", async () => {
    const bed = await makeBed();
    const keys = Array.from({ length: WHOLE_READ_ROWS_MAX + 1 }, (_, at) => row(at));
    const sets = keys.map((key) => ({ key, value: new Uint8Array(0) }));
    const alarms = { key: SYSTEM_ENTRY, value: systemEntry({ alarms: { wake: "1" } }) };
    await bed.write({ ...mutation("a", []), sets: [alarms, ...sets] });
    const sizes = () => {
      const merged = stagedOn(bed).write(mutation("a", []), undefined, true);
      const [whole = VALUE] = answer(bed, "a", HIDDEN);
      return {
        whole: Object.keys(fromBinary(ObjectResponseSchema, whole).obj?.entries ?? {}).length,
        merged: merged.kind === "done" && merged.object?.entries.length,
        flow: objectForFlow(bed.view, "a")?.entries.length,
        listed: answer(bed, "a", HIDDEN, { ...PAGE, prefix: "log/" }).length,
      };
    };
    const all = keys.length + 1;
    expect(sizes()).toEqual({ whole: all, merged: all, flow: all, listed: PAGE.limit });
    await bed.write(mutation("a", [SYSTEM_ENTRY]));
    expect(sizes()).toEqual({ whole: 1, merged: 1, flow: 1, listed: 0 });
  }, 60_000);

  describe("at 10 and at 100,000 rows", () => {
    let bed: RowBed;

    beforeAll(async () => {
      bed = await makeBed();
      for (const [id, rows] of [
        ["small", 10],
        ["large", ROWS_MAX],
      ] as const) {
        await bed.write(mutation(id, [SYSTEM_ENTRY, "count", "title"]));
        for (let from = 0; from < rows; from += 2_000) {
          const length = Math.min(2_000, rows - from);
          await bed.write(
            mutation(
              id,
              Array.from({ length }, (_, at) => row(from + at)),
            ),
          );
        }
      }
    }, 240_000);

    async function trafficOf(run: () => unknown): Promise<Traffic> {
      const { records, bytes } = bed.traffic;
      await run();
      return { records: bed.traffic.records - records, bytes: bed.traffic.bytes - bytes };
    }

    const expiring = { entryTtls: [{ key: "title", ttlMs: 0 }] };
    const newest = { ...PAGE, prefix: "log/", reverse: true };

    it.each<readonly [string, (id: string) => unknown]>([
      ["an append", (id) => bed.write(mutation(id, [SYSTEM_ENTRY, "log/new"]))],
      ["a change of a row", (id) => bed.write(mutation(id, [row(3)]))],
      ["a removal of a row", (id) => bed.write(mutation(id, [], [row(4)]))],
      [
        "a write after a field has expired",
        async (id) => {
          await bed.write({ ...mutation(id, ["title"]), terms: expiring });
          await bed.write(mutation(id, [row(5)]));
        },
      ],
      ["a read without rows", (id) => bed.view.get(id, ALL_TABLES)],
      ["a listing of the newest rows", (id) => bed.view.listValues(id, newest)],
      ["a listing from a key", (id) => bed.view.listValues(id, { ...PAGE, start: row(2) })],
      ["the state for a macro", (id) => objectForFlow(bed.view, id)],
      ["a read by a caller who may not see the table", (id) => answer(bed, id, HIDDEN)],
      ["a listing by that caller", (id) => answer(bed, id, HIDDEN, { ...PAGE, prefix: "l" })],
      ["a reverse listing by that caller", (id) => answer(bed, id, HIDDEN, newest)],
      [
        "a staged append and its listing",
        (id) => {
          const staged = stagedOn(bed);
          staged.write(mutation(id, ["log/staged"]), undefined, false);
          expect(staged.listValues(id, newest).entries[0]?.key).toBe("log/staged");
        },
      ],
      [
        "a staged deletion, after which no row returns",
        (id) => {
          const staged = stagedOn(bed);
          const fresh = Array.from({ length: 20 }, (_, at) => `new/${at}`).sort();
          staged.write({ kind: "delete", id }, undefined, false);
          staged.write(mutation(id, fresh), undefined, false);
          expect(listAll(staged, id, PAGE)).toEqual(fresh);
        },
      ],
    ])("%s costs the same", async (_what, run) => {
      // In the order of their keys, because a key above all stored ones is not looked up.
      const large = await trafficOf(() => run("large"));
      const small = await trafficOf(() => run("small"));
      expect(small.records).toBeGreaterThan(0);
      expect(large.records).toBe(small.records);
      // The object's record holds its number of entries, which is two bytes longer.
      expect(large.bytes - small.bytes).toBeLessThanOrEqual(2 * small.records);
    });

    it("a whole read is refused with advice, without reading all rows", async () => {
      expect(answer(bed, "small", NOTHING_HIDDEN)).toHaveLength(1);
      const { records } = await trafficOf(() => {
        expect(() => answer(bed, "large", NOTHING_HIDDEN)).toThrow("read it with rows=false");
      });
      expect(records).toBeLessThan(WHOLE_READ_ROWS_MAX + 20);
    }, 60_000);
  });
});
