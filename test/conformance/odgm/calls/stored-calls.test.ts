// oaas.StoredCalls on real members of a protected class.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { status } from "@grpc/grpc-js";

import type { ListCallsRequestSchema, StoredCall } from "#api/gen/oaas-calls_pb.ts";
import { StoredCalls } from "#api/gen/oaas-calls_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { ORIGIN_HEADER } from "#api/workload/oaas/calls/owners.ts";
import {
  encodePrincipal,
  PRINCIPAL_HEADER,
  principalOf,
} from "#api/workload/oaas/access/principal.ts";
import { ALARM_OPTION } from "#api/workload/oaas/calls/write-limits.ts";
import { waitUntil } from "#test/support/wait.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/index.ts";
import { CallerCredentials } from "#workloads/platform/tls/index.ts";
import { ObjectClient } from "#workloads/sdk/index.ts";

import type { BedShape } from "../support/backup-bed.ts";
import { DataClient, failureOf } from "../support/data-client.ts";
import { ASYNC, DurableBed, JUMPING } from "../support/durable-bed.ts";
import { eventually, textOf } from "../support/durable-function.ts";
import { COLLECTION, MEMBER, options } from "../support/members.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

type Query = Omit<MessageInitShape<typeof ListCallsRequestSchema>, "$typeName" | "$unknown">;

const ALICE = encodePrincipal(principalOf("login", "alice"));
const TRIGGER = {
  name: "placed",
  source: { key: "order", events: ["Created"] },
  target: { function: "plain", object: "$source" },
};
const DURABLE_TRIGGER = {
  name: "billed",
  source: { key: "bill", events: ["Created"] },
  target: { function: "pay", object: "$source" },
};
const HOUR_MS = 3_600_000;

/** A client of member 0. Alice makes the calls, and the class inspects them. */
class Inspector {
  readonly shop: DurableBed;
  readonly own: Record<string, string>;
  readonly alice: Record<string, string>;

  constructor(shop: DurableBed, own: Record<string, string> = {}) {
    this.shop = shop;
    this.own = own;
    this.alice = { ...own, [PRINCIPAL_HEADER]: ALICE };
  }

  static async start(shape: BedShape): Promise<Inspector> {
    const resolvedClassJson = JSON.stringify({ allow: {}, triggers: [TRIGGER, DURABLE_TRIGGER] });
    const shop = await DurableBed.start({ ...shape, resolvedClassJson });
    const credentials = new CallerCredentials(await shop.bed.grid.tls(MEMBER), systemClock);
    return new Inspector(shop, { [CALLER_HEADER]: credentials.issue(COLLECTION) });
  }

  list(query: Query) {
    return this.#with((client) => client.listCalls({ clsId: COLLECTION, ...query }, this.#sent));
  }

  ask(
    method: "getCall" | "cancelCall" | "retryCall",
    { id, objectId }: Pick<StoredCall, "id" | "objectId">,
  ) {
    const request = { clsId: COLLECTION, objectId, callId: id };
    return this.#with<unknown>((client) => client[method](request, this.#sent));
  }

  /** Waits for a call of the object in this state. */
  one(objectId: string, state: string, attemptsMin = 0): Promise<StoredCall> {
    const find = async () => {
      const { calls } = await this.list({ objectId, states: [state] });
      return calls.find(({ attempts }) => attempts >= attemptsMin);
    };
    return waitUntil(find, eventually(`a ${state} call of ${objectId}`));
  }

  async none(objectId: string): Promise<void> {
    const isEmpty = async () => (await this.list({ objectId })).calls.length === 0;
    await waitUntil(isEmpty, eventually(`no calls of ${objectId}`));
  }

  /**
   * Retries a failing call until it has failed this many times. Its backoff is then many seconds.
   */
  async failOften(objectId: string, attempts: number): Promise<StoredCall> {
    let call = await this.one(objectId, "failing");
    while (call.attempts < attempts) {
      await this.ask("retryCall", call);
      call = await this.one(objectId, "failing", call.attempts + 1);
    }
    return call;
  }

