// A test bed that runs the hub with the real guard, routing table and dispatcher, in virtual time.
// One scripted member holds the polls and runs the method.
import { hash } from "node:crypto";

import { create, fromBinary, toBinary, type MessageInitShape } from "@bufbuild/protobuf";

import { joined, type LogFields } from "#api/base/index.ts";
import {
  AwaitVersionRequestSchema,
  AwaitVersionResponseSchema,
  Method,
} from "#api/gen/oaas-stream_pb.ts";
import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
} from "#api/gen/oprc-invoke_pb.ts";
import { ClsRoutingSchema } from "#api/gen/oprc-route_pb.ts";
import {
  encodePrincipal,
  PRINCIPAL_HEADER,
  principalOf,
} from "#api/workload/oaas/access/principal.ts";
import { REASON_ROWS, type Reason } from "#api/workload/reasons.ts";
import {
  QUERIES_HEADER,
  READ_VERSION_HEADER,
  SHAREABLE_HEADER,
} from "#api/workload/oaas/calls/watch.ts";
import { ByteBudget } from "#workloads/platform/bytes/index.ts";
import type { FunctionPool } from "#workloads/platform/functions/index.ts";
import { VirtualTimers } from "#workloads/platform/kv/testing/virtual-timers.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { failedReply, type OnReply, type StreamCall } from "#workloads/platform/stream/index.ts";

import { Dispatcher } from "../../calls/dispatcher.ts";
import type { MemberPool } from "../../calls/member-pool.ts";
import type { TokenVerdict } from "../../identity/tokens.ts";
import { RouteTable } from "../../routing/table.ts";
import { serveApi } from "../../serve/rest-objects.ts";
import { serveRest } from "../../serve/rest.ts";
import { WatchHub } from "../hub.ts";
import { TestClient } from "./client.ts";

type ClassInit = Exclude<MessageInitShape<typeof ClsRoutingSchema>, { $typeName: string }>;
/** An answer of the method, or the reason of a failed call. */
export type Answer = MessageInitShape<typeof InvocationResponseSchema> | Reason;

/** A run as the member has received it. */
export interface SeenRun {
  readonly payload: string;
  readonly options: Readonly<Record<string, string>>;
  readonly principal: string;
}

/** A method that can be watched. */
export const READONLY = { name: "get", url: "http://class", immutable: true };
/** The API key of the holder "robot", and its entry in the rules. */
export const KEY = `oaas_${"k".repeat(43)}`;
/** Rules that admit every identified caller. */
export const SIGNED_IN = {
  call: 'caller.id != ""',
  apiKeys: [{ name: "robot", sha256: hash("sha256", KEY) }],
};
/** How long the method takes. */
export const RUN_MS = 10;

/** A result as a runner answers it. */
export function resultOf(value: unknown, version: number, isShareable = true) {
  const headers = {
    [READ_VERSION_HEADER]: `${version}`,
    [SHAREABLE_HEADER]: `${isShareable}`,
    [QUERIES_HEADER]: "[]",
  };
  return { payload: Buffer.from(JSON.stringify(value)), headers };
}

