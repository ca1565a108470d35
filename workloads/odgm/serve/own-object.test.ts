import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { WireWriter } from "#workloads/core/net/protobuf/index.ts";

import { refuse, toFailure } from "../base/errors.ts";
import { StagedCall } from "../invoke/durable/staged.ts";
import type { StagedRun } from "../invoke/runner-call.ts";
import { readOwnObject, writeOwnObject } from "./own-object.ts";

const RULES = JSON.stringify({ allow: { call: "true" } });

/** A run on the object "a" of an open class, which is served as `now` says. */
function bedOf(now: { readonly isDisabled?: boolean; readonly resolvedClassJson?: string } = {}) {
  const { isDisabled = false, resolvedClassJson = "" } = now;
  const spec = create(CollectionSpecSchema, { collection: "p.C", resolvedClassJson });
  const collection = () => {
    if (isDisabled) throw refuse("CLASS_DISABLED", "class p.C is disabled");
    return { name: "p.C", spec };
  };
  const host = {
    member: { collection, requireNotOverloaded: () => undefined },
    callers: undefined,
    queue: { ordered: (write: unknown) => write },
    decoding: { entryKeys: true, objectIdsOf: () => "Exact" },
  } as unknown as Parameters<typeof writeOwnObject>[0];
  const reader = { number: 1, get: () => undefined, scan: () => [] };
  const staged = new StagedCall({ partition: 0, reader }, { bytesMax: 1_000 });
  const at = { collection: { name: "p.C", spec }, shard: { partition: 0 }, object: "a" };
  return { host, staged, run: { at, staged } as unknown as StagedRun };
}

function batchOf(cls: string, id: string): Uint8Array {
  const value = new WireWriter().text(1, "7").finish();
  const writer = new WireWriter().text(1, cls).text(4, id);
  return writer.message(5, (entry) => entry.text(1, "count").bytes(2, value)).finish();
}

function refusalOf(run: () => unknown): string | undefined {
  try {
    run();
    return undefined;
  } catch (cause: unknown) {
    return toFailure(cause).code;
  }
}

it("a run reads what its answer has staged", () => {
  const { host, run, staged } = bedOf();
  expect(readOwnObject(host, run, {})).toBeUndefined();
  writeOwnObject(host, run, {}, batchOf("p.C", "a"));
  expect(staged.effects).toMatchObject([{ id: "a", sets: [{ key: "count" }] }]);
  expect(Buffer.from(readOwnObject(host, run, {}) ?? []).includes("count")).toBe(true);
});

it.each([
  ["another object", batchOf("p.C", "b"), "INVALID_REQUEST"],
  ["another class", batchOf("p.D", "a"), "INVALID_REQUEST"],
  ["malformed bytes", Uint8Array.of(0x0a, 0x7f), "INVALID_REQUEST"],
])("an answer that writes %s stages nothing", (_, request, code) => {
  const { host, run, staged } = bedOf();
  expect(refusalOf(() => writeOwnObject(host, run, {}, request))).toBe(code);
  expect(staged.effects).toEqual([]);
});

it.each([
  ["was disabled", { isDisabled: true }, "CLASS_DISABLED"],
  ["has got rules", { resolvedClassJson: RULES }, "UNAUTHENTICATED"],
])("a waiting call neither reads nor writes if its class %s", (_, now, code) => {
  const { host, run } = bedOf(now);
  expect(refusalOf(() => readOwnObject(host, run, {}))).toBe(code);
  expect(refusalOf(() => writeOwnObject(host, run, {}, batchOf("p.C", "a")))).toBe(code);
});