  /** Queues a call of `plain` on the object, as one of its methods would. */
  later(object: string, name: string, afterMs = 0, text = "hi") {
    const call = {
      ref: refOf(object),
      fn: "plain",
      payload: Buffer.from(text),
      key: crypto.randomUUID(),
    };
    return this.write(object, { set: { a: "1" }, later: [{ name, afterMs, call }] });
  }

  write(object: string, batch: Parameters<ObjectClient["batchSet"]>[1]) {
    const objects = new ObjectClient({ address: this.shop.address(), headers: this.alice });
    return objects.batchSet(refOf(object), batch).finally(() => objects.close());
  }

  /** The sum over all members. */
  async metric(name: string): Promise<number> {
    let sum = 0;
    for (const { odgm } of this.shop.bed.grid.pods) {
      const text = await (await fetch(`http://${odgm.at("health")}/metrics`)).text();
      sum += Number(
        new RegExp(`^${name}\\{collection="${COLLECTION}"\\} (\\d+)$`, "m").exec(text)?.[1] ?? 0,
      );
    }
    return sum;
  }

  get #sent() {
    return { timeoutMs: 30_000, headers: this.own };
  }

  #with<T>(use: (client: GrpcClient<typeof StoredCalls>) => Promise<T>): Promise<T> {
    const client = createGrpcClient(StoredCalls, { address: this.shop.address() });
    return use(client).finally(() => client.close());
  }
}

function refOf(object: string) {
  return { class: COLLECTION, partition: 0, object };
}

async function codeOf(call: Promise<unknown>): Promise<string> {
  return (await failureOf(call)).code;
}

afterAll(clearAll);

