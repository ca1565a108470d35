// Bulk changes against a gateway that ignores every filter, with fake time.
import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import type { CallSummary } from "#api/workload/oaas/calls/call-inspection.ts";
import { orderedName, timeText } from "#workloads/core/grid/invocations/index.ts";

import { BulkChange, selectCalls, type CallRoutes, type ChangeOptions } from "./change.ts";
import type { CallSelector } from "./selection.ts";

/** A dead send, whose `attempts` is its position. Without a time of death it has no letter yet. */
function send(position: number, diedAtMs?: number, more: Partial<CallSummary> = {}): CallSummary {
  const name = orderedName({ target: "a".repeat(16), position, dueMs: undefined }, "key");
  const [source, key] = diedAtMs === undefined ? ["s", name] : ["d", timeText(diedAtMs) + name];
  const at = new Date(diedAtMs ?? 0).toISOString();
  return {
    id: `${source}0-00000000-${Buffer.from(key).toString("base64url")}`,
    kind: "send",
    state: "dead",
    partition: 0,
    object: "anna",
    function: "credit",
    attempts: position,
    last_error: { code: "SYSTEM_ERROR", message: `no account ${position}`, at },
    ...more,
  };
}

const fault = (status: number, code: string) => Object.assign(new Error(code), { status, code });

class Gateway implements CallRoutes {
  readonly calls: CallSummary[];
  /** The positions of the changed calls. */
  readonly changed: number[] = [];
  before: (position: number) => unknown = () => undefined;
  after: (position: number) => unknown = () => undefined;

  constructor(...calls: CallSummary[]) {
    this.calls = calls;
  }

  list: CallRoutes["list"] = ({ cursor = "0" }) => {
    const next = Number(cursor) + 1;
    const calls = this.calls.slice(next - 1, next);
    return Promise.resolve(
      next < this.calls.length ? { calls, next_cursor: `${next}` } : { calls },
    );
  };

  show: CallRoutes["show"] = ({ id }) => {
    const call = this.calls.find((one) => one.id === id);
    return call ? Promise.resolve(call) : Promise.reject(fault(404, "NO_CALL"));
  };

  change: CallRoutes["change"] = ({ id }) => {
    const call = this.calls.find((one) => one.id === id);
    if (call === undefined) throw fault(404, "NO_CALL");
    this.before(call.attempts);
    this.calls.splice(this.calls.indexOf(call), 1);
    this.changed.push(call.attempts);
    return Promise.resolve(this.after(call.attempts));
  };

  faultOf = (cause: unknown) => cause as ReturnType<typeof fault>;

  async run(selector: CallSelector = {}, options: Partial<ChangeOptions> = {}): Promise<string> {
    const bulk = new BulkChange(this, await selectCalls(this.list, selector), {
      action: "retry",
      ratePerSecond: 100,
      concurrency: 4,
      onRefused: () => undefined,
      ...options,
    });
    const end = bulk.run().then(() => bulk.summary, String);
    await jest.runAllTimersAsync();
    return await end;
  }
}

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

it.each<[CallSelector, number[]]>([
  [{ state: ["failing"] }, [3]],
  [{ kind: ["alarm"] }, []],
  [{ function: "debit" }, [2]],
  [{ function: "" }, []],
  [{ error: "account 1" }, [1]],
  [{ error: "TIMEOUT" }, [3]],
  [{ since: 20 }, [2]],
  [{ until: 20 }, [1]],
  [{ state: ["dead"] }, [2, 1]],
])("a cancel of %j reaches only %j", async (selector, want) => {
  const hidden = send(3, 30, { state: "failing", last_error: { code: "TIMEOUT" } });
  const gateway = new Gateway(send(1, 10), send(2, 20, { function: "debit" }), hidden);
  await gateway.run(selector, { action: "cancel" });
  expect(gateway.changed).toEqual(want);
});

it("does not cancel a call that has recovered since it was selected", async () => {
  const gateway = new Gateway(...[1, 2].map((at) => send(at, undefined, { state: "failing" })));
  gateway.after = () => (gateway.calls[0] = send(1, undefined, { state: "waiting" }));
  await gateway.run({ state: ["failing"] }, { action: "cancel" });
  expect(gateway.changed).toEqual([2]);
});

it("counts errors that differ only in numbers as one cause, which selects them", async () => {
  const other = send(1, 1, { last_error: { code: "SYSTEM_ERROR", message: "closed" } });
  const gateway = new Gateway(other, send(2, 2), send(3, 3));
  const causes = (await selectCalls(gateway.list, {})).causes.list();
  expect(causes.map(({ count }) => count)).toEqual([2, 1]);
  await gateway.run({ cause: causes[0]?.key });
  expect(gateway.changed).toEqual([2, 3]);
});

it("retries sends once and in their order, although they die again", async () => {
  const gateway = new Gateway(send(2, 10), send(3, 20), send(1, 30));
  gateway.after = (position) => gateway.calls.push(send(position, 40));
  expect([await gateway.run(), gateway.changed]).toEqual(["retried 3 of 3 calls", [1, 2, 3]]);
});

it("follows a call that gets its letter meanwhile, and passes one that has ended", async () => {
  const gateway = new Gateway(send(1, 10), send(4, 20), send(2), send(3));
  gateway.after = (position) => position === 1 && gateway.calls.splice(1, 2, send(2, 30));
  expect(await gateway.run()).toBe("retried 3 of 4 calls; 1 had already ended or changed");
  expect(gateway.changed).toEqual([1, 2, 4]);
});

it.each([
  ["after", 0, "", [1, 2, 3], "retried 2 of 3 calls; 1 had already ended or changed"],
  ["before", 409, "NOT_RETRYABLE", [1, 3], "retried 2 of 3 calls; 1 refused"],
  ["before", 503, "NO_LEADER", [1], "Error: NO_LEADER"],
] as const)("a failure %s a change, %i %s", async (when, status, code, changed, summary) => {
  const gateway = new Gateway(send(1, 1), send(2, 2), send(3, 3));
  gateway[when] = (position) => {
    if (position === 2) throw fault(status, code);
  };
  expect([await gateway.run(), gateway.changed]).toEqual([summary, changed]);
});

it("keeps to its rate across objects", async () => {
  const gateway = new Gateway(...[1, 2, 3].map((at) => send(at, at, { object: `o${at}` })));
  const startMs = performance.now();
  const times: number[] = [];
  gateway.before = () => times.push(performance.now() - startMs);
  await gateway.run({}, { ratePerSecond: 2 });
  expect(times).toEqual([0, 500, 1_000]);
});
