// Tests a controller whose backend outside Kubernetes answers, fails or hangs.

import { afterEach, describe, expect, it } from "@jest/globals";

import { whenAborted } from "../base/timers.ts";
import { KINDS } from "../kinds/builtin.ts";
import type { RunningManager } from "../testing/widgets.ts";
import { inShop, WIDGET, widget, widgetWorld } from "../testing/widgets.ts";
import { defineController } from "./define.ts";

const ESCAPE = "example.io/abandon";
const CLEANUP_MS = 30_000;
const PASS_MS = 120_000;

const fail = (): never => {
  throw new Error("the API answered 503");
};
const FAULTS = {
  throws: fail,
  "hangs until aborted": (signal: AbortSignal) => whenAborted(signal).then(fail),
  "hangs forever": () => new Promise<void>(() => undefined),
};

interface Backend {
  readonly texts: Map<string, string | undefined>;
  calls: number;
  /** If true, calls succeed without an effect. */
  ignores?: boolean;
  /** If true, no two plans have equal calls. */
  needsNonce?: boolean;
  faults: Partial<Record<string, (signal: AbortSignal) => Promise<void>>>;
}

function accountController(backend: Backend) {
  const pure = <T>(step: string, result: T): T => (step in backend.faults ? fail() : result);
  return defineController({
    name: "account",
    kind: WIDGET,
    concurrency: 1,
    timeoutMs: PASS_MS,
    port: backend,
    async observe(key, reader, { texts, faults }) {
      await faults["observe"]?.(reader.signal);
      const want = reader.get(WIDGET, key)?.spec.text;
      return { name: key.name, want, have: texts.get(key.name) };
    },
    plan({ name, want, have }) {
      const nonce = backend.needsNonce === true ? backend.calls : 0;
      return pure("plan", want === have ? [] : [{ name, want, nonce }]);
    },
    render: () => pure("render", []),
    calls: (plan) => plan,
    async act(calls, port, signal) {
      await port.faults["act"]?.(signal);
      port.calls += 1;
      if (port.ignores !== true) for (const { name, want } of calls) port.texts.set(name, want);
    },
    events: (_observed, plan, { kind }) =>
      kind === "applied" && plan.length > 0
        ? [{ type: "Normal", reason: "Sent", message: "" }]
        : [],
    computeStatus: ({ have }) => ({
      fields: pure("computeStatus", { text: have }),
      conditions: [
        have === undefined
          ? { type: "Ready", status: "False", reason: "Pending", message: "" }
          : { type: "Ready", status: "True", reason: "Exists", message: "" },
      ],
    }),
    finalizer: {
      name: "example.io/account",
      timeoutMs: CLEANUP_MS,
      escapeAnnotation: ESCAPE,
      finalize({ name, have }) {
        if (pure("finalize", have) === undefined) return { kind: "done" };
        const calls = [{ name, want: undefined, nonce: 0 }];
        return { kind: "waiting", reason: "Deleting", message: "deleting", calls };
      },
    },
  });
}

let running: RunningManager | undefined;

afterEach(() => running?.stop());

async function setUp(settings: Partial<Backend> = {}) {
  const world = widgetWorld();
  const { server, clock } = world;
  const backend: Backend = { texts: new Map(), calls: 0, faults: {}, ...settings };
  server.userApply(WIDGET, widget("w", { text: "a" }));
  running = world.run([accountController(backend)]);
  await clock.advance(100);
  const read = () => server.read(WIDGET, inShop("w"));
  return {
    server,
    clock,
    backend,
    read,
    conditions: () =>
      read()?.status?.conditions?.map((one) => `${one.type}=${one.status} ${one.reason}`),
    events: () => server.readAll(KINDS.Event).map(({ type, reason }) => `${type} ${reason}`),
    escape: () =>
      server.userPatch(WIDGET, inShop("w"), { metadata: { annotations: { [ESCAPE]: "true" } } }),
  };
}

