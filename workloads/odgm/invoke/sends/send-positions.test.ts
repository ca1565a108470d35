import { expect, it } from "@jest/globals";

import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";

import { SendPositions } from "./send-positions.ts";

/** The queue is empty, as when its sends have become dead letters. */
const EMPTY: RecordReader = { number: 0, get: () => undefined, scan: () => [] };
const KEY = "00000000-0000-0000-0000-000000000000";

function nameOfSend(leader: SendPositions, nowMs: number): string {
  const request = encoded(ObjectInvocationRequestSchema, { objectId: "b", options: { key: KEY } });
  const terms = { later: [{ name: `send ${KEY}`, afterMs: 0, request }] };
  const given = { kind: "mutate", id: "a", terms } as unknown as ObjectWrite;
  const write = leader.assign(given, EMPTY, nowMs);
  return (write.kind === "mutate" && write.terms?.later?.[0]?.name) || "";
}

it.each([2_000, 2 ** 50])("a new leader at time %i puts its send behind dead letters", (nowMs) => {
  const old = new SendPositions();
  const names = [nameOfSend(old, 1_000), nameOfSend(old, 1_000)];
  names.push(nameOfSend(new SendPositions(), nowMs));
  expect(names.toSorted()).toEqual(names);
  expect(names[2]).toMatch(/ now [0-9a-f]{12} /);
});
