// The keys that runners derive and members choose, along a chain of ordinary methods whose classes
// change their call format between two runs. Only the last call of the chain leaves a record.
import { create, toBinary } from "@bufbuild/protobuf";
import { expect, it, jest } from "@jest/globals";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { parseAttemptTerms, renderAttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import { parseKeyAliases, renderKeyAliases } from "#api/workload/oaas/calls/derived-keys.ts";
import { ORIGIN_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { keyOfId, RecordLayer, runInvocation } from "#workloads/core/grid/invocations/index.ts";

import { noteIdOf } from "../../../../workloads/odgm/invoke/call-notes.ts";
import {
  callKeysOf,
  keyTermsOf,
  notesHeadOf,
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
}

class Chain {
  /** The id of the first note of the last call. Set by `run`. */
  noteId = "";
  readonly running = new Map<string, string>();
  readonly #reader = new RecordLayer({ number: 1, get: () => undefined, scan: () => [] });

  /** Returns the id and fingerprint of the last call. `formats` has one entry for each class. */
  async run(
    formats: readonly number[],
    { argument = ORDER, namespace = "a", headers = {} }: Run = {},
  ) {
    const schema = ObjectInvocationRequestSchema;
    const payload = Buffer.from(JSON.stringify(argument));
    const call = {
      method: Method.INVOKE_OBJ,
      request: toBinary(schema, create(schema, { payload })),
    };
    const place = {
      cls: "p.C",
      fn: "f",
      object: "o",
      running: (id: string) => this.running.get(id),
    };
    let sent = { key: "root", headers };
    let last = { id: "", fingerprint: "" };
    for (const format of formats) {
      const invocations = { format: new BasicFormat(0, format), reader: this.#reader };
      const keys = callKeysOf({ ...call, ...sent }, { ...place, key: sent.key, invocations });
      last = { id: keys.id, fingerprint: keys.fingerprint };
      this.noteId = noteIdOf(notesHeadOf({ ...keys, invocations }, last), 0);
      const terms = {
        holds: false,
        hasScopedKeys: format > 1,
        ...keyTermsOf({ ...keys, invocations }),
      };
      const job = new ScriptedCall({}, (tools) => tools.call("f", argument));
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
