// What a watched run reports about its queries.
import { expect, it } from "@jest/globals";

import {
  parseQueried,
  QUERIED_CLASSES_MAX,
  QUERIES_HEADER,
  QUERY_KEYS_MAX,
  SHAREABLE_HEADER,
  WATCH_OPTION,
} from "#api/workload/oaas/calls/watch.ts";
import { keyOfQuery } from "#workloads/core/grid/indexes/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import { ObjectError } from "../../errors.ts";
import { index, OaaSError, OaaSObject, query, TestWorld } from "../index.ts";
import { expose } from "../testing/expose.ts";
import { callHandler } from "../testing/invocation.ts";
import { classHandlers } from "./host.ts";

async function findEach(count: number, classOf = (_at: number): string => "p.C"): Promise<void> {
  for (let owner = 0; owner < count; owner += 1) {
    await query(classOf(owner), "byOwner", { where: { owner } });
  }
}

class Room extends OaaSObject {
  static indexes = { byOwner: index("owner") };
  owner = 0;
  two(): Promise<void> {
    return findEach(2);
  }
  many(): Promise<void> {
    return findEach(QUERY_KEYS_MAX + 1);
  }
  everywhere(): Promise<void> {
    return findEach(QUERIED_CLASSES_MAX + 1, (at) => `p.C${at}`);
  }
  async refuse(): Promise<void> {
    await findEach(1);
    throw new OaaSError("no");
  }
}
const options = { readonly: true, stateless: true };
expose(Room, { two: options, many: options, everywhere: options, refuse: options });

function watch(name: string, failure?: Error): ReturnType<typeof callHandler> {
  const world = new TestWorld({});
  world.find = () =>
    failure === undefined
      ? Promise.resolve({ items: [], cursor: undefined })
      : Promise.reject(failure);
  return callHandler(classHandlers(Room, world), name, { options: { [WATCH_OPTION]: "true" } });
}

it.each([
  ["two", 2, [{ owner: 0 }, { owner: 1 }]],
  ["many", QUERY_KEYS_MAX + 1, [{}]],
])("reports the queries of %s, whose result is shareable", async (name, count, wheres) => {
  const { headers = {} } = (await watch(name)) ?? {};
  const keys = wheres.map((where) => keyOfQuery(xxh3, where));
  expect(parseQueried(headers[QUERIES_HEADER] ?? "")).toEqual([{ cls: "p.C", count, keys }]);
  expect(headers[SHAREABLE_HEADER]).toBe("true");
});

it("refuses a query of one class too many", async () => {
  await expect(watch("everywhere")).rejects.toThrow("can query 16 classes, and p.C16 is one more");
});

it("keeps the keys out of an error, which reaches the client", async () => {
  const headers = expect.not.objectContaining({ [QUERIES_HEADER]: expect.anything() });
  await expect(watch("refuse")).rejects.toMatchObject({ code: "APP_ERROR", answer: { headers } });
});

it("lets the gateway retry a stateless method whose query has timed out", async () => {
  const failure = new ObjectError("DEADLINE_EXCEEDED", "no answer", {});
  await expect(watch("two", failure)).rejects.toMatchObject({ details: { isStateAway: true } });
});