/** One class, whose objects all have the same version. */
export class WatchBed {
  readonly time: VirtualTimers;
  readonly hub: WatchHub;
  readonly runs: SeenRun[] = [];
  readonly logged: (LogFields & { readonly message: string })[] = [];
  readonly ended: string[] = [];
  /** The polls that the member holds. */
  readonly polls = new Set<OnReply>();
  /** The watched method. By default, it returns the object's version. */
  method: (run: SeenRun) => Answer = () => resultOf(this.#version, this.#version);
  /** Takes a call before the script does, if it returns a function that cancels it. */
  member: ((call: StreamCall, reply: OnReply) => (() => void) | undefined) | undefined;
  /** Replaces the verdict on every token. A token is the name of its user. */
  verdict: TokenVerdict | undefined;
  tokensExpireAtMs = Infinity;
  /** The maximum number of concurrent runs that the member has seen. */
  runningMost = 0;
  readonly #table = new RouteTable(silentLogger);
  readonly #calls: Dispatcher;
  #running = 0;
  #version = 1;
  #stamp = 1;
  #pollRefusal: Reason | undefined;

  constructor(route: ClassInit = {}, streamsMax = 1_000, time = new VirtualTimers()) {
    this.time = time;
    this.route(route);
    const link = { inflight: 0, call: this.#receive };
    const record = (message: string, fields?: LogFields): void =>
      void this.logged.push({ ...fields, message });
    this.#calls = new Dispatcher({
      targets: { kind: "routed", routes: this.#table },
      members: { get: () => link, isAway: () => false } as unknown as MemberPool,
      functions: {} as FunctionPool,
      tokens: { verify: (token) => this.#verify(token) },
      hash: () => 0n,
      log: { ...silentLogger, info: record, warn: record },
      requestTimeoutMs: 30_000,
      // The dispatcher's retries would use real time.
      retryAttempts: 0,
      retryBackoffMs: 1,
      waiting: new ByteBudget(0),
      random: () => 1,
    });
    const ignore = (): void => undefined;
    const ended = (reason: string): void => void this.ended.push(reason);
    const observer = { sent: ignore, ended, limited: ignore, polled: ignore };
    const host = { calls: this.#calls, clock: this.time, timers: this.time, observer };
    this.hub = new WatchHub(host, streamsMax);
  }

  /** Replaces the entry of the class in the routing table. */
  route(more: ClassInit, ...others: readonly ClassInit[]): void {
    const entry = { name: "p.C", namespace: "n", partitions: 1, linkAddress: "m:1" };
    const entries = [{ ...entry, functions: [READONLY], ...more }, ...others];
    this.#table.loadFile(entries.map((one) => create(ClsRoutingSchema, one)));
  }

  /** Sends the request of a watch, and lets no time pass. */
  watch(asked: ConstructorParameters<typeof TestClient>[0] = {}): TestClient {
    const client = new TestClient(asked);
    const onFault = (cause: unknown): never => {
      throw cause;
    };
    const cors = { origins: ["https://page.example"], credentials: false };
    const parts = { caller: this.#calls, watches: this.hub, cors, onFault };
    serveRest(
      client,
      {
        ...parts,
        maxPayloadBytes: 1 << 22,
        ready: () => undefined,
        serveDocument: () => undefined,
      },
      serveApi,
    );
    return client;
  }

  /** Changes the objects; by default to the next version. */
  write(version = this.#version + 1): void {
    this.#version = version;
    this.#stamp += 1;
    for (const reply of [...this.polls]) this.#answerPoll(reply);
  }

  /** Fails all polls with this reason, until it is called without one. */
  refusePolls(reason?: Reason): void {
    this.#pollRefusal = reason;
    for (const reply of [...this.polls]) this.#answerPoll(reply);
  }

  #verify(name: string): TokenVerdict {
    const principal = principalOf("login", name);
    const header = encodePrincipal(principal);
    return (
      this.verdict ?? { kind: "verified", principal, header, expiresAtMs: this.tokensExpireAtMs }
    );
  }

  readonly #receive = (call: StreamCall, reply: OnReply): (() => void) => {
    const cancel = this.member?.(call, reply);
    if (cancel !== undefined) return cancel;
    const bytes = call.request instanceof Uint8Array ? call.request : joined(call.request);
    if (call.method === Method.AWAIT_VERSION) {
      const { stamp } = fromBinary(AwaitVersionRequestSchema, bytes);
      this.polls.add(reply);
      if (stamp !== `${this.#stamp}` || this.#pollRefusal !== undefined) this.#answerPoll(reply);
      return () => void this.polls.delete(reply);
    }
    const { payload, options } = fromBinary(ObjectInvocationRequestSchema, bytes);
    const principal = call.headers?.[PRINCIPAL_HEADER] ?? "";
    const run = { payload: Buffer.from(payload).toString(), options, principal };
    this.runs.push(run);
    const answer = this.method(run);
    this.#running += 1;
    this.runningMost = Math.max(this.runningMost, this.#running);
    return this.time.schedule(RUN_MS, () => {
      this.#running -= 1;
      if (typeof answer === "string") reply(failed(answer));
      else reply(ok(toBinary(InvocationResponseSchema, create(InvocationResponseSchema, answer))));
    });
  };

  #answerPoll(reply: OnReply): void {
    this.polls.delete(reply);
    const fields = { version: BigInt(this.#version), stamp: `${this.#stamp}` };
    const answer = toBinary(AwaitVersionResponseSchema, create(AwaitVersionResponseSchema, fields));
    reply(this.#pollRefusal === undefined ? ok(answer) : failed(this.#pollRefusal));
  }
}

function ok(response: Uint8Array): Parameters<OnReply>[0] {
  return { ...failedReply(0, 0, "", ""), response };
}

function failed(reason: Reason): Parameters<OnReply>[0] {
  return failedReply(0, REASON_ROWS[reason].code, reason, "a secret address");
}
