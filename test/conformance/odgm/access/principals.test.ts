// The principal that the functions of a protected class receive, on real members with certificates.
import { afterAll, afterEach, beforeAll, describe, expect, it } from "@jest/globals";

import { GetInvocationRequestSchema } from "#api/gen/oaas-invocation_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { SetObjectRequestSchema } from "#api/gen/oprc-data_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { parseExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import { withStoredPrincipal } from "#workloads/core/grid/invocations/index.ts";

import { BackupBed, type BedShape } from "../support/backup-bed.ts";
import { failureOf } from "../support/data-client.ts";
import { EventTarget } from "../support/event-target.ts";
import { COLLECTION, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";
import {
  ALICE,
  BOB,
  callOn,
  CLAIM,
  CREDENTIAL,
  encoded,
  functionsAt,
  LinkCaller,
  PRINCIPAL,
  principalOn,
  requestOf,
  storedPrincipals,
  THE_CLASS,
} from "../support/principal-calls.ts";

const TRIGGER = {
  name: "changed",
  source: { key: "watched", events: ["Created"] },
  target: { function: "work", object: "$source", options: [{ name: "a", value: "b" }] },
};
const TIMER = { name: "tick", intervalSeconds: 1, target: { function: "work", object: "timed" } };
const PROTECTED = JSON.stringify({ allow: {}, triggers: [TRIGGER], timers: [TIMER] });
const OWN_FLOW = {
  "oaas-macro-run": JSON.stringify({
    macro: { steps: [{ name: "own", function: "work", target: "victim" }] },
  }),
};

let target: EventTarget;
/** Stands in for the gateway, which members call for other classes. */
let gateway: EventTarget;
let bed: BackupBed;

function withMembers(shape: Pick<BedShape, "shardType" | "members" | "resolvedClassJson">): void {
  beforeAll(async () => {
    [target, gateway] = [new EventTarget(), new EventTarget()];
    await Promise.all([target.start(), gateway.start()]);
    const env = { ODGM_GATEWAY: new URL(gateway.url).host };
    const functions = functionsAt(target.url);
    bed = await BackupBed.start({ ...shape, partitions: 2, functions }, { env });
  }, 90_000);

  afterEach(() => {
    target.answer = () => ResponseStatus.OKAY;
  });

  afterAll(async () => {
    target.stop();
    gateway.stop();
    bed.close();
    await clearAll();
  });
}

const as = (principal: string | undefined): LinkCaller => new LinkCaller(bed.grid, principal);

function set(objectId: string, key: string, more: object = {}) {
  const object = { entries: { [key]: { data: Buffer.from("1") } }, ...more };
  const request = encoded(SetObjectRequestSchema, { clsId: COLLECTION, objectId, object });
  return { method: Method.SET, request };
}

describe.each(["Basic", "Mst"] as const)("a protected class on %s shards", (shardType) => {
  withMembers({ shardType, members: 2, resolvedClassJson: PROTECTED });

  // Some of these objects belong to the second member, so their calls are forwarded.
  it.each(["a", "b", "c", "d"])("gives functions and macro steps the caller (%s)", async (id) => {
    const forged = { options: { [PRINCIPAL]: BOB, [CREDENTIAL]: "x", "oaas-alarm": "1" } };
    await as(ALICE).invoke(requestOf("work", id, forged));
    const { headers } = await callOn(target, id);
    expect([headers[PRINCIPAL], headers[CREDENTIAL]?.split(".").length]).toEqual([ALICE, 3]);
    const answer = await as("null").invoke(requestOf("flow", id, forged));
    expect(Buffer.concat(answer).toString()).not.toContain("step");
    expect(await principalOn(target, `${id}-1`)).toBe("null");
    await as(ALICE).invoke(requestOf("flow", `${id}a`));
    expect(await principalOn(target, `${id}a-2`)).toBe(ALICE);
  });

  it("gives an external function no credential, not even that of its caller", async () => {
    const alice = as(ALICE);
    await alice.invoke(requestOf("foreign", "far"), { headers: await alice.inside() });
    const { headers } = await callOn(target, "far");
    expect([headers[PRINCIPAL], headers[CREDENTIAL]]).toEqual([ALICE, undefined]);
  });

  it("runs triggers and timers as the class", async () => {
    await as(ALICE).call(set("changed", "watched"));
    expect(await principalOn(target, "changed")).toBe(THE_CLASS);
    expect(await principalOn(target, "timed")).toBe(THE_CLASS);
  });

  it.each([Method.INVOKE_FN, Method.INVOKE_OBJ])("ignores a caller's flow (%d)", async (method) => {
    const id = `own${method}`;
    const onClass = method === Method.INVOKE_FN ? { objectId: undefined } : {};
    await as(ALICE).invoke(requestOf("flow", id, { options: OWN_FLOW, ...onClass }), { method });
    const called = target.told.map(({ object }) => object);
    expect([called.includes("victim"), called.includes(`${id}-2`)]).toEqual([false, true]);
  });

  it.each([
    ["an object in a call on the class", "get", {}, { method: Method.INVOKE_FN }],
    ["a flow in a queued call", "work", OWN_FLOW, { respondAsync: true }],
  ])("refuses %s", async (_what, fn, given, more) => {
    const failure = await failureOf(as(ALICE).invoke(requestOf(fn, "x", { options: given }), more));
    expect(failure.code).toBe("INVALID_REQUEST");
  });

  it("has no function that sends", async () => {
    expect((await failureOf(as(ALICE).invoke(requestOf("~send", "x")))).code).toBe("NO_FUNCTION");
  });
});

describe("the stored calls of a protected class", () => {
  withMembers({ shardType: "Basic", members: 1, resolvedClassJson: PROTECTED });

  it("take the principal from the header, not from the request", async () => {
    const forged = (id: string) => withStoredPrincipal(requestOf("work", id), BOB);
    await as(ALICE).invoke(forged("forged-call"), { respondAsync: true });
    await as(ALICE).queue("o", { name: "send 1", request: forged("forged-send") });
    const marked = requestOf("work", "forged-alarm", { options: { "oaas-alarm": "1" } });
    await as(ALICE).queue("o", { name: "send 2", request: marked });
    for (const id of ["forged-call", "forged-send", "forged-alarm"]) {
      expect([id, await principalOn(target, id)]).toEqual([id, ALICE]);
    }
  });

  it("keep the caller of a staged write", async () => {
    target.answer = async ({ fn, headers }) => {
      if (fn !== "alone") return ResponseStatus.OKAY;
      const token = parseExclusiveToken(headers["x-oprc-exclusive"] ?? "");
      expect(token?.staged).toBe(true);
      const later = { name: "send 1", request: requestOf("work", "staged-send") };
      await as(headers[PRINCIPAL]).queue("staged", later, { token });
      return ResponseStatus.OKAY;
    };
    await as(ALICE).invoke(requestOf("alone", "staged"), { identity: { kind: "key", key: "k" } });
    expect(await principalOn(target, "staged-send")).toBe(ALICE);
  });

  it("reach another class through the gateway, with credential and principal", async () => {
    const request = requestOf("work", "other", { clsId: "shop.Order" });
    await as(ALICE).queue("o", { name: "send 3", request });
    const { headers } = await callOn(gateway, "other");
    expect([headers[PRINCIPAL], headers[CREDENTIAL]?.split(".").length]).toEqual([ALICE, 3]);
  });

  it.each([
    [ResponseStatus.APP_ERROR, true],
    [ResponseStatus.SYSTEM_ERROR, false],
  ])("quote a step's answer with status %d in a macro's error: %s", async (status, isQuoted) => {
    target.answer = () => status;
    const answer = Buffer.concat(await as(ALICE).invoke(requestOf("flow", `fails${status}`)));
    expect([answer.includes("step one"), answer.includes("said")]).toEqual([true, isQuoted]);
  });

  it("show their claims neither in a lookup nor in the log", async () => {
    const { promise, resolve } = Promise.withResolvers<ResponseStatus>();
    target.answer = () => promise;
    const identity = { kind: "key", key: "held" } as const;
    await as(ALICE).invoke(requestOf("work", "held"), { respondAsync: true, identity });
    const lookup = { clsId: COLLECTION, objectId: "held", invocationId: "held" };
    const request = encoded(GetInvocationRequestSchema, lookup);
    const found = Buffer.concat(await as(ALICE).call({ method: Method.GET_INVOCATION, request }));
    resolve(ResponseStatus.OKAY);
    expect([found.includes("held"), found.includes(CLAIM)]).toEqual([true, false]);
    expect(bed.grid.pod(0).odgm.log()).not.toContain(CLAIM);
  });
});

describe("a class that gets rules", () => {
  withMembers({ shardType: "Basic", members: 1, resolvedClassJson: "{}" });

  it("has no principals while it is open, and runs what was stored then as anonymous", async () => {
    const anyone = as(undefined);
    await anyone.storeCalls("open");
    const none = { call: undefined, steps: [undefined, undefined], send: undefined };
    expect(await storedPrincipals(target, "open")).toEqual({ ...none, alarm: undefined });
    await anyone.invoke(requestOf("foreign", "far"));
    expect((await callOn(target, "far")).headers).not.toHaveProperty(CREDENTIAL);

    target.stop();
    await anyone.storeCalls("old");
    const forged = (id: string) => withStoredPrincipal(requestOf("work", id), THE_CLASS);
    await anyone.invoke(forged("forged-call"), { respondAsync: true });
    await anyone.queue("o", { name: "send 1", request: forged("forged-send") });
    const onCreate = [{ clsId: COLLECTION, fnId: "work", objectId: "planted" }];
    await anyone.call(set("o", "first", { event: { dataTrigger: { second: { onCreate } } } }));

    const { committed } = await bed.grid.pod(0).admin.getStatus({}, options);
    if (committed === undefined) throw new Error("the member reports no generation");
    await bed.grid.rollOut(committed.generation, { ...committed, resolvedClassJson: PROTECTED });
    await target.start();
    await as(ALICE).call(set("o", "second"));
    // An attempt that began while the class was open keeps its headers through its own retries, so
    // it may arrive without a principal. A runner refuses it; this target does not.
    const { call, steps, send, alarm } = await storedPrincipals(target, "old");
    const ids = ["forged-call", "forged-send"];
    const others = await Promise.all(ids.map((id) => principalOn(target, id)));
    for (const principal of [call, steps[0], send, ...others]) {
      expect(["null", undefined]).toContain(principal);
    }
    expect([THE_CLASS, undefined]).toContain(alarm);
    // These two calls cannot begin before the rules are in force.
    expect([steps[1], await principalOn(target, "planted")]).toEqual(["null", "null"]);
  }, 90_000);
});
