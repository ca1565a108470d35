// Shared helpers for the tests of principals: a class with every kind of function, and calls on the
// link as a gateway makes them.
import { create, toBinary, type DescMessage, type MessageInitShape } from "@bufbuild/protobuf";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { BatchSetValuesRequestSchema } from "#api/gen/oprc-data_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import {
  classPrincipal,
  encodePrincipal,
  principalOf,
} from "#api/workload/oaas/access/principal.ts";
import { isNotDone } from "#api/workload/reasons.ts";
import { waitUntil } from "#test/support/wait.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import type { StreamCall } from "#workloads/platform/index.ts";
import { GrpcFailure, silentLogger, StreamClient } from "#workloads/platform/index.ts";
import { CallerCredentials } from "#workloads/platform/tls/index.ts";

import type { EventTarget, Told } from "./event-target.ts";
import { COLLECTION, GATEWAY, MEMBER, type Grid } from "./members.ts";

/** The header with the principal. */
export const PRINCIPAL = "x-oprc-principal";
/** The header with the credential of a class. */
export const CREDENTIAL = "x-oprc-caller";
/** A claim of {@link ALICE}. */
export const CLAIM = "alice@example.com";
/** The user who calls. */
export const ALICE = encodePrincipal(principalOf("login", "alice", { claims: { email: CLAIM } }));
/** The user whom forged requests name. */
export const BOB = encodePrincipal(principalOf("login", "bob"));
/** The principal of the class itself. */
export const THE_CLASS = encodePrincipal(classPrincipal("shop", COLLECTION));

/** A macro that calls `work` on `<id>-1`, then on `<id>-2`. */
export const FLOW = {
  steps: [
    { name: "one", function: "work", target: "{$.input.id}-1" },
    { name: "two", function: "work", target: "{$.input.id}-2", dependsOn: ["one"] },
  ],
};

/** The functions of the class. */
export function functionsAt(url: string) {
  return [
    { name: "work", url, immutable: true },
    { name: "alone", url, concurrency: "Exclusive" },
    { name: "foreign", url, external: true },
    { name: "get", url: "", builtin: "Get" },
    { name: "flow", url: "", macro: JSON.stringify(FLOW), timeoutMs: 200_000 },
  ];
}

/** Encodes a message. */
export function encoded<T extends DescMessage>(schema: T, fields: MessageInitShape<T>): Uint8Array {
  return toBinary(schema, create(schema, fields));
}

/** Returns a request whose payload is the name of its object. */
export function requestOf(fnId: string, objectId: string, more: object = {}): Uint8Array {
  const payload = Buffer.from(JSON.stringify({ id: objectId }));
  const fields = { clsId: COLLECTION, fnId, objectId, payload, ...more };
  return encoded(ObjectInvocationRequestSchema, fields);
}

/** The first call on this object, once it has arrived. */
export function callOn(target: EventTarget, object: string): Promise<Told> {
  return waitUntil(() => target.told.find((told) => told.object === object), {
    what: `a call on ${object}`,
    deadlineMs: 30_000,
  });
}

/** Returns the principal of the first call on this object. */
export async function principalOn(target: EventTarget, object: string) {
  return (await callOn(target, object)).headers[PRINCIPAL];
}

/**
 * Calls member 0 on behalf of one principal. With undefined it sends none, as for an open class.
 */
export class LinkCaller {
  readonly #grid: Grid;
  readonly #headers: Readonly<Record<string, string>>;

  constructor(grid: Grid, principal: string | undefined) {
    this.#grid = grid;
    this.#headers = principal === undefined ? {} : { [PRINCIPAL]: principal };
  }

  /** Waits while the members are not ready, as a gateway does. */
  async call(call: Omit<StreamCall, "timeoutMs">): Promise<readonly Uint8Array[]> {
    const tls = { folder: await this.#grid.tls(GATEWAY), serverIdentity: MEMBER };
    const target = { address: this.#grid.pod(0).odgm.at("link"), tls };
    const link = new StreamClient({ service: "Link", target, log: silentLogger });
    const headers = { ...this.#headers, ...call.headers };
    const attempt = () =>
      link.request({ ...call, headers, timeoutMs: 20_000 }).catch((cause: unknown) => {
        if (cause instanceof GrpcFailure && isNotDone(cause.code)) return undefined;
        return cause instanceof Error ? cause : new Error(String(cause));
      });
    try {
      const answer = await waitUntil(attempt, { what: "an answer", deadlineMs: 30_000 });
      if (answer instanceof Error) throw answer;
      return answer;
    } finally {
      link.close();
    }
  }

  invoke(request: Uint8Array, more: Partial<StreamCall> = {}): Promise<readonly Uint8Array[]> {
    return this.call({ method: Method.INVOKE_OBJ, request, ...more });
  }

  /** The headers that make a call an inside call. */
  async inside(): Promise<Record<string, string>> {
    const credentials = new CallerCredentials(await this.#grid.tls(GATEWAY), systemClock);
    return { [CREDENTIAL]: credentials.issue(`shop/${COLLECTION}`) };
  }

  /** Queues a call with a write to the object, as a function of the class does. */
  async queue(
    objectId: string,
    later: { readonly name: string; readonly request: Uint8Array },
    more: Partial<StreamCall> = {},
  ): Promise<void> {
    const fields = { clsId: COLLECTION, objectId, later: [later] };
    const request = encoded(BatchSetValuesRequestSchema, fields);
    const headers = await this.inside();
    await this.call({ method: Method.BATCH_SET_VALUES, request, headers, ...more });
  }

  /** Stores an asynchronous call, a macro, a send and an alarm, all in the slot of this object. */
  async storeCalls(id: string): Promise<void> {
    await this.invoke(requestOf("work", id), { respondAsync: true });
    await this.invoke(requestOf("flow", id), { respondAsync: true });
    await this.queue(id, { name: "send 1", request: requestOf("work", `${id}-send`) });
    await this.queue(id, { name: "alarm work", request: requestOf("work", `${id}-alarm`) });
  }
}

/** The principals with which the calls of {@link LinkCaller.storeCalls} have arrived. */
export async function storedPrincipals(target: EventTarget, id: string) {
  const on = (suffix: string) => principalOn(target, `${id}${suffix}`);
  const steps = [await on("-1"), await on("-2")];
  return { call: await on(""), steps, send: await on("-send"), alarm: await on("-alarm") };
}

/**
 * The result that {@link storedPrincipals} returns if all calls but the alarm have run for this
 * principal.
 */
export function ranFor(principal: string) {
  return { call: principal, steps: [principal, principal], send: principal, alarm: THE_CLASS };
}