describe.each([
  { shardType: "Basic", members: 2, replicas: 1 },
  { shardType: "Raft", members: 3, replicas: 3 },
] as const)("stored calls on $shardType", (shape) => {
  let calls: Inspector;
  let shop: DurableBed;

  beforeAll(async () => {
    calls = await Inspector.start({ ...shape, partitions: 3 });
    ({ shop } = calls);
    shop.fn.onAttempt = (attempt) => {
      if (attempt.object.startsWith("away")) attempt.fail(status.DEADLINE_EXCEEDED);
    };
  }, 90_000);

  afterAll(async () => {
    shop.close();
    await clearAll();
  });

  it("pages through the alarms of all partitions, and runs one early", async () => {
    const objects = Array.from({ length: 10 }, (_, at) => `sleeper-${at}`);
    await Promise.all(objects.map((object) => calls.later(object, "alarm plain", HOUR_MS)));
    const listed: StoredCall[] = [];
    let cursor = "";
    do {
      const page = await calls.list({ limit: 3, cursor, kinds: ["alarm"], fnId: "plain" });
      expect(page.calls.length).toBeLessThanOrEqual(3);
      listed.push(...page.calls);
      cursor = page.nextCursor;
    } while (cursor !== "");
    expect(listed.map(({ objectId }) => objectId).sort()).toEqual(objects);
    expect(new Set(listed.map(({ partition }) => partition)).size).toBe(3);
    const early = await calls.one("sleeper-0", "waiting");
    await calls.ask("retryCall", early);
    const attempt = await shop.fn.attempt("sleeper-0", 1);
    expect(await codeOf(calls.ask("cancelCall", early))).toBe("CALL_RUNNING");
    attempt.answer();
    for (const call of listed) if (call.id !== early.id) await calls.ask("cancelCall", call);
    await calls.none("");
  });

  it("refuses bad requests", async () => {
    expect(await codeOf(calls.list({ states: ["done"] }))).toBe("INVALID_REQUEST");
    expect(await codeOf(calls.list({ limit: 1_001 }))).toBe("INVALID_REQUEST");
    expect(await codeOf(calls.list({ cursor: "?" }))).toBe("INVALID_CURSOR");
    for (const id of ["", "x9-00000000-AA", "e0-00000000-AA", `d0-00000000-${"_".repeat(1_000)}`]) {
      expect(await codeOf(calls.ask("getCall", { id, objectId: "" }))).toBe("NO_CALL");
    }
    expect(await codeOf(new Inspector(shop).list({}))).toBe("UNAUTHENTICATED");
  });

  it("reports a send and a trigger that keep failing, and cancels them", async () => {
    await calls.later("away-1", "send 1");
    await calls.write("away-2", { set: { order: "1" } });
    const [send, trigger] = await Promise.all([
      calls.failOften("away-1", 11),
      calls.failOften("away-2", 9),
    ]);
    const failing = {
      fnId: "plain",
      targetClsId: COLLECTION,
      lastError: { code: "DEADLINE_EXCEEDED" },
    };
    expect([send, trigger]).toMatchObject([
      { ...failing, kind: "send" },
      { ...failing, kind: "trigger" },
    ]);
    await waitUntil(
      async () => (await calls.metric("odgm_calls_failing")) === 2,
      eventually("the gauge"),
    );
    expect(await calls.metric("odgm_call_attempts_failed_total")).toBeGreaterThanOrEqual(20);
    const all = await Promise.all(
      shop.bed.grid.pods.map(({ admin }) => admin.getStatus({}, options)),
    );
    expect(all.flatMap(({ shards }) => shards.map((shard) => shard.calls))).toContainEqual(
      expect.objectContaining({ exampleFunction: "plain", exampleCode: "DEADLINE_EXCEEDED" }),
    );
    for (const call of [send, trigger]) {
      expect(await codeOf(calls.ask("cancelCall", { ...call, objectId: "" }))).toBe("NO_CALL");
      await calls.ask("cancelCall", call);
      expect(await codeOf(calls.ask("cancelCall", call))).toBe("NO_CALL");
    }
  }, 60_000);

  it("cancels a running durable call: its caller is told, and its writes are discarded", async () => {
    const paid = codeOf(shop.call("cart", { payload: "500", headers: calls.alice }));
    (await shop.fn.attempt("cart", 1)).crash();
    const attempt = await shop.fn.attempt("cart", 2);
    await attempt.record(shop.address(), "charge", "value\n\n1234567");
    await attempt.count(shop.address());
    const call = await calls.one("cart", "running");
    expect(await calls.ask("getCall", call)).toMatchObject({
      kind: "durable",
      attempts: 2,
      lastError: { code: "SYSTEM_ERROR", message: "provider down" },
      argument: { bytes: 3 },
      steps: [{ name: "charge", result: { bytes: 7 } }],
    });
    await calls.ask("cancelCall", call);
    expect(await paid).toBe("CALL_CANCELLED");
    attempt.answer();
    const next = shop.call("cart", { fn: "plain", headers: calls.alice });
    (await shop.fn.attempt("cart", 3)).answer();
    await next;
    const data = new DataClient(shop.address(), COLLECTION, 0, calls.own);
    expect(await data.get("cart").finally(() => data.close())).toBeUndefined();
    // The call's step has had an effect, so cancelling the call leaves a dead letter.
    await calls.ask("cancelCall", await calls.one("cart", "dead"));
  });

  it("keeps dead letters over a restart, and retries each once with its principal", async () => {
    // An election repeats an attempt, so the function refuses all of them.
    const codeFor = (kind: string) => (kind === "queued" ? "SYSTEM_ERROR" : "INVALID_REQUEST");
    shop.fn.onAttempt = (attempt) => attempt.answer("no", ResponseStatus[codeFor(attempt.object)]);
    await calls.later("send", "send 1");
    await calls.later("alarm", "alarm plain");
    await calls.write("trigger", { set: { order: "1" } });
    await shop.call("queued", { fn: "plain", headers: { ...ASYNC, ...calls.alice } });
    const letters: StoredCall[] = [];
    for (const kind of ["send", "alarm", "trigger", "queued"]) {
      const code = codeFor(kind);
      letters.push(await calls.one(kind, "dead"));
      expect(letters.at(-1)).toMatchObject({ kind, lastError: { code, message: "no" } });
    }
    await Promise.all(shop.bed.grid.pods.map(({ ordinal }) => shop.strike(ordinal)));
    await waitUntil(
      async () => (await calls.metric("odgm_calls_dead")) === 4,
      eventually("the gauge"),
    );
    shop.fn.onAttempt = (attempt) => attempt.answer();
    for (const letter of letters) {
      const refused = shop.fn.of(letter.objectId).length;
      const both = await Promise.allSettled([1, 2].map(() => calls.ask("retryCall", letter)));
      expect(both.map((one) => one.status).sort()).toEqual(["fulfilled", "rejected"]);
      const first = await shop.fn.attempt(letter.objectId, 1);
      const retried = await shop.fn.attempt(letter.objectId, refused + 1);
      expect(retried.header(PRINCIPAL_HEADER)).toBe(first.header(PRINCIPAL_HEADER));
      await calls.none(letter.objectId);
    }
    expect(shop.fn.of("send").at(-1)?.header(PRINCIPAL_HEADER)).toBe(ALICE);
  }, 90_000);

  it("does not retry a dead alarm over a newer one, and removes its letter", async () => {
    shop.fn.onAttempt = (attempt) => attempt.crash();
    await calls.later("reset", "alarm plain");
    const letter = await calls.one("reset", "dead");
    await calls.later("reset", "alarm plain", HOUR_MS);
    expect(await codeOf(calls.ask("retryCall", letter))).toBe("NOT_RETRYABLE");
    await calls.ask("cancelCall", letter);
    expect((await calls.list({ objectId: "reset" })).calls).toMatchObject([{ state: "waiting" }]);
  });
});

