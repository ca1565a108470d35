// A replica that relies on the leader's decisions reaches the state of one that ignores them, as
// earlier releases do.
import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { joined } from "#api/base/index.ts";
import { findInvocation, type InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { GroupWriter } from "../../raft/group.ts";
import { GroupState } from "../../raft/state.ts";
import { isKeyUnused } from "./decided-keys.ts";
import { decodeOutcome, encodeCommand, type LoggedProposal } from "./raft-commands.ts";
import { RaftMachine } from "./raft-machine.ts";

const NOTHING = (): void => undefined;
const HEAD = { fingerprint: "f", slot: 1, fn: "add", object: "o", ttlMs: 5_000 };
const result = { kind: "answered" as const, response: Uint8Array.of(1) };
const work = { onObject: true, request: Uint8Array.of(1) };
const LEASE = { term: 1, sequence: 2 ** 51 };

class Replica {
  /** The lookups of calls that have reached the store. */
  lookups = 0;
  readonly state = new GroupState({
    number: 1,
    store: {
      get: (key) => void (this.lookups += Number(key[5] === 16)),
      scan: (range) => last(range),
    },
    committer: { openBatch: 1, add: NOTHING, writeBehind: NOTHING, whenDurable: NOTHING },
    hasher: xxh3,
    seal: undefined,
    isVoid: false,
  });
  readonly #machine = new RaftMachine();
  readonly #writer: GroupWriter;

  constructor(isOlder = false) {
    const { state } = this;
    const view: GroupWriter = {
      number: state.number,
      get: (key) => state.get(key),
      scan: (range, order) => state.scan(range, order),
      set: (key, value) => state.set(key, value),
    };
    this.#writer = isOlder ? view : state;
    this.#machine.load(state, new Uint8Array(0));
  }

  /** Applies an entry of one command, a second after the one before it. */
  apply(asked: LoggedProposal, index = this.state.applied + 1): string {
    const data = joined(encodeCommand({ kind: "invocation", ...asked }));
    const entry = { index, term: 1, position: 0, timeMs: index * 1_000, data };
    this.state.begin(index);
    const outcome = decodeOutcome(this.#machine.apply(entry, this.#writer));
    this.state.endTurn();
    return outcome.kind === "invocation" ? outcome.outcome.kind : outcome.kind;
  }
}

/** A stored call above all others, without which the state would not ask its store for any. */
function last({ start, end }: { start: Uint8Array; end: Uint8Array }) {
  const isOfCalls = start.byteLength === 6 && start[5] === 16 && end[5] === 17;
  return isOfCalls ? [{ key: Uint8Array.of(...start, 0x7f), value: start, index: 1 }] : [];
}

function finishOf(id: string, commits: number, unusedAt?: number): LoggedProposal {
  return {
    command: { kind: "finish", keyed: { id, ...HEAD, result } },
    place: "o",
    effects: { writes: [], token: LEASE, depth: 0 },
    fence: { term: 1, after: { term: commits === 0 ? 0 : 1, sequence: commits }, unusedAt },
  };
}

it("a decided commit looks for no record of its key", () => {
  const [newer, older] = [new Replica(), new Replica(true)];
  for (const replica of [newer, older]) {
    replica.apply({ command: { kind: "sweep" }, place: "o" });
    expect(replica.apply(finishOf("k\no", 0, 1))).toBe("done");
    expect(findInvocation(replica.state, "k\no", 0)?.result).toEqual(result);
  }
  expect([newer.lookups, older.lookups > 0]).toEqual([0, true]);
  expect(newer.state.digest).toBe(older.state.digest);
});

it("a replica looks for itself if it has not applied every entry since the decision", () => {
  const replica = new Replica();
  replica.apply({ command: { kind: "sweep" }, place: "o" }, 5);
  replica.apply(finishOf("k\no", 0, 4));
  expect(replica.lookups).toBeGreaterThan(0);
});

it("decisions change no outcome and no state, however far the leader's look lags", async () => {
  const step = fc.record({
    kind: fc.constantFrom(
      "finish",
      "finish",
      "finish",
      "seal",
      "open",
      "unscoped",
      "apply",
      "apply",
    ),
    key: fc.constantFrom(..."abcd"),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: "max" }), (steps) => {
      const [newer, older] = [new Replica(), new Replica(true)];
      const log: LoggedProposal[] = [];
      let commits = 0;
      const idOf = ({ command }: LoggedProposal) =>
        command.kind === "finish" ? command.keyed?.id : undefined;
      const applyOne = (): void => {
        const asked = log.shift();
        if (asked === undefined) return;
        const [got, want] = [newer.apply(asked), older.apply(asked)];
        // A decided commit checks its fence before its key.
        if (got !== "token-stale" || want === "done") expect(got).toBe(want);
        if (asked.fence !== undefined && want === "done") commits += 1;
        expect([newer.state.digest, newer.state.bytes]).toEqual([
          older.state.digest,
          older.state.bytes,
        ]);
      };
      for (const { kind, key } of steps) {
        const keyed = { id: `${key}\no`, ...HEAD, result };
        const push = (command: InvocationCommand) => log.push({ command, place: "o" });
        if (kind === "apply") applyOne();
        else if (kind === "seal") push({ kind, ...keyed });
        else if (kind === "open") push({ kind, id: keyed.id, ...HEAD, work });
        else if (kind === "unscoped") push({ kind: "open", id: key, ...HEAD, work });
        else {
          const before = log.filter(({ fence }) => fence).map((one) => ({ id: idOf(one) }));
          const unusedAt = isKeyUnused(keyed, older.state, before)
            ? older.state.applied
            : undefined;
          log.push(finishOf(keyed.id, commits + before.length, unusedAt));
        }
      }
      while (log.length > 0) applyOne();
    }),
    { numRuns: 500 },
  );
});
