// Chooses the key under which a received call is recorded, and the formula of the keys that it
// derives in turn; see api/workload/oaas/calls/derived-keys.ts.
//
// Classes take call format 3 at different times, and a run that fails leaves no record. A rerun
// must still find the nested calls of that run, at any depth. So a call derives keys only if its
// caller has done so. Then a call has just one raw and one derived key, whatever the formats along
// its chain, and a chain only ever goes from the first to the second.
import { hash } from "node:crypto";

import { fromBinary } from "@bufbuild/protobuf";

import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import { parseKeyAliases } from "#api/workload/oaas/calls/derived-keys.ts";
import { ORIGIN_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { isTimerPayload } from "#workloads/core/grid/events/index.ts";
import {
  findInvocation,
  type CallKey,
  type Invocation,
} from "#workloads/core/grid/invocations/index.ts";

import type { DataCall } from "../../base/call.ts";
import { memberClock } from "../../base/member-clock.ts";
import type { ShardInvocations } from "../../shards/invocations.ts";
import { noteIdOf } from "../call-notes.ts";
import { isSend } from "../sends/call-origin.ts";
import { invocationFingerprint } from "./results.ts";

/** The terms from which a runner derives keys. */
export type KeyTerms = Pick<AttemptTerms, "hasCanonicalKeys" | "rawId" | "seed">;

/** How a received call is recognized. */
export interface CallKeys {
  /** The id of the call's record. */
  readonly id: string;
  readonly fingerprint: string;
  /** The id that a former leader may have chosen, if the format has changed meanwhile. */
  readonly otherId?: string | undefined;
  /** The terms that the call gets under call format 3; see {@link keyTermsOf}. */
  readonly keyTerms?: KeyTerms | undefined;
}

/** The partition that has received a call. */
export interface KeyPlace extends CallKey {
  readonly cls: string;
  readonly fn: string;
  readonly invocations: Pick<ShardInvocations, "format" | "reader">;
  /** See `DurableInvocations.runningFingerprint`. */
  readonly running: (id: string) => string | undefined;
}

type KeyedCall = Pick<CallKeys, "keyTerms"> & Pick<KeyPlace, "invocations">;

/** A call that has begun under any of its keys continues under that key. */
export function callKeysOf(
  { method, request, headers }: Pick<DataCall, "method" | "request" | "headers">,
  at: KeyPlace,
): CallKeys {
  const { object, key } = at;
  const { format, reader } = at.invocations;
  const nowMs = memberClock.nowMs();
  const idOf = (key: string): string => format.idOf(reader, { object, key }, nowMs);
  const known = (id: string): string | undefined =>
    findInvocation(reader, id, nowMs)?.fingerprint ?? at.running(id);
  const own = { id: idOf(key), fingerprint: invocationFingerprint(method, request) };
  // The key of a send or an alarm is random, or else stems from a seed. That of an event names
  // its write, but the timers of two namespaces can fire alike.
  const decoded = () => fromBinary(ObjectInvocationRequestSchema, request);
  const isTrigger = headers[ORIGIN_HEADER] === "event" && !isTimerPayload(decoded().payload);
  const isDelivery = isSend(headers) || headers[ORIGIN_HEADER] === "alarm" || isTrigger;
  const { first, derived = isDelivery ? { key: "", isSeeded: true } : undefined } = parseKeyAliases(
    headers,
    () => decoded().options,
  );
  const firstId = first === undefined ? undefined : idOf(first);
  if (firstId !== undefined && known(firstId) === own.fingerprint && known(own.id) === undefined) {
    return { ...own, id: firstId };
  }
  if (derived === undefined) {
    const keyTerms = { hasCanonicalKeys: first === undefined };
    return { id: own.id, fingerprint: own.fingerprint, keyTerms };
  }
  // A call on the class lives in the slot of its idempotency key.
  if (object === "" && derived.key !== "") return own;
  const seed = derived.isSeeded ? seedOf([at.cls, object, at.fn, derived.key || key]) : undefined;
  const id = derived.key === "" ? own.id : idOf(derived.key);
  // The key covers the argument, so a retry in another order takes the fingerprint of its record.
  const begun = known(id);
  const fingerprint = begun ?? own.fingerprint;
  const keyTerms = { hasCanonicalKeys: !derived.isSeeded, seed };
  if (id === own.id) return { id, fingerprint, keyTerms };
  const staysRaw = (): boolean =>
    !format.has("seeds") || (known(own.id) ?? known(noteIdOf(own, 0))) !== undefined;
  if (begun === undefined && staysRaw()) return { ...own, otherId: id };
  return { id, fingerprint, otherId: own.id, keyTerms: { ...keyTerms, rawId: key } };
}

/** The terms of a call whose request is not stored; undefined below call format 3. */
export function keyTermsOf(call: KeyedCall): KeyTerms | undefined {
  return call.keyTerms && call.invocations.format.has("seeds") ? call.keyTerms : undefined;
}

/**
 * The terms of a call whose request is stored. A client may queue an ordinary call whose
 * synchronous run has left no record, so both must give their nested calls the same keys.
 */
export function storedKeyTermsOf(
  stored: Pick<Invocation, "durable" | "origin" | "seed">,
): KeyTerms {
  const { durable, origin, seed } = stored;
  const isClients = durable === undefined && origin === "client";
  return { seed, hasCanonicalKeys: seed !== undefined && isClients };
}

/**
 * The head under which a call keeps its notes. A reordered retry has another fingerprint, so that
 * is left out where the key covers the argument, unless the call has notes of format 2.
 */
export function notesHeadOf<Head extends Pick<CallKeys, "id" | "fingerprint">>(
  call: KeyedCall,
  head: Head,
): Head {
  const { seed, rawId } = keyTermsOf(call) ?? {};
  if ((seed ?? rawId) === undefined) return head;
  const older = findInvocation(call.invocations.reader, noteIdOf(head, 0), memberClock.nowMs());
  return older === undefined ? { ...head, fingerprint: "" } : head;
}

/** The seed that these parts determine. */
export function seedOf(parts: readonly string[]): string {
  return hash("sha256", JSON.stringify(parts), "base64url").slice(0, 22);
}