it("retries a dead durable call with its steps and their keys", async () => {
  const shop = await DurableBed.start({ shardType: "Raft", members: 1, partitions: 1 }, JUMPING);
  try {
    const calls = new Inspector(shop);
    const { odgm } = shop.bed.grid.pod(0);
    await shop.call("cart", { key: "d-1", payload: "500", headers: ASYNC });
    const first = await shop.fn.attempt("cart", 1);
    await first.record(shop.address(), "charge", "receipt");
    odgm.kill("SIGUSR2");
    await waitUntil(() => odgm.log().includes("a day later"), eventually("the clock's jump"));
    first.crash();
    const letter = await calls.one("cart", "dead");
    expect((await calls.list({})).calls).toEqual([letter]);
    await calls.ask("retryCall", letter);
    (await shop.fn.attempt("cart", 2)).crash();
    const third = await shop.fn.attempt("cart", 3);
    expect(third).toMatchObject({
      id: "d-1",
      payload: "500",
      durable: { ...first.durable, attempt: 3 },
    });
    expect(await third.steps(shop.address())).toEqual({ charge: "receipt" });
    third.answer("paid");
    expect(textOf((await shop.call("cart", { key: "d-1", payload: "500" })).payload)).toBe("paid");
    expect(await shop.deadLetters()).toEqual([]);
  } finally {
    shop.close();
  }
}, 90_000);

it("retries a dead send after a restore into other partitions", async () => {
  const [old, restored] = await Promise.all([
    Inspector.start({ shardType: "Basic", members: 1, partitions: 1 }),
    Inspector.start({ shardType: "Raft", members: 1, partitions: 3 }),
  ]);
  try {
    await old.later("cart", "send 1");
    (await old.shop.fn.attempt("cart", 1)).crash();
    const letter = await old.one("cart", "dead");
    const target = { kind: "folder", path: scratch() } as const;
    expect(await old.shop.bed.run(target, { keep: 1 })).toMatchObject({ kind: "done" });
    expect(await restored.shop.bed.run(target, { restore: 1 })).toMatchObject({ kind: "done" });
    await restored.ask("retryCall", letter);
    const attempt = await restored.shop.fn.attempt("cart", 1);
    expect([attempt.payload, attempt.header(PRINCIPAL_HEADER)]).toEqual(["hi", ALICE]);
  } finally {
    for (const { shop } of [old, restored]) shop.close();
  }
}, 90_000);

