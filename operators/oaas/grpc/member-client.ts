// One member of a collection as the operator sees it: a watch on its status that reconnects by
// itself, and the calls that change something. Its only state is the last status that arrived.
import { isDeepStrictEqual } from "node:util";

import { create, type MessageInitShape } from "@bufbuild/protobuf";
import type { ClientReadableStream, ServiceError } from "@grpc/grpc-js";
import { Client, status as grpcStatus } from "@grpc/grpc-js";

import type { CollectionSpec, MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import {
  AdoptRequestSchema,
  ApplyRequestSchema,
  FormatRequestSchema,
  GetServedRequestSchema,
  GetStatusRequestSchema,
  OdgmAdmin,
  ProposeRequestSchema,
  ResignRequestSchema,
} from "#api/gen/oaas-admin_pb.ts";
import { backoffMs, PlatformError, type Retry } from "#api/base/index.ts";
import type { MemberWay } from "#api/workload/oaas/programs/peers.ts";
import type { MemberTarget, MemberView } from "#controllers/odgm-collection/port.ts";

import { methodDefinition } from "./definition.ts";
import { clientCredentials, type OwnCertificate } from "./identity.ts";
import { plainWords } from "./plain-words.ts";

const getStatusWatch = methodDefinition(OdgmAdmin.method.watchStatus);
const getStatus = methodDefinition(OdgmAdmin.method.getStatus);
const format = methodDefinition(OdgmAdmin.method.format);
const propose = methodDefinition(OdgmAdmin.method.propose);
const adopt = methodDefinition(OdgmAdmin.method.adopt);
const apply = methodDefinition(OdgmAdmin.method.apply);
const getServed = methodDefinition(OdgmAdmin.method.getServed);
const resign = methodDefinition(OdgmAdmin.method.resign);

const CALL_DEADLINE_MS = 10_000;
/** Until the next attempt, status reports a restarted member as down, although it may lead. */
const RECONNECT = { baseMs: 250, maxMs: 2_000 };
/**
 * Timeout for a relayed member's first status. TCP, TLS and the status take four round trips of up
 * to 200 ms, and a packet may be lost.
 */
const RELAYED_FIRST_STATUS_MS = 5_000;

/** Codes of {@link MemberError}. */
export type MemberErrorCode =
  | "MEMBER_UNREACHABLE"
  | "MEMBER_REFUSED"
  | "GENERATION_CONFLICT"
  | "NOT_LEADER";

/** The transient refusals: the observed state is out of date, or an election is in progress. */
const PASSING: ReadonlySet<string> = new Set(["GENERATION_CONFLICT", "NOT_LEADER"]);

/** A failed call to a member. Only a definite refusal (MEMBER_REFUSED) is not retried. */
export class MemberError extends PlatformError {
  override readonly name = "MemberError";
  readonly code: MemberErrorCode;

  constructor(code: MemberErrorCode, message: string, cause: unknown) {
    const retry: Retry = { kind: code === "MEMBER_REFUSED" ? "never" : "backoff" };
    super(message, { retry, cause });
    this.code = code;
  }
}

/** The address of a member and its expected identity. */
export type MemberAddress = Pick<MemberTarget, "address" | "identity">;

/**
 * A connection to one member. `onChange` fires after every change of `view`.
 *
 * A member of another cluster is reached through that cluster's relay. Its absence delays no
 * pass: `heard` does not wait for it, and calls fail at once while its watch is down.
 */
export class MemberClient {
  readonly target: MemberAddress;
  #view: MemberView = { kind: "connecting" };
  readonly #own: OwnCertificate;
  readonly #onChange: () => void;
  readonly #stopFollowingPeers: () => void;
  #way: MemberWay;
  /**
   * The client, set by `#watch` and reset by `#disconnect`. There is none while the connection is
   * refused.
   */
  #client: Client | undefined;
  /** The current watch. Events of earlier ones are ignored. */
  #stream: ClientReadableStream<MemberStatus> | undefined;
  /** The pause before the next watch, or the wait for the first status of a relayed one. */
  #timer: NodeJS.Timeout | undefined;
  #failures = 0;
  readonly #heard = Promise.withResolvers<void>();

  constructor(target: MemberAddress, own: OwnCertificate, onChange: () => void) {
    this.target = target;
    this.#own = own;
    this.#onChange = onChange;
    this.#way = own.wayTo(target);
    if (this.#way.kind === "refused") this.#view = unreachable(this.#way.problem);
    this.#stopFollowingPeers = own.onPeers(() => this.#followPeers());
    this.#watch();
  }

  /**
   * Resolves once the member has sent a status or cannot be reached. For a member of another
   * cluster, it resolves at once.
   */
  get heard(): Promise<void> {
    return this.#heard.promise;
  }

  /** The newest status, or why there is none. */
  get view(): MemberView {
    return this.#view;
  }

  /** Fetches the current status, which `view` may show up to a second later. */
  async status(): Promise<MemberStatus> {
    return await this.#call(getStatus, create(GetStatusRequestSchema));
  }

  /** Tells the member the API server's time, in epoch milliseconds. */
  async witness(serverTimeMs: number): Promise<void> {
    const request = { serverTimeMs: BigInt(serverTimeMs) };
    await this.#call(getStatus, create(GetStatusRequestSchema, request));
  }

  /** Formats an empty store; returns its incarnation. Safe to repeat. */
  async format(request: MessageInitShape<typeof FormatRequestSchema>): Promise<string> {
    const reply = await this.#call(format, create(FormatRequestSchema, request));
    return reply.incarnation;
  }

  /** Asks the meta group for a new generation; returns its number. Safe to repeat. */
  async propose(request: MessageInitShape<typeof ProposeRequestSchema>): Promise<bigint> {
    const reply = await this.#call(propose, create(ProposeRequestSchema, request));
    return reply.generation;
  }

  /** Hands over a committed generation; returns the one that the member has. Safe to repeat. */
  async apply(request: MessageInitShape<typeof ApplyRequestSchema>): Promise<bigint> {
    const reply = await this.#call(apply, create(ApplyRequestSchema, request));
    return reply.generation;
  }

  /** Gives an empty meta group this generation; returns its number. Safe to repeat. */
  async adopt(request: MessageInitShape<typeof AdoptRequestSchema>): Promise<bigint> {
    const reply = await this.#call(adopt, create(AdoptRequestSchema, request));
    return reply.generation;
  }

  /** The generation that the member serves; undefined before the first. */
  async served(): Promise<CollectionSpec | undefined> {
    const reply = await this.#call(getServed, create(GetServedRequestSchema));
    return reply.spec;
  }

  /** Makes the member transfer its leaderships and accept none for a given time. Safe to repeat. */
  async resign(request: MessageInitShape<typeof ResignRequestSchema>): Promise<void> {
    await this.#call(resign, create(ResignRequestSchema, request));
  }

  /** Ends the watch and every call in flight. */
  close(): void {
    this.#stopFollowingPeers();
    this.#heard.resolve();
    this.#disconnect();
  }

  #set(view: MemberView): void {
    this.#view = view;
    this.#heard.resolve();
    this.#onChange();
  }

  #followPeers(): void {
    const way = this.#own.wayTo(this.target);
    if (isDeepStrictEqual(way, this.#way)) return;
    this.#way = way;
    this.#failures = 0;
    this.#disconnect();
    this.#watch();
    if (way.kind === "refused") this.#set(unreachable(way.problem));
  }

  #endWatch(): void {
    clearTimeout(this.#timer);
    const stream = this.#stream;
    this.#stream = undefined;
    stream?.cancel();
  }

  #disconnect(): void {
    this.#endWatch();
    this.#client?.close();
    this.#client = undefined;
  }

  #watch(): void {
    const way = this.#way;
    if (way.kind !== "local") this.#heard.resolve();
    if (way.kind === "refused") return;
    this.#client ??= connect(this.target, way, this.#own);
    const stream = this.#client.makeServerStreamRequest(
      getStatusWatch.path,
      getStatusWatch.requestSerialize,
      getStatusWatch.responseDeserialize,
      create(GetStatusRequestSchema, {}),
    );
    this.#stream = stream;
    const retry = (message: string): void => {
      if (this.#stream === stream) this.#retry(message);
    };
    if (way.kind === "relayed") {
      const message = `no answer through the relay at ${way.relay}`;
      this.#timer = setTimeout(() => retry(message), RELAYED_FIRST_STATUS_MS);
    }
    stream.on("data", (status: MemberStatus) => {
      if (this.#stream !== stream) return;
      clearTimeout(this.#timer);
      this.#failures = 0;
      this.#set({ kind: "known", status });
    });
    stream.on("error", (error: ServiceError) => retry(plainWords(error.details || error.message)));
    stream.on("end", () => retry("the member ended the watch"));
  }

  #retry(message: string): void {
    const isRelayed = this.#way.kind === "relayed";
    // grpc-js never gives up a connection attempt whose packets are dropped.
    if (isRelayed) this.#disconnect();
    else this.#endWatch();
    const delayMs = backoffMs(RECONNECT, this.#failures);
    this.#failures += 1;
    this.#timer = setTimeout(() => this.#watch(), delayMs * (0.8 + Math.random() * 0.4));
    if (this.#view.kind !== "unreachable" || this.#view.message !== message) {
      this.#set(unreachable(message));
    }
  }

  #call<Request, Response>(
    method: {
      readonly path: string;
      readonly requestSerialize: (value: Request) => Buffer;
      readonly responseDeserialize: (bytes: Buffer) => Response;
    },
    request: Request,
  ): Promise<Response> {
    const client = this.#client;
    const view = this.#view;
    if (client === undefined || (this.#way.kind === "relayed" && view.kind === "unreachable")) {
      const why = view.kind === "unreachable" ? view.message : "the connection was closed";
      return Promise.reject(this.#failure(method.path, new Error(why)));
    }
    return new Promise((resolve, reject) => {
      client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        { deadline: Date.now() + CALL_DEADLINE_MS },
        (error, reply) => {
          if (error !== null) reject(this.#failure(method.path, error));
          else if (reply === undefined) reject(this.#failure(method.path, new Error("no reply")));
          else resolve(reply);
        },
      );
    });
  }

  #failure(path: string, error: Error | ServiceError): MemberError {
    const text = `${this.target.address} ${path}: ${error.message}`;
    if (!("code" in error)) return new MemberError("MEMBER_UNREACHABLE", text, error);
    const reason = error.metadata?.get("oaas-reason")[0]?.toString();
    if (reason !== undefined && PASSING.has(reason)) {
      return new MemberError(reason as "GENERATION_CONFLICT" | "NOT_LEADER", text, error);
    }
    const away =
      error.code === grpcStatus.UNAVAILABLE ||
      error.code === grpcStatus.DEADLINE_EXCEEDED ||
      error.code === grpcStatus.CANCELLED;
    return new MemberError(away ? "MEMBER_UNREACHABLE" : "MEMBER_REFUSED", text, error);
  }
}

function unreachable(message: string): MemberView {
  return { kind: "unreachable", message };
}

function connect(
  { address, identity }: MemberAddress,
  way: Exclude<MemberWay, { kind: "refused" }>,
  own: OwnCertificate,
): Client {
  const relayed = way.kind === "relayed" ? way : undefined;
  const credentials = clientCredentials(own, identity, relayed?.caBundle);
  return new Client(relayed?.relay ?? address, credentials, {
    // Members are called by address; a TLS server name must be a name. The SAN identifies it.
    "grpc.ssl_target_name_override": relayed?.serverName ?? "member.oaas.internal",
    // A link between clusters fails without closing anything, and only a ping shows that.
    "grpc.keepalive_time_ms": relayed === undefined ? 10_000 : 3_000,
    "grpc.keepalive_timeout_ms": 5_000,
    "grpc.keepalive_permit_without_calls": 1,
    "grpc.initial_reconnect_backoff_ms": RECONNECT.baseMs,
    "grpc.max_reconnect_backoff_ms": RECONNECT.maxMs,
    "grpc.use_local_subchannel_pool": 1,
  });
}
