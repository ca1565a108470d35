import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { withChain, withLockName } from "#workloads/core/grid/call-metadata/index.ts";
import { conflictOf, givingWayConflict } from "#workloads/core/grid/turns/index.ts";
import { lockConflict, silentLogger, type GrpcFailure } from "#workloads/platform/index.ts";

import { refuse } from "../../base/errors.ts";
import { nodeTime } from "../../base/timers.ts";
import type { Shard } from "../../shards/shard.ts";
import type { Answer, AskedLeader, Leaders } from "./leaders.ts";
import { WAITING_MAX, type TurnsHost } from "./object-turns.ts";
import type { TurnRequest } from "./request.ts";
import type { Turn } from "./turn.ts";
import { Turns } from "./turns.ts";

type Headers = TurnRequest["headers"];
type Options = Partial<TurnRequest> & { readonly by?: string };

const ORDINARY = { name: "add", concurrency: "Exclusive", durable: false };
const DURABLE = { name: "pay", concurrency: "Exclusive", durable: true };

/** One member whose questions take 1 ms. A call is named "OBJECT.NAME"; earlier roots are older. */
class Bed {
  readonly holders = new Map<string, string>();
  readonly lead = { kind: "here" };
  readonly turns: Turns;
  questions = 0;
  /** Replaces every answer while it is set. */
  answer: Answer | undefined;
  readonly #shard = { partition: 0, lead: this.lead } as Shard;
  readonly #events: string[] = [];
  readonly #runs = new Map<string, { readonly turn: Turn; readonly headers: Headers }>();
  readonly #failures = new Map<string, GrpcFailure>();
  #age = 10_000;

  constructor() {
    const topics = new Map<string, Parameters<Leaders["serve"]>[1]>();
    const ask: Leaders["ask"] = ({ topic, body }, done) => {
      this.questions += 1;
      if (this.answer !== undefined) done(this.answer);
      else {
        topics.get(topic)?.({ body } as AskedLeader, {
          ok: ([first = new Uint8Array(0)]) =>
            void setTimeout(done, 1, { kind: "answered", body: first }),
          fail: (failure) => done({ kind: "failed", failure }),
        });
      }
    };
    const leaders: TurnsHost["leaders"] = {
      namespace: "",
      ask,
      serve: (topic, handler) => void topics.set(topic, handler),
    };
    this.turns = new Turns({ leaders, time: nodeTime, log: silentLogger });
  }