it("retries a dead send for whose letter there is no room, once and under a new key", async () => {
  const calls = await Inspector.start({ shardType: "Raft", members: 1, partitions: 1 });
  const { shop } = calls;
  try {
    shop.fn.onAttempt = (attempt) => attempt.crash();
    let dead: StoredCall | undefined;
    for (let at = 0; dead?.id.startsWith("s") !== true; at += 1) {
      await calls.later(`cart-${at}`, "send 1", 0, "x".repeat(400_000));
      dead = await calls.one(`cart-${at}`, "dead");
    }
    expect(dead.lastError?.code).toBe("SYSTEM_ERROR");
    shop.fn.onAttempt = () => undefined;
    await calls.ask("retryCall", dead);
    const attempt = await shop.fn.attempt(dead.objectId, 2);
    expect(await codeOf(calls.ask("retryCall", dead))).toBe("NO_CALL");
    await calls.one(dead.objectId, "running");
    attempt.answer();
    await calls.none(dead.objectId);
  } finally {
    shop.close();
  }
}, 90_000);

it("keeps a refused durable call as a letter if it has steps or no caller", async () => {
  const args = [{ name: "event_info", value: "$.input.event_info" }];
  const steps = [{ name: "pay", function: "pay", target: "macro", args }];
  const macro = JSON.stringify({ steps });
  const functions = [{ name: "forward", url: "", macro, timeoutMs: 60_000 }];
  const calls = await Inspector.start({ shardType: "Basic", members: 1, partitions: 1, functions });
  const { shop } = calls;
  try {
    for (const object of ["send", "alarm"]) {
      const marks = object === "alarm" ? { [ALARM_OPTION]: "1" } : {};
      const call = { ref: refOf(object), fn: "pay", payload: Buffer.from(""), key: object };
      const later = [{ name: `${object} pay`, afterMs: 0, call: { ...call, options: marks } }];
      await calls.write(object, { set: { a: "1" }, later });
      (await shop.fn.attempt(object, 1)).answer("no", ResponseStatus.APP_ERROR);
    }
    await calls.write("trigger", { set: { bill: "1" } });
    const event = await shop.fn.attempt("trigger", 1);
    event.answer("no", ResponseStatus.APP_ERROR);
    // A client's input gets the depth of an event by passing through a macro.
    const forged = { fn: "forward", payload: event.payload, headers: calls.alice };
    const forwarded = shop.call("flow", forged);
    const step = await shop.fn.attempt("macro", 1);
    expect(step.payload).toBe(event.payload);
    step.answer("no", ResponseStatus.APP_ERROR);
    await forwarded;
    // An older release sends an event without an origin.
    for (const [object, payload, tracestate] of [
      ["foreign", event.payload, "oaas=d1"],
      ["older", event.payload, "oaas=d1"],
      ["method", event.payload, "oaas=d1,oaas-parent=turn:lock:age:0:0::shop.Cart"],
      ["client", event.payload, "vendor=1"],
      ["nested", "{}", "oaas=d1"],
    ] as const) {
      const origin = object === "foreign" ? { [ORIGIN_HEADER]: "event" } : {};
      const headers = {
        ...calls.alice,
        ...origin,
        traceparent: event.header("traceparent"),
        tracestate,
      };
      const answered = shop.call(object, { key: object, payload, headers });
      (await shop.fn.attempt(object, 1)).answer("no", ResponseStatus.APP_ERROR);
      await answered;
    }
    for (const object of ["charged", "declined", "invalid"]) {
      const answered = shop.call(object, { headers: calls.alice });
      const attempt = await shop.fn.attempt(object, 1);
      if (object !== "invalid") await attempt.record(shop.address(), "charge", "receipt");
      const code = ResponseStatus[object === "declined" ? "APP_ERROR" : "INVALID_REQUEST"];
      attempt.answer("no", code);
      expect((await answered).status).toBe(code);
    }
    const { calls: letters } = await calls.list({ states: ["dead"] });
    expect(letters.map(({ objectId }) => objectId)).toEqual([
      "alarm",
      "charged",
      "foreign",
      "older",
      "send",
      "trigger",
    ]);
    await calls.ask("retryCall", await calls.one("charged", "dead"));
    const again = await shop.fn.attempt("charged", 2);
    expect(await again.steps(shop.address())).toEqual({ charge: "receipt" });
  } finally {
    shop.close();
  }
}, 90_000);
