import { expect, it } from "@jest/globals";

import type { Term } from "#workloads/core/grid/raft/index.ts";

import { Requests, type RequestsWorld } from "./requests.ts";

it("answers a command whose index the same leader uses again in a later term", () => {
  let lastId = 0;
  const requests = new Requests({
    clock: { monotonicMs: () => 0 },
    observer: { proposed: () => undefined, commandApplied: () => undefined },
    nextRequest: () => (lastId += 1),
  } as unknown as RequestsWorld);
  const index = 7;
  const outcomes: string[] = [];
  const append = (term: Term): void => {
    requests.add(Uint8Array.of(term), ({ kind }) => outcomes.push(`${term} ${kind}`));
    for (const { id } of requests.take(0)) requests.proposed({ kind: "appended", id, index, term });
  };
  append(1);
  requests.leaderLost();
  append(3);
  requests.applied({ index, term: 3, position: 0 }, new Uint8Array());
  expect(outcomes).toEqual(["1 unknown", "3 applied"]);
});
