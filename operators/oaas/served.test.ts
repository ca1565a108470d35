import { setImmediate as nextTurn } from "node:timers/promises";

import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema, MemberStatusSchema } from "#api/gen/oaas-admin_pb.ts";
import type { MemberView } from "#controllers/odgm-collection/port.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { ServedGenerations } from "./served.ts";

const TARGET = { ordinal: 256, address: "a:8082", identity: "spiffe://c/ns/shop/odgm/cart" };
const specOf = (generation: bigint) => create(CollectionSpecSchema, { generation });

/** A site whose one member answers GetServed with these, one after the other. */
function site(...answers: readonly (bigint | Error)[]) {
  const count = { asked: 0, changes: 0 };
  const pauses: (() => void)[] = [];
  const served = new ServedGenerations({
    ask: () => {
      const answer = answers[count.asked++] ?? new Error("asked too often");
      return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(specOf(answer));
    },
    onChange: () => void (count.changes += 1),
    timers: {
      schedule: (_ms, run) => {
        pauses.push(run);
        return () => undefined;
      },
    },
    log: memoryLogger(),
  });
  const newest = (generation: bigint | "silent", committed?: bigint, incarnation = "i") => {
    const view: MemberView =
      generation === "silent"
        ? { kind: "unreachable", message: "silent" }
        : { kind: "known", status: create(MemberStatusSchema, { generation, incarnation }) };
    const voted = committed === undefined ? undefined : specOf(committed);
    return served.newest([TARGET], new Map([[TARGET.ordinal, view]]), voted)?.generation;
  };
  return { newest, count, pauses };
}

it("fetches a generation once from a member that is no voter", async () => {
  const { newest, count } = site(3n, 4n);
  expect([newest(3n), newest(3n)]).toEqual([undefined, undefined]);
  await nextTurn();
  expect([newest(3n), count]).toEqual([3n, { asked: 1, changes: 1 }]);
  expect(newest(4n)).toBe(3n);
  await nextTurn();
  expect(newest(4n)).toBe(4n);
});

it("asks only if a voter is behind the generation that is served", async () => {
  const { newest, count } = site(5n);
  expect([newest(4n, 4n), newest(3n, 4n), count.asked]).toEqual([4n, 4n, 0]);
  newest(5n, 4n);
  await nextTurn();
  expect([newest(5n, 4n), newest(5n, 6n)]).toEqual([5n, 6n]);
});

it("knows nothing while the member is silent, or has another store", async () => {
  const { newest } = site(7n, 1n);
  newest(7n);
  await nextTurn();
  expect([newest("silent"), newest(1n, undefined, "new")]).toEqual([undefined, undefined]);
  await nextTurn();
  expect(newest(1n, undefined, "new")).toBe(1n);
});

it("asks again after a pause if the call fails", async () => {
  const { newest, count, pauses } = site(new Error("refused"), 3n);
  newest(3n);
  await nextTurn();
  expect([newest(3n), count]).toEqual([undefined, { asked: 1, changes: 0 }]);
  pauses[0]?.();
  newest(3n);
  await nextTurn();
  expect(newest(3n)).toBe(3n);
});
