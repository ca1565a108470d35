// Tests that calls, failures and their reports cause no needless passes and status changes.

import { afterEach, expect, it, jest } from "@jest/globals";

import { sleep, whenAborted } from "../base/timers.ts";
import { ApiError } from "../client/errors.ts";
import { KINDS } from "../kinds/builtin.ts";
import type { Live } from "../kinds/kind.ts";
import type { RunningManager, Widget } from "../testing/widgets.ts";
import { inShop, WIDGET, widget, widgetWorld } from "../testing/widgets.ts";
import { defineController, type ControllerDeclaration } from "./define.ts";

const READY = { type: "Ready", status: "True", reason: "Done", message: "" } as const;
const computeStatus = () => ({
  fields: { text: "a" },
  conditions: [READY, { ...READY, type: "Synced" }],
});
const fail = (): never => {
  throw new Error("the API answered 503");
};
const finalizer = { name: "a.io/a", timeoutMs: 1_000, escapeAnnotation: "a.io/b", finalize: fail };

let running: RunningManager | undefined;

afterEach(() => running?.stop());

function setUp(
  members: Partial<ControllerDeclaration<Widget, Live<Widget>, unknown, object, unknown>>,
) {
  const world = widgetWorld();
  const { server, clock } = world;
  const edit = (text: string) => server.userApply(WIDGET, widget("w", { text }));
  edit("a");
  running = world.run([defineController({ name: "a", kind: WIDGET, ...members })]);
  const status = () => server.read(WIDGET, inShop("w"))?.status;
  const holding = () =>
    status()
      ?.conditions?.filter((one) => one.status === "True")
      .map(({ type }) => type)
      .toSorted();
  const notes = () =>
    server
      .readAll(KINDS.Event)
      .map(({ note }) => note)
      .join();
  return { server, clock, manager: running.manager, edit, status, holding, notes };
}

it("a call that holds the time is made once", async () => {
  const act = jest.fn(async (): Promise<void> => {
    await sleep(clock, 5);
  });
  const { clock } = setUp({ plan: (_object, now) => now, calls: (now) => [now], act });
  await clock.advance(60_000);
  expect(act).toHaveBeenCalledTimes(1);
});

it("a deadline that passes during a call is not lost", async () => {
  const made: unknown[] = [];
  const isDue = (now: Date) => now.getTime() >= dueAtMs;
  const { clock } = setUp({
    plan: (_object, now) => (isDue(now) ? "rotate" : "sync"),
    calls: (call) => (made.includes(call) ? [] : [call]),
    act: (calls): Promise<void> => sleep(clock, 2_000).then(() => void made.push(...calls)),
    requeueAfterMs: (_object, call, now) => (call === "sync" ? dueAtMs - +now : undefined),
  });
  const dueAtMs: number = clock.nowMs() + 1_000;
  await clock.advance(60_000);
  expect(made).toEqual(["sync", "rotate"]);
});

it("a child that needs the effect of a call is created although the call remains", async () => {
  let id: string | undefined;
  const child = { apiVersion: "v1", kind: "ConfigMap", metadata: inShop("id") };
  const { server, clock } = setUp({
    labelPrefix: "a.io",
    children: [{ kind: KINDS.ConfigMap }],
    plan: () => id,
    calls: () => ["ensure"],
    act: () => Promise.resolve(void (id = "42")),
    render: (_object, known) => (known === undefined ? [] : [child]),
  });
  await clock.advance(100);
  expect(server.readAll(KINDS.ConfigMap)).toHaveLength(1);
});

it("a failure is withdrawn once observe skips the object", async () => {
  const observe = jest.fn((): undefined => fail());
  const { clock, manager, status, holding } = setUp({ computeStatus, observe });
  await clock.advance(100);
  expect(holding()).toEqual(["Reconciling"]);
  observe.mockReturnValue(undefined);
  await clock.advance(1_000);
  expect([status()?.conditions ?? [], manager.isQuiet]).toEqual([[], true]);
});

it("a call counts although the observation after it throws", async () => {
  const probe = jest.fn();
  const act = jest.fn(() => Promise.resolve(void probe.mockImplementationOnce(fail)));
  const { clock, holding } = setUp({
    observe(key, reader) {
      probe();
      return reader.get(WIDGET, key);
    },
    plan: ({ status }) => status?.observedGeneration,
    calls: (generation) => (generation === 1 ? [] : ["reload"]),
    act,
    computeStatus,
  });
  await clock.advance(60_000);
  expect(act).toHaveBeenCalledTimes(1);
  expect(holding()).toEqual(["Ready", "Synced"]);
});

it("a call that times out backs off, and respects keepsReady", async () => {
  const hang = jest.fn((signal: AbortSignal) => whenAborted(signal).then(fail));
  const { clock, edit, holding } = setUp({
    timeoutMs: 5_000,
    keepsReady: true,
    plan: ({ spec }) => spec.text,
    calls: (text) => (text === "a" ? [] : [text]),
    act: (_calls, _port, signal) => hang(signal),
    computeStatus,
  });
  await clock.advance(100);
  edit("b");
  await clock.advance(600_000);
  expect(hang.mock.calls.length).toBeLessThan(25);
  expect(holding()).toEqual(["Ready", "Reconciling", "Synced"]);
});