describe("after a successful call", () => {
  it("the status shows its effect, and an Event reports it", async () => {
    const { backend, conditions, events } = await setUp();
    expect(conditions()).toEqual(["Ready=True Exists"]);
    expect(events().toSorted()).toEqual(["Normal Exists", "Normal Sent"]);
    expect(backend.calls).toBe(1);
    expect(running?.manager.isQuiet).toBe(true);
  });

  it("a deletion ends at once", async () => {
    const { server, clock, backend, read } = await setUp();
    server.userDelete(WIDGET, inShop("w"));
    await clock.advance(100);
    expect(read()).toBeUndefined();
    expect(backend.calls).toBe(2);
  });

  it.each([
    ["an equal call is not repeated", false, 1],
    ["new calls follow, but not forever", true, 9],
  ])("%s", async (_name, needsNonce, expected) => {
    const { clock, backend, events } = await setUp({ ignores: true, needsNonce });
    await clock.advance(60_000);
    expect(backend.calls).toBe(expected);
    expect(events()).toContain("Normal Pending");
  });
});

describe("a failing pass", () => {
  it.each([
    ["observe", "throws", "ReconcileFailed"],
    ["plan", "throws", "ReconcileFailed"],
    ["render", "throws", "ReconcileFailed"],
    ["computeStatus", "throws", "ReconcileFailed"],
    ["act", "throws", "Unreachable"],
    ["observe", "hangs until aborted", "ReconcileFailed"],
    ["act", "hangs forever", "ReconcileFailed"],
  ] as const)("ends Ready=True and keeps the fields if %s %s", async (step, fault, reason) => {
    const { server, clock, backend, read, conditions, events } = await setUp();
    backend.faults = { [step]: FAULTS[fault] };
    server.userApply(WIDGET, widget("w", { text: "b" }));
    await clock.advance(fault === "throws" ? 100 : PASS_MS + 3_000);
    expect(conditions()).toEqual([`Ready=False ${reason}`, `Reconciling=True ${reason}`]);
    expect(read()?.status?.text).toBe("a");
    expect(events().filter((one) => one.endsWith(reason))).toEqual([`Warning ${reason}`]);
  });

  it("gives a new object conditions, until a pass succeeds", async () => {
    const { clock, backend, read, conditions } = await setUp({ faults: { plan: fail } });
    expect(read()?.status?.conditions?.[0]?.message).toBe("the API answered 503");
    backend.faults = {};
    await clock.advance(1_000);
    expect(conditions()).toEqual(["Ready=True Exists"]);
  });

  it("reports errors of the API server only once they last", async () => {
    const { server, clock } = await setUp();
    server.intercept = ({ path }) =>
      path.endsWith("/widgets/new") ? { kind: "answer", status: 403 } : undefined;
    server.userApply(WIDGET, widget("new", { text: "a" }));
    const reason = () => server.read(WIDGET, inShop("new"))?.status?.conditions?.[0]?.reason;
    await clock.advance(4_000);
    expect(reason()).toBeUndefined();
    await clock.advance(8_000);
    expect(reason()).toBe("ReconcileFailed");
  });
});

describe("the finalizer's timeout and escape annotation", () => {
  it.each([
    ["observe", "throws"],
    ["plan", "throws"],
    ["finalize", "throws"],
    ["act", "throws"],
    ["observe", "hangs until aborted"],
    ["observe", "hangs forever"],
    ["act", "hangs forever"],
  ] as const)("work while %s %s", async (step, fault) => {
    const { server, clock, backend, read, conditions, escape } = await setUp();
    backend.faults = { [step]: FAULTS[fault] };
    server.userDelete(WIDGET, inShop("w"));
    await clock.advance(CLEANUP_MS - 2_000);
    expect(conditions()).not.toContain("Stalled=True CleanupTimedOut");
    await clock.advance(fault === "throws" ? 2_000 : 5_000);
    expect(conditions()).toEqual(["Ready=False Deleting", "Stalled=True CleanupTimedOut"]);
    escape();
    await clock.advance(3_000);
    expect(read()).toBeUndefined();
  });

  it("work while other objects block all workers", async () => {
    const { server, clock, backend, read, escape } = await setUp();
    backend.faults = { observe: FAULTS["hangs until aborted"] };
    server.userApply(WIDGET, widget("other", { text: "a" }));
    await clock.advance(100);
    escape();
    await clock.advance(5_000);
    expect(read()?.metadata.finalizers).toEqual(["example.io/account"]);
    server.userDelete(WIDGET, inShop("w"));
    await clock.advance(3_000);
    expect(read()).toBeUndefined();
  });
});