  at(call: string) {
    const collection = { name: "p.C", ownShards: [this.#shard], refusalAt: () => undefined };
    return { collection, shard: this.#shard, object: call.split(".")[0] ?? "" };
  }

  take(call: string, { by, ...more }: Options = {}): () => void {
    const at = this.at(call);
    const headers =
      more.headers ?? (by ? this.run(by).headers : withChain({}, `${(this.#age += 1)}`));
    if (by !== undefined && more.id !== undefined) this.attach(call, by);
    return this.turns.take(at, {
      headers,
      fn: ORDINARY,
      holder: () => {
        const id = this.holders.get(at.object);
        return id === undefined ? undefined : { id, fn: "pay" };
      },
      begin: (turn) => {
        this.#runs.set(call, { turn, headers: turn.headers(headers, "token") });
        this.#events.push(call);
      },
      refuse: (failure) => this.#refused(call, failure),
      ...more,
    });
  }

  /** Takes the turn for a durable call, which holds its object if it begins at once. */
  hold(call: string, options: Options = {}): void {
    this.take(call, { id: call, fn: DURABLE, ...options });
    if (this.#runs.has(call)) this.holders.set(this.at(call).object, call);
  }

  attach(call: string, by: string): void {
    this.turns.attach(this.at(call), call, this.run(by).headers, (failure) =>
      this.#refused(`caller of ${call}`, failure),
    );
  }

  run(call: string) {
    const run = this.#runs.get(call);
    assert(run !== undefined, `${call} has begun`);
    return run;
  }

  failure(call: string): GrpcFailure {
    const failure = this.#failures.get(call);
    assert(failure !== undefined, `${call} was refused`);
    return failure;
  }

  end(...calls: string[]): void {
    for (const call of calls) this.run(call).turn.end();
  }

  /** Ends a run in the way that a runner does after its nested call was refused. */
  giveWay(call: string, refused: string, hasEffects = false): void {
    const conflict = givingWayConflict([this.failure(refused)], hasEffects);
    const passed = this.run(call).turn.giveWay(lockConflict(conflict));
    if (passed !== undefined) this.#refused(call, passed);
  }

  /**
   * Advances the time, and returns the calls that have begun or were refused since the last check.
   */
  after(ms = 10): string[] {
    jest.advanceTimersByTime(ms);
    return this.#events.splice(0);
  }

  #refused(call: string, failure: GrpcFailure): void {
    this.#failures.set(call, failure);
    this.#events.push(`${call} ${failure.code}`);
  }
}

let bed: Bed;

beforeEach(() => {
  jest.useFakeTimers();
  bed = new Bed();
});
afterEach(() => void jest.useRealTimers());

function begin(...calls: string[]): void {
  for (const call of calls) bed.take(call);
  bed.after();
}

/** Makes a.1 and b.1 call each other's objects. */
function callEachOther(options: Options = {}): void {
  bed.after();
  bed.take("a.in", { by: "b.1" });
  bed.take("b.in", { by: "a.1", ...options });
}

describe("turns", () => {
  it("come in order of arrival, nested calls first, without those that have left", () => {
    begin("a.1", "b.1", "a.2");
    bed.take("a.left")();
    bed.take("a.3");
    bed.take("a.nested", { by: "b.1" });
    expect(bed.after(5_000)).toEqual([]);
    bed.end("a.1", "a.nested", "a.2");
    expect(bed.after()).toEqual(["a.nested", "a.2", "a.3"]);
  });

  it("last until the calls that have come back have ended", () => {
    bed.take("a.1", { fn: { ...ORDINARY, concurrency: "Reentrant" } });
    begin("a.2");
    const { turn, headers } = bed.run("a.1");
    expect([turn.isOf(headers), turn.token]).toEqual([true, "token"]);
    const endInner = turn.enter();
    bed.end("a.1", "a.1");
    expect(bed.after()).toEqual([]);
    endInner();
    expect(bed.after()).toEqual(["a.2"]);
    expect(bed.turns.current(bed.at("a"))?.isOf(headers)).toBe(false);
  });

  it("have room for nested and stored calls when clients have filled theirs", () => {
    begin("a.1", "b.1", ...Array.from({ length: WAITING_MAX.plain }, () => "a.waiting"));
    bed.take("a.client");
    bed.take("a.nested", { by: "b.1" });
    bed.take("a.stored", { id: "s", isStored: true });
    expect(bed.after()).toEqual(["a.client OVERLOADED"]);
  });

  it("that end at once do not deepen the stack", () => {
    begin("a.1");
    for (let at = 0; at < 20_000; at += 1)
      bed.take("a.s", { isStored: true, begin: (turn) => turn.end() });
    bed.take("a.last");
    bed.end("a.1");
    expect(bed.after()).toEqual(["a.last"]);
  });

  it("are refused at a former leader", () => {
    begin("a.1", "a.2", "a.3");
    bed.lead.kind = "elsewhere";
    expect(bed.after(1_000)).toEqual(["a.2 NO_LEADER", "a.3 NO_LEADER"]);
  });

  it("do not go to a call whose deadline has passed during a stall", () => {
    bed.take("a.1");
    bed.take("a.late", { waitMs: 1_000 });
    bed.take("a.stored", { waitMs: 1_000, isStored: true });
    const { clock } = nodeTime;
    const stall = jest.spyOn(clock, "monotonicMs").mockReturnValue(clock.monotonicMs() + 1_000);
    bed.end("a.1");
    stall.mockRestore();
    expect(bed.after(0)).toEqual(["a.1", "a.late DEADLINE_EXCEEDED", "a.stored"]);
  });

  it("go only to the holder, which a late caller is told of", () => {
    bed.holders.set("a", "a.pay");
    bed.take("a.late", { waitMs: 1_000 });
    bed.take("a.patient");
    bed.hold("a.pay");
    bed.end("a.pay");
    expect(bed.after(999)).toEqual(["a.pay", "a.late DEADLINE_EXCEEDED"]);
    expect(bed.failure("a.late").message).toContain('"pay" holds it; see oaas calls list p.C/a');
    bed.holders.clear();
    bed.turns.wake(bed.at("a"));
    expect(bed.after(0)).toEqual(["a.patient"]);
  });
});

describe("a cycle", () => {
  it("restarts the younger call with its age, after only the calls of the cycle", () => {
    begin("a.1", "b.1", "c.1", "b.client");
    const { age } = bed.run("b.1").turn.self;
    bed.take("b.other", { by: "c.1" });
    callEachOther();
    expect(bed.after()).toEqual(["a.in LOCK_CONFLICT"]);
    bed.giveWay("b.1", "a.in");
    bed.end("b.in");
    expect(bed.after()).toEqual(["b.in", "b.1"]);
    expect(bed.run("b.1").turn.self.age).toBe(age);
  });

  it("ranks a stored call by the chain of the caller that awaits it", () => {
    begin("root.1");
    bed.hold("a.1");
    bed.attach("b.1", "root.1");
    bed.hold("b.1", { isStored: true });
    callEachOther();
    expect(bed.after()).toEqual(["b.in LOCK_CONFLICT"]);
  });

  it("is broken at once although its victim has waited for long", () => {
    begin("a.1", "b.1");
    bed.take("a.in", { by: "b.1" });
    expect(bed.after(60_000)).toEqual([]);
    bed.take("b.in", { by: "a.1" });
    expect(bed.after()).toEqual(["a.in LOCK_CONFLICT"]);
  });

  it("is found after probes were lost", () => {
    begin("a.1", "b.1");
    bed.answer = { kind: "failed", failure: refuse("LINK_DOWN", "away") };
    callEachOther();
    expect(bed.after(10_000)).toEqual([]);
    bed.answer = undefined;
    expect(bed.after(1_100)).toEqual(["a.in LOCK_CONFLICT"]);
  });

  it("refuses no waiter if the holder has changed during the probe", () => {
    begin("a.1", "b.1", "c.1");
    bed.take("a.first", { by: "c.1" });
    callEachOther();
    bed.after(1);
    bed.end("a.1");
    expect(bed.after(5_000)).toEqual(["a.first"]);
  });

  it.each([true, false])("unwinds up to the named turn, with effects: %s", (hasEffects) => {
    begin("a.1", "root.1");
    bed.take("b.1", { by: "root.1" });
    bed.take("c.1", { by: "b.1" });
    bed.take("a.in", { by: "c.1" });
    bed.take("b.in", { by: "a.1" });
    bed.after();
    bed.giveWay("c.1", "a.in", hasEffects);
    expect(conflictOf(bed.failure("c.1")).hasEffects).toBe(hasEffects);
    bed.giveWay("b.1", "c.1");
    bed.end("b.in");
    expect(bed.after()).toEqual(["c.1 LOCK_CONFLICT", "b.in", "b.1"]);
  });

  it("passes a hold, and a durable guest keeps the object through its retries", () => {
    for (const call of ["a.1", "b.1", "b.second"]) bed.hold(call);
    callEachOther({ id: "b.in", fn: DURABLE });
    bed.after();
    bed.giveWay("b.1", "a.in");
    expect(bed.run("b.in").turn.admittedBy).toBe("b.1");
    bed.holders.set("b", "b.in");
    bed.end("b.in");
    expect(bed.after(5_000)).toEqual(["b.in"]);
    bed.hold("b.in", { isStored: true });
    bed.holders.set("b", "b.1");
    bed.end("b.in");
    expect(bed.after()).toEqual(["b.in", "b.1"]);
  });

  it("is closed by a caller that reattaches to a running call", () => {
    begin("a.1");
    bed.hold("b.1", { isStored: true });
    bed.take("a.in", { by: "b.1" });
    expect(bed.after(5_000)).toEqual(["b.1"]);
    bed.attach("b.1", "a.1");
    expect(bed.after()).toEqual(["a.in CALL_CYCLE"]);
  });

  it("refuses the caller of a stored call, and keeps the call", () => {
    begin("a.1", "b.1");
    bed.hold("a.in", { by: "b.1", isStored: true });
    bed.take("b.in", { by: "a.1" });
    expect(bed.after()).toEqual(["caller of a.in LOCK_CONFLICT"]);
    expect(conflictOf(bed.failure("caller of a.in")).hasEffects).toBe(true);
    bed.end("a.1");
    expect(bed.after()).toEqual(["a.in"]);
  });
});

describe("wait-die", () => {
  it("applies where a probe meets an older member, and restarts the root", () => {
    begin("a.1", "b.1");
    bed.answer = { kind: "unsupported" };
    callEachOther();
    expect(bed.after()).toEqual(["a.in LOCK_CONFLICT"]);
    bed.giveWay("b.1", "a.in");
    bed.end("b.in");
    expect(bed.after()).toEqual(["b.in", "b.1"]);
  });

  it("applies to a lock name without a parent and to the calls below it, and to no others", () => {
    begin("a.1", "c.1");
    const named = (chain: string) => ({ headers: withChain(withLockName({}, "name"), chain) });
    bed.take("a.older", named("0"));
    bed.take("a.younger", named("9"));
    bed.take("b.1", named("9"));
    bed.take("a.below", { by: "b.1" });
    bed.take("a.known", { by: "c.1" });
    expect(bed.after(5_000)).toEqual(["b.1", "a.younger LOCK_CONFLICT", "a.below LOCK_CONFLICT"]);
  });
});

it("500 nested waiters cost one question each, and one per second while a turn lasts", () => {
  const callers = Array.from({ length: 500 }, (_, at) => `c${at}`);
  begin("hot.first", ...callers);
  for (const by of callers) {
    bed.take(`hot.${by}`, { by });
    bed.after(2);
  }
  expect(bed.after(10_000)).toEqual([]);
  bed.end("hot.first");
  for (const by of callers) {
    expect(bed.after(20)).toEqual([`hot.${by}`]);
    bed.end(`hot.${by}`);
  }
  expect(bed.questions).toBeLessThan(520);
});

describe("an object whose callers give up", () => {
  /** The order in which the calls after a.1 run, if a.2 leaves after this time. */
  function orderAfter(leavesMs: number, more: Options = {}): string[] {
    begin("a.1");
    const leave = bed.take("a.2");
    bed.take("a.3", more);
    for (const call of ["a.4", "a.5"]) bed.take(call);
    bed.after(leavesMs);
    leave();
    const order = ["a.1"];
    while (order.length < 4) {
      bed.end(order.at(-1) ?? "");
      order.push(...bed.after());
    }
    return order.slice(1);
  }

  it("runs its newest call first", () => {
    expect(orderAfter(1_500)).toEqual(["a.5", "a.4", "a.3"]);
  });

  it("keeps the order if the caller has not waited", () => {
    expect(orderAfter(10)).toEqual(["a.3", "a.4", "a.5"]);
  });

  it("lets no call overtake a stored one that is next", () => {
    expect(orderAfter(1_500, { isStored: true })).toEqual(["a.3", "a.5", "a.4"]);
  });
});

it("hurries the running call when a nested one waits for it", () => {
  const hurry = jest.fn();
  bed.take("a.1", { hurry });
  begin("a.2", "b.1");
  expect(hurry).not.toHaveBeenCalled();
  bed.take("a.in", { by: "b.1" });
  expect(hurry).toHaveBeenCalledTimes(1);
});

it("gives a new call the turn of one that is passed over at its runner, without a timer", () => {
  let isPassedOver = false;
  bed.take("a.1", { stepBack: () => isPassedOver });
  bed.take("a.2");
  expect(bed.after(0)).toEqual(["a.1"]);
  jest.advanceTimersByTime(1_200);
  isPassedOver = true;
  bed.take("a.3");
  expect(bed.after(0)).toEqual(["a.3"]);
});