it.each([
  [new TypeError("fetch failed", { cause: new Error("ECONNREFUSED") }), "failed: ECONNREFUSED"],
  [new ApiError({ status: 422, body: {}, what: "apply" }), "422"],
])("the status shows %s at once", async (error, text) => {
  const { clock, status } = setUp({ computeStatus, observe: () => Promise.reject(error) });
  await clock.advance(100);
  expect(status()?.conditions?.[0]?.message).toContain(text);
});

it("a throw after the status is written leaves it alone", async () => {
  const { server, clock, notes } = setUp({ computeStatus, requeueAfterMs: fail });
  await clock.advance(10_000);
  expect(server.log.filter(({ path }) => path.endsWith("/status"))).toHaveLength(1);
  expect(notes()).toContain("503");
});

it("a failure keeps our status fields, and takes none from other managers", async () => {
  const { clock, manager, edit, status, holding } = setUp({
    plan: ({ spec }) => spec.text === "a" || fail(),
    computeStatus,
  });
  const applyAsOther = (fields: object) => {
    const object = {
      apiVersion: "example.io/v1",
      kind: "Widget",
      metadata: inShop("w"),
      status: fields,
    };
    return manager.clusters.home.client.apply(WIDGET, object, {
      fieldManager: "other",
      subresource: "status",
    });
  };
  await clock.advance(100);
  const conditions = [{ ...status()?.conditions?.[0], type: "Audited" }];
  edit("b");
  await applyAsOther({ auditor: "x", conditions });
  await clock.advance(100);
  edit("c");
  await clock.advance(100);
  expect(holding()).toEqual(["Audited", "Reconciling", "Synced"]);
  await applyAsOther({});
  expect(holding()).toEqual(["Reconciling", "Synced"]);
  expect(status()).not.toHaveProperty("auditor");
  expect(status()?.text).toBe("a");
});

it("an overdue finalizer is not blamed on the slow pass of another object", async () => {
  const { server, clock, notes } = setUp({
    async observe(key, reader) {
      if (key.name === "slow") await whenAborted(reader.signal);
      return reader.get(WIDGET, key);
    },
    finalizer,
  });
  await clock.advance(100);
  server.userDelete(WIDGET, inShop("w"));
  server.userApply(WIDGET, widget("slow", { text: "a" }));
  await clock.advance(30_000);
  expect(notes()).toContain(finalizer.escapeAnnotation);
  expect(notes()).not.toContain("has not ended");
});

it("a finalizer times out although observe skips its object", async () => {
  const { server, clock, holding } = setUp({
    observe: (_key, reader) =>
      reader.list(WIDGET).find(({ metadata }) => metadata.deletionTimestamp === undefined),
    computeStatus,
    finalizer,
  });
  await clock.advance(100);
  server.userDelete(WIDGET, inShop("w"));
  await clock.advance(2_000);
  expect(holding()).toContain("Stalled");
});

const HALTED = { reason: "Invalid", message: "no" };
const refuse = () => ({ refused: HALTED });

it.each([
  { name: "a refused pass whose status is refused", members: { render: refuse }, answer: 422 },
  { name: "a refused pass whose status conflicts", members: { render: refuse }, answer: 409 },
  {
    name: "a held pass whose status fails",
    members: { render: () => ({ held: HALTED }) },
    answer: 500,
  },
  { name: "a pass whose plan throws", members: { plan: fail } },
  { name: "a pass whose render throws", members: { render: fail } },
  { name: "a refused pass without a status", members: { render: refuse, computeStatus: fail } },
])("the urgent calls follow $name", async ({ members, answer }) => {
  const made: unknown[] = [];
  const { server, clock } = setUp({
    computeStatus,
    urgentCalls: () => ["renew"],
    act: (calls) => Promise.resolve(void made.push(...calls)),
    ...members,
  });
  server.intercept = ({ path }) =>
    answer !== undefined && path.endsWith("/status")
      ? { kind: "answer", status: answer }
      : undefined;
  await clock.advance(10_000);
  expect(made).toContain("renew");
});

it("no urgent call follows an applied pass whose status fails", async () => {
  const act = jest.fn(() => Promise.resolve());
  const { clock } = setUp({ computeStatus: fail, urgentCalls: () => ["renew"], act });
  await clock.advance(10_000);
  expect(act).not.toHaveBeenCalled();
});

it("a failed urgent call does not hide the error of its pass", async () => {
  const act = () => Promise.reject(new Error("the CA is away"));
  const { clock, status, notes } = setUp({
    computeStatus,
    plan: fail,
    urgentCalls: () => [1],
    act,
  });
  await clock.advance(10_000);
  expect(status()?.conditions?.[0]?.message).toBe("the API answered 503");
  expect(notes()).toContain("the CA is away");
});

it.each([{ refused: HALTED }, { held: HALTED }])(
  "an urgent call wakes a pass that is %j",
  async (halt) => {
    const act = jest.fn(() => Promise.resolve());
    const leftMs = (now: Date) => dueAtMs - now.getTime();
    const { clock } = setUp({
      computeStatus,
      render: () => halt,
      urgentCalls: (_object, now) => (leftMs(now) > 0 ? [] : ["renew"]),
      urgentAfterMs: (_object, now) => (leftMs(now) > 0 ? leftMs(now) : undefined),
      act,
    });
    const dueAtMs = clock.nowMs() + 100_000;
    await clock.advance(99_000);
    expect(act).not.toHaveBeenCalled();
    await clock.advance(2_000);
    expect(act).toHaveBeenCalledTimes(1);
  },
);
