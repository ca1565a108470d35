// A replica that relies on the leader's decisions has the outcomes and the state of one that
// ignores them, as earlier releases do.
import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { joined } from "#api/base/index.ts";
import { hasNoRecord, type InvocationCommand } from "#workloads/core/grid/invocations/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { GroupWriter } from "../../raft/group.ts";
import { GroupState } from "../../raft/state.ts";
import { MemoryState } from "../../raft/testing/memory-state.ts";
import { decodeOutcome, encodeCommand, type LoggedProposal } from "./raft-commands.ts";
import { RaftMachine } from "./raft-machine.ts";

const NOTHING = (): void => undefined;
const HEAD = { fingerprint: "f", slot: 1, fn: "add", object: "o", ttlMs: 5_000 };
const result = { kind: "answered" as const, response: Uint8Array.of(1) };
const work = { onObject: true, request: Uint8Array.of(1) };
const CALLS = 16;

class Replica {
  /** The lookups of calls that have reached the disk. */
  lookups = 0;
  state: GroupState;
  readonly #disk = new MemoryState(1);
  readonly #machine = new RaftMachine();
  readonly #isOlder: boolean;

  constructor(isOlder: boolean) {
    this.#isOlder = isOlder;
    this.state = this.#open();
  }

  #open(): GroupState {
    const disk = this.#disk;
    const get = (key: Uint8Array) => ((this.lookups += Number(key[5] === CALLS)), disk.get(key));
    const state = new GroupState({
      number: 1,
      store: { get, scan: (range, order) => disk.scan(range, order) },
      committer: {
        openBatch: 1,
        add: (_, writes) =>
          writes.forEach(({ key, value }) => disk.set(key, value && joined([value].flat()))),
        writeBehind: NOTHING,
        whenDurable: NOTHING,
      },
      hasher: xxh3,
      seal: () => this.#machine.seal(),
      isVoid: false,
    });
    this.#machine.load(state, state.record().sealed);
    return state;
  }

  /** Moves all changes from memory to the disk. */
  flush(): void {
    this.state.flush();
    this.state.batchDurable(1);
  }

  restart(): void {
    void this.state.settle();
    this.state = this.#open();
  }

  /** Applies an entry of one command, a second after the one before it. */
  apply(asked: LoggedProposal): string {
    const { state } = this;
    const view: GroupWriter = {
      number: state.number,
      get: (key) => state.get(key),
      scan: (range, order) => state.scan(range, order),
      set: (key, value) => state.set(key, value),
    };
    const index = state.applied + 1;
    const data = joined(encodeCommand({ kind: "invocation", ...asked }));
    const entry = { index, term: 1, position: 0, timeMs: index * 1_000, data };
    state.begin(index);
    const outcome = decodeOutcome(this.#machine.apply(entry, this.#isOlder ? view : state));
    state.endTurn();
    return outcome.kind === "invocation" ? outcome.outcome.kind : outcome.kind;
  }
}

function pairOf() {
  const [newer, older] = [new Replica(false), new Replica(true)];
  const apply = (asked: LoggedProposal): string => {
    const outcome = newer.apply(asked);
    expect(outcome).toBe(older.apply(asked));
    expect(newer.state.digest).toBe(older.state.digest);
    return outcome;
  };
  return { newer, older, apply };
}

const sealOf = (id: string): LoggedProposal => ({
  command: { kind: "seal", id, ...HEAD, result },
  place: "o",
});

function finishOf(id: string, commits: number, unusedAt?: number, writes: ObjectWrite[] = []) {
  const after = { term: commits === 0 ? 0 : 1, sequence: commits };
  return {
    command: { kind: "finish", keyed: { id, ...HEAD, result } },
    place: "o",
    effects: { writes, token: { term: 1, sequence: 2 ** 51 }, depth: 0 },
    fence: { term: 1, after, unusedAt },
  } satisfies LoggedProposal;
}

it("decided commits look for no key on disk, also beside other calls", () => {
  const { newer, older, apply } = pairOf();
  apply(sealOf("z\no"));
  for (const replica of [newer, older]) replica.flush();
  apply(sealOf("y\no"));
  newer.lookups = older.lookups = 0;
  for (const [at, key] of [..."abc"].entries()) {
    expect(apply(finishOf(`${key}\no`, at, 2))).toBe("done");
  }
  expect([newer.lookups, older.lookups > 0]).toEqual([0, true]);
});

it("a replica looks on disk if the entry of the leader's look is there", () => {
  const { newer, apply } = pairOf();
  apply(sealOf("k\no"));
  newer.flush();
  expect(apply(finishOf("k\no", 0, 1))).toBe("known");
});

it("a commit that queues a call under its own id ends like any other", () => {
  const { apply } = pairOf();
  apply(sealOf("z\no"));
  const later = [{ name: "alarm a", afterMs: 0, request: Uint8Array.of(1) }];
  const write = { kind: "mutate" as const, id: "o", sets: [], deletes: [], create: true };
  expect(apply(finishOf("later o alarm a", 0, 1, [{ ...write, terms: { later } }]))).toBe("done");
});

it("decisions change nothing, whenever the leader looks and a replica writes or restarts", async () => {
  const uses = ["finish", "finish", "finish", "seal", "open", "unscoped"] as const;
  const step = fc.record({
    kind: fc.constantFrom(...uses, "apply", "apply", "apply", "flush", "restart"),
    key: fc.constantFrom(..."abcd"),
    /** The commits that the leader expects before this one, rightly or not. */
    ahead: fc.nat(2),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: "max" }), (steps) => {
      const { newer, older, apply } = pairOf();
      const log: LoggedProposal[] = [];
      let commits = 0;
      const applyOne = (): void => {
        const asked = log.shift();
        if (asked !== undefined && apply(asked) === "done" && asked.fence) commits += 1;
      };
      for (const { kind, key, ahead } of steps) {
        const id = `${key}\no`;
        const push = (command: InvocationCommand) => log.push({ command, place: "o" });
        if (kind === "apply") applyOne();
        else if (kind === "flush" || kind === "restart") newer[kind]();
        else if (kind === "seal") log.push(sealOf(id));
        else if (kind === "open") push({ kind, id, ...HEAD, work });
        else if (kind === "unscoped") push({ kind: "open", id: key, ...HEAD, work });
        else {
          const isUnused = hasNoRecord({ id, ...HEAD, result }, older.state);
          log.push(finishOf(id, commits + ahead, isUnused ? older.state.applied : undefined));
        }
      }
      while (log.length > 0) applyOne();
    }),
    { numRuns: 500 },
  );
});
