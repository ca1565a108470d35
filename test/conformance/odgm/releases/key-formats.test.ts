// The keys that runners derive and members choose, along a chain of ordinary methods whose classes
// change their call format between two runs. Only the last call of the chain leaves a record.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { expect, it, jest } from "@jest/globals";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { parseAttemptTerms, renderAttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import { FORMER_KEY_HEADER } from "#api/workload/oaas/calls/call-format.ts";
import type { KeyAliases } from "#api/workload/oaas/calls/derived-keys.ts";
import {
  parseKeyAliases,
  renderKeyAliases,
  renderKeyOptions,
} from "#api/workload/oaas/calls/derived-keys.ts";
import { ORIGIN_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { keyOfId, RecordLayer, runInvocation } from "#workloads/core/grid/invocations/index.ts";
import { scopedKey } from "#workloads/platform/hash/index.ts";

import { confined } from "../../../../workloads/gateway/access/outside-request.ts";
import type { OutsideCall } from "../../../../workloads/gateway/access/pass.ts";
import { noteIdOf } from "../../../../workloads/odgm/invoke/call-notes.ts";
import {
  callKeysOf,
  keyTermsOf,
  notesHeadOf,
  storedKeyTermsOf,
} from "../../../../workloads/odgm/invoke/durable/call-keys.ts";
import { BasicFormat } from "../../../../workloads/odgm/shards/basic/format-gate.ts";
import { ScriptedCall } from "../../../../workloads/sdk/classes/testing/scripted-call.ts";

const [ORDER, REORDERED] = [
  { sku: "a", count: 1 },
  { count: 1, sku: "a" },
];
const NEWEST = [3, 3, 3];

interface Run {
  readonly argument?: object;
  readonly namespace?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The options of the first request. */
  readonly options?: Readonly<Record<string, string>>;
  /** The first call is a client's, and runs from the queue. */
  readonly isQueued?: boolean;
}

class Chain {
  /** The id of the first note of the last call. Set by `run`. */
  noteId = "";
  /** `this.callId` of the last call. Set by `run`. */
  callId: unknown;
  readonly running = new Map<string, string>();
  readonly #reader = new RecordLayer({ number: 1, get: () => undefined, scan: () => [] });

  /** Returns the id and fingerprint of the last call. `formats` has one entry for each class. */
  async run(
    formats: readonly number[],
    { argument = ORDER, namespace = "a", headers = {}, options = {}, isQueued }: Run = {},
  ) {
    const schema = ObjectInvocationRequestSchema;
    const payload = Buffer.from(JSON.stringify(argument));
    const call = {
      method: Method.INVOKE_OBJ,
      request: toBinary(schema, create(schema, { payload, options })),
    };
    const place = {
      cls: "p.C",
      fn: "f",
      object: "o",
      running: (id: string) => this.running.get(id),
    };
    let sent = { key: "root", headers };
    let last = { id: "", fingerprint: "" };
    for (const [at, format] of formats.entries()) {
      const invocations = { format: new BasicFormat(0, format), reader: this.#reader };
      const keys = callKeysOf({ ...call, ...sent }, { ...place, key: sent.key, invocations });
      last = { id: keys.id, fingerprint: keys.fingerprint };
      this.noteId = noteIdOf(notesHeadOf({ ...keys, invocations }, last), 0);
      const terms = {
        holds: false,
        hasScopedKeys: format > 1,
        ...(isQueued === true && at === 0
          ? storedKeyTermsOf({ origin: "client", seed: "random" })
          : keyTermsOf({ ...keys, invocations })),
      };
      const job = new ScriptedCall({}, (tools) => {
        this.callId = tools.self["callId"];
        return tools.call("f", argument);
      });
      const invoke = jest.spyOn(Object.assign(job.world, { namespace }), "invoke");
      job.terms = parseAttemptTerms(renderAttemptTerms(terms));
      await job.attempt({ id: keyOfId(keys.id), formerId: parseKeyAliases(sent.headers).first });
      const [, , , key = "", , aliases = {}] = invoke.mock.lastCall ?? [];
      sent = { key, headers: renderKeyAliases(aliases) };
    }
    return last;
  }

  store<Call extends { id: string; fingerprint: string }>(call: Call): Call {
    const head = { ...call, slot: 0, fn: "f", object: "o", ttlMs: 3_600_000 };
    runInvocation({ ...head, kind: "open", work: undefined }, this.#reader, Date.now());
    return call;
  }
}

it("a rerun finds its nested calls, in whatever order four classes take format 3", async () => {
  const mixes = Array.from({ length: 16 }, (_, bits) =>
    [0, 1, 2, 3].map((at) => 2 + ((bits >> at) & 1)),
  );
  for (const before of [[1, 1, 1, 1], ...mixes]) {
    for (const after of mixes.filter((mix) => mix.every((one, at) => one >= (before[at] ?? 0)))) {
      const chain = new Chain();
      const first = chain.store(await chain.run(before));
      expect([before, after, await chain.run(after)]).toEqual([before, after, first]);
    }
  }
});

it("a call keeps its callId when its class takes format 3", async () => {
  const chain = new Chain();
  await chain.run([2, 2, 2]);
  const { callId } = chain;
  await chain.run(NEWEST);
  expect(chain.callId).toBe(callId);
});

it("a call that its client queues after a failed run finds the nested calls of that run", async () => {
  const chain = new Chain();
  const first = chain.store(await chain.run(NEWEST));
  expect(await chain.run(NEWEST, { isQueued: true })).toEqual(first);
});

it.each<[string, KeyAliases]>([
  ["an ordinary method", { first: "k.1.x", derived: { key: "d-1", isSeeded: false } }],
  ["a method with a seed", { first: "k.1.x", derived: { key: "d-1", isSeeded: true } }],
  ["a durable method", { derived: { key: "", isSeeded: true } }],
  ["a method of format 2", { first: "k.1.x" }],
])("%s may retry a protected class through a gateway of 0.2.0", async (_name, aliases) => {
  const outside = { callerId: "q.D", fn: "f", object: "o" } as OutsideCall;
  const schema = ObjectInvocationRequestSchema;
  const request = toBinary(schema, create(schema, { options: renderKeyOptions(aliases) }));
  const ofClass = renderKeyAliases(aliases);
  const call = { method: Method.INVOKE_OBJ, cls: "p.C", request, headers: { ofClass } };
  const passed = confined(call as never, outside);
  // Both releases filter options alike.
  const { options } = fromBinary(schema, passed?.request ?? new Uint8Array(0));
  const chain = new Chain();
  const first = await chain.run(NEWEST, { options, headers: passed?.headers?.ofClass ?? {} });
  chain.store(first);
  const headers = { [FORMER_KEY_HEADER]: scopedKey(outside, ofClass[FORMER_KEY_HEADER] ?? "") };
  expect(await chain.run(NEWEST, { options, headers })).toEqual(first);
});

it("an option cannot name the key of a call", () => {
  const options = () => ({ "oprc-key": "~sforeign" });
  expect(parseKeyAliases({ [FORMER_KEY_HEADER]: "hash" }, options)).toEqual({ first: "hash" });
});

it.each(["runs", "has a note"])(
  "a call that %s under its raw key keeps that key",
  async (state) => {
    const chain = new Chain();
    const first = await chain.run([2, 2, 2]);
    expect(await chain.run(NEWEST)).not.toEqual(first);
    if (state === "runs") chain.running.set(first.id, first.fingerprint);
    else chain.store({ ...first, id: noteIdOf(first, 0) });
    expect(await chain.run(NEWEST)).toEqual(first);
  },
);

it("a reordered argument is the same request, and another value is another call", async () => {
  const chain = new Chain();
  const first = chain.store(await chain.run(NEWEST));
  expect(await chain.run(NEWEST, { argument: REORDERED })).toEqual(first);
  expect((await chain.run(NEWEST, { argument: { ...ORDER, count: 2 } })).id).not.toBe(first.id);
});

it("a reordered retry finds the notes of its call", async () => {
  const chain = new Chain();
  await chain.run(NEWEST);
  const { noteId } = chain;
  await chain.run(NEWEST, { argument: REORDERED });
  expect(chain.noteId).toBe(noteId);
});

it("a send keeps the notes that it has left under format 2", async () => {
  const [chain, headers] = [new Chain(), { [ORIGIN_HEADER]: "send" }];
  const { id } = chain.store({ ...(await chain.run([2], { headers })), id: chain.noteId });
  await chain.run([3], { headers });
  expect(chain.noteId).toBe(id);
});

it("the request of a client must stay the same under its key", async () => {
  const chain = new Chain();
  const { fingerprint } = chain.store(await chain.run([3]));
  expect((await chain.run([3], { argument: REORDERED })).fingerprint).not.toBe(fingerprint);
});

it.each([
  ["a send", true, { [ORIGIN_HEADER]: "ordered" }],
  ["an alarm", true, { [ORIGIN_HEADER]: "alarm" }],
  ["a durable call", true, renderKeyAliases({ derived: { key: "", isSeeded: true } })],
  ["a client", false, {}],
])(
  "the calls below %s have the same keys in another namespace: %s",
  async (_name, isSame, headers) => {
    const chain = new Chain();
    const { id } = await chain.run(NEWEST, { headers });
    expect((await chain.run(NEWEST, { headers, namespace: "b" })).id === id).toBe(isSame);
  },
);
