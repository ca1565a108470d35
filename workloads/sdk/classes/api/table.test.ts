import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { ROWS_MAX } from "#api/workload/oaas/classes/tables.ts";
import { compareText } from "#workloads/core/grid/store/index.ts";

import { classHandlers } from "../host/host.ts";
import type { ListOptions, ObjectRef } from "../index.ts";
import { OaaSError, OaaSObject, Table, TestWorld } from "../index.ts";
import { expose } from "../testing/expose.ts";
import { callHandler } from "../testing/invocation.ts";

type Body = (log: Log) => unknown;
let body: Body;

class Log extends OaaSObject {
  title = "";
  rows = new Table<unknown>();
  more = new Table<{ n: number; at?: Date }>();
  write(): unknown {
    return body(this);
  }
  read(): unknown {
    return body(this);
  }
  alone(): unknown {
    return body(this);
  }
}
expose(Log, { write: {}, read: { readonly: true }, alone: { stateless: true } });

function open(world = new TestWorld({ "p.C": Log }), id = "a") {
  const object = world.object("p.C", id);
  const run = (name: string) => (given: Body) => {
    body = given;
    return object.invoke(name);
  };
  return { world, object, write: run("write"), read: run("read"), alone: run("alone") };
}

/** Counts the bytes that the host and proxies exchange with the stored objects. */
function measured(world: TestWorld): { bytes: number } {
  const total = { bytes: 0 };
  const count = (value: unknown): void => {
    total.bytes += JSON.stringify([value], (_key, part: unknown) => {
      if (part instanceof Map) return [...part];
      if (typeof part === "bigint") return "version";
      const { type, data } = (part ?? {}) as { type?: string; data?: number[] };
      return type === "Buffer" ? Buffer.from(data ?? []).toString() : part;
    }).length;
  };
  for (const name of ["read", "readEntry", "listEntries", "write"] as const) {
    const real = world[name].bind(world) as (ref: ObjectRef, what: unknown) => Promise<never>;
    world[name] = async (ref: ObjectRef, what?: unknown): Promise<never> => {
      const answer = await real(ref, what);
      count([what, answer]);
      return answer;
    };
  }
  return total;
}

const key = fc.constantFrom("a", "a/b", "ab", "b", "é", "\uffff", "😀", "000000000002");
const range = fc.record(
  {
    prefix: fc.constantFrom("", "a", "0"),
    start: key,
    end: key,
    reverse: fc.boolean(),
    limit: fc.nat(4),
  },
  { requiredKeys: [] },
);
const operation = fc.record({
  kind: fc.constantFrom("set", "push", "delete", "get", "list", "size"),
  key,
  range,
  value: fc.nat(2),
});

function listed(model: ReadonlyMap<string, unknown>, options: ListOptions): unknown {
  const { prefix = "", start = "", end, reverse = false, limit } = options;
  const keys = [...model.keys()].sort(compareText).filter((one) => {
    const isBelowEnd = end === undefined || compareText(one, end) < 0;
    return one.startsWith(prefix) && compareText(one, start) >= 0 && isBelowEnd;
  });
  if (reverse) keys.reverse();
  return keys.slice(0, limit).map((one) => ({ key: one, value: model.get(one) }));
}

it("behaves as a sorted map, within a call and across calls", async () => {
  const calls = fc.array(fc.array(operation, { maxLength: 8 }), { maxLength: 6 });
  const property = fc.property(calls, async (all) => {
    const { write, read } = open();
    const model = new Map<string, unknown>();
    for (const operations of all) {
      await write(async ({ rows }) => {
        for (const { kind, key, range, value } of operations) {
          if (kind === "set") model.set(key, value);
          if (kind === "set") rows.set(key, value);
          if (kind === "delete") model.delete(key);
          if (kind === "delete") rows.delete(key);
          if (kind === "push") expect(model.size + 1).toBe(model.set(rows.push(value), value).size);
          if (kind === "get")
            expect([await rows.get(key), await rows.has(key)]).toEqual([
              model.get(key),
              model.has(key),
            ]);
          if (kind === "list") expect(await rows.list(range)).toEqual(listed(model, range));
          if (kind === "size") expect(await rows.size()).toBe(model.size);
        }
      });
      expect(await read(async ({ rows }) => [await rows.size(), await rows.list()])).toEqual([
        model.size,
        listed(model, {}),
      ]);
    }
  });
  await fc.assert(property, { numRuns: 200 });
});

it("an append, and a read of the newest rows, transfer equal bytes at 10 and 100,000 rows", async () => {
  const transferred = async (size: number): Promise<unknown> => {
    const { world, object, write, read } = open();
    for (let left = size - 1; left > 0; left -= 10_000) {
      await write(
        ({ rows }) => Array.from({ length: Math.min(left, 10_000) }, () => rows.push(1)).length,
      );
    }
    const total = measured(world);
    await write(({ rows }) => rows.push(1));
    await read(({ rows }) => rows.list({ reverse: true, limit: 5 }));
    await object.get("title");
    await object.getMany("title", "rows/000000000003");
    await object.getAll();
    const { bytes } = total;
    if (size < ROWS_MAX) return bytes;
    expect(
      await read(async ({ rows }) => (await rows.list({ start: "000000097000" })).length),
    ).toBe(3_000);
    await expect(write(({ more }) => more.push({ n: 1 }))).rejects.toThrow(
      "an object holds at most 100000 rows, and its tables would have 100001",
    );
    await write(({ rows }) => [rows.delete("000000000000"), rows.push(1)]);
    return bytes;
  };
  expect(await transferred(ROWS_MAX)).toBe(await transferred(10));
}, 120_000);

it("writes a row that was changed in place, and no row that was only read", async () => {
  const { world, object, write } = open();
  await write(({ more }) => {
    const row = { n: 1, at: new Date(0) };
    more.set("x", row);
    row.n = 2;
  });
  await object.setRaw("more/y", Buffer.from('{ "n": 7 }'));
  const before = await world.read(object.ref);
  await write(({ more }) => more.list());
  expect(await world.read(object.ref)).toEqual(before);
  await write(async ({ more }) => {
    (await more.get("x"))?.at?.setTime(5);
    for (const { value } of await more.list()) value.n += 1;
  });
  expect(await object.getMany("more/x", "more/y")).toEqual({
    "more/x": { n: 3, at: new Date(5) },
    "more/y": { n: 8 },
  });
});

it.each<[string, "write" | "read", Body, string]>([
  ["an empty key", "write", ({ rows }) => rows.set("", 1), "table rows: a key must not be empty"],
  ["a number as key", "write", ({ rows }) => rows.get(1 as never), "must be a string, not number"],
  ["half a character", "write", ({ rows }) => rows.delete("\ud800"), "must be valid Unicode"],
  [
    "a long key",
    "write",
    ({ rows }) => rows.set("é".repeat(510), 1),
    "1020 bytes, and at most 1019",
  ],
  ["a negative limit", "write", ({ rows }) => rows.list({ limit: -1 }), "limit must be a whole"],
  ["NaN", "write", ({ more }) => more.set("k", { n: Number.NaN }), 'row more["k"].n is NaN'],
  ["a table as result", "write", ({ rows }) => ({ rows }), "a Table is not a value"],
  [
    "a new table",
    "write",
    (log) => void (log.rows = new Table()),
    "field rows is a Table and cannot",
  ],
  ["a readonly push", "read", ({ rows }) => rows.push(1), "read is readonly and has changed rows"],
  ["a readonly delete", "read", ({ more }) => more.delete("x"), "readonly and has changed more"],
  [
    "a readonly change in place",
    "read",
    async ({ more }) => Object.assign((await more.get("x")) ?? {}, { n: 2 }),
    "readonly and has changed more",
  ],
  [
    "a throw",
    "write",
    ({ rows }) => Promise.reject(new OaaSError(`pushed ${rows.push(1)}`)),
    "pushed 000000000000",
  ],
])("%s fails the call and writes nothing", async (_what, kind, wrong, message) => {
  const log = open();
  await log.write(({ more }) => more.set("x", { n: 1 }));
  const before = await log.world.read(log.object.ref);
  await expect(log[kind](wrong)).rejects.toThrow(message);
  expect(await log.world.read(log.object.ref)).toEqual(before);
});

it("refuses a write after the return, and is empty in a stateless method", async () => {
  const { write, alone } = open();
  let kept: Table | undefined;
  await write(({ rows }) => (kept = rows).push(1));
  expect(() => kept?.push(2)).toThrow("a write of table rows came after the method had ended");
  expect(await alone(({ rows }) => rows.list())).toEqual([]);
});

it("warns once for a table whose rows cannot return equal", async () => {
  const { world, write } = open();
  await write(({ rows }) => [1, 2].map(() => rows.push({ link: new URL("https://example.com") })));
  expect(world.lines.map(({ message }) => message)).toEqual([
    expect.stringMatching(/^row rows\[]\.link is an instance of URL/),
  ]);
});

it("getAll leaves out tables, but not the entries with a slash of an object without any", async () => {
  const { object, write } = open();
  await object.set("dir/file", 1);
  expect(await object.getAll()).toEqual({ "dir/file": 1 });
  await write(({ rows }) => rows.push(1));
  expect(await object.getAll()).toEqual({ title: "" });
});

it("a field may hold the value that marks a table", async () => {
  class Box extends OaaSObject {
    value: unknown = null;
    swap(next: unknown): unknown {
      const { value } = this;
      this.value = next;
      return value;
    }
  }
  expose(Box, { swap: {} });
  const box = new TestWorld({ "p.C": Box }).object("p.C", "a");
  const value = { $table: true };
  await box.set("value", value);
  expect(await box.invoke("swap", 1)).toEqual(value);
  await box.invoke("swap", value);
  expect(await box.getAll()).toEqual({ value });
});

it("refuses a plain field that has the name of a stored table", async () => {
  class Plain extends OaaSObject {
    rows: unknown = null;
    read(): void {}
  }
  expose(Plain, { read: {} });
  const { world, write } = open();
  await write(({ rows }) => rows.push(1));
  await expect(callHandler(classHandlers(Plain, world), "read")).rejects.toThrow(
    "field rows is stored as a Table",
  );
});

it("a crash between the two writes of a destroy leaves no rows in a recreated object", async () => {
  const { world, object, write, read } = open();
  await write(({ rows }) => [rows.push(1), rows.push(2)]);
  const remove = world.delete.bind(world);
  world.delete = () => Promise.reject(new Error("crash"));
  const destroyed = write(async (log) => {
    await log.object("p.C/0/b").send("write");
    log.destroy();
  });
  await expect(destroyed).rejects.toThrow("crash");
  world.delete = remove;
  expect(await read(async ({ rows }) => [await rows.size(), await rows.list()])).toEqual([0, []]);
  await write(({ rows }) => rows.push(3));
  expect(await read(({ rows }) => rows.list())).toEqual([{ key: "000000000000", value: 3 }]);
  expect(await object.get("rows/000000000001")).toBeUndefined();
});
