// Handles an S3 request in this order: address, signature, CORS, route, headers, operation. Every
// possible refusal is made before the body is read, and every request ends in one report. A POST
// form has its signature in the body, so its fields are read first. A read of a public object is
// the only operation that needs no signature.
import { randomUUID } from "node:crypto";
import type { IncomingMessage, RequestListener, Server } from "node:http";
import type { Server as TlsServer } from "node:https";

import { LRUCache } from "lru-cache";

import { assert, errorReasons, type Clock, type Logger } from "#api/base/index.ts";
import {
  checkEncryption,
  checkHeaders,
  corsHeadersOf,
  encryptionHeadersOf,
  isPlainRead,
  isRefusal,
  NOT_SIGNED,
  parseAddress,
  parseClaim,
  parseFormClaim,
  parseOperation,
  parseTarget,
  refuse,
  renderError,
  signingKeyOf,
  statusOf,
  verifyClaim,
  verifyFormClaim,
  withQueryHeaders,
  type Address,
  type Claim,
  type Operation,
  type Refusal,
  type RequestHead,
  type S3ErrorCode,
} from "#workloads/core/s3/protocol/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { signingHashes } from "#workloads/platform/hash/signing.ts";
import { limitHttpServer } from "#workloads/platform/incoming/index.ts";

import { StoreError, type ObjectStore } from "../store/object-store.ts";
import { Budget, type Release } from "./budget.ts";
import { accepted, S3Error, type Answer, type Call } from "./call.ts";
import { loadDigests, type StartDigest } from "./digests.ts";
import { Exchange, type Patience } from "./exchange.ts";
import { FormReader, type FormHead } from "./form-reader.ts";
import { postObject } from "./forms.ts";
import { defaultMemoryBytes, UNRESERVED_BYTES_MAX } from "./memory.ts";
import { runOperation } from "./operations.ts";
import { getObject } from "./reads.ts";
import { UnsignedLookups } from "./unsigned-lookups.ts";

/** One finished request, for metrics. */
export interface S3RequestReport {
  /** The operation is "Unknown" if the request was refused before it was routed. */
  readonly operation: Operation | "Preflight" | "Unknown";
  /** The status of the real outcome, even if a 200 had already been sent. */
  readonly status: number;
  readonly code: S3ErrorCode | undefined;
  readonly seconds: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

/** The limits of the HTTP front end. */
export interface S3Limits extends Patience {
  /** The maximum number of requests in progress. Further requests get SlowDown. */
  readonly requestsMax: number;
  /** The memory for the bytes of all requests together. */
  readonly memoryBytes: number;
  /** How long a request waits for its part of that memory, before it answers SlowDown. */
  readonly memoryWaitMs: number;
  /**
   * The rate limit for lookups of unknown buckets and keys by requests without a valid signature.
   */
  readonly unsignedLookupsPerSecond: number;
}

/** The dependencies of the HTTP front. */
export interface S3HandlerOptions {
  readonly store: ObjectStore;
  /** The secret for any id, also an unknown one. It must not change while the handler lives. */
  readonly secretOf: (accessKeyId: string) => string;
  readonly log: Logger;
  /** The domains, in lower case. A request to BUCKET.DOMAIN is virtual-hosted. */
  readonly domains?: readonly string[] | undefined;
  /** Serves the `publicPrefixes` of buckets without a signature. */
  readonly allowPublicReads?: boolean | undefined;
  readonly onRequest?: ((report: S3RequestReport) => void) | undefined;
  readonly clock?: Clock | undefined;
  readonly limits?: Partial<S3Limits>;
}

const LIMITS: Omit<S3Limits, "memoryBytes"> = {
  requestsMax: 1024,
  memoryWaitMs: 30_000,
  unsignedLookupsPerSecond: 50,
  idleMs: 60_000,
  drainMs: 10_000,
  keepAliveMs: 10_000,
};
/** Longer than clients and load balancers keep an idle connection, so that they close it first. */
const CONNECTION_IDLE_MS = 120_000;
const CONNECTIONS_MAX = 10_000;
/** All readers of public objects together get the share of one access key. No key has this id. */
const PUBLIC_READERS = "";
const VARY = "Origin, Access-Control-Request-Headers, Access-Control-Request-Method";

interface Front extends S3HandlerOptions {
  readonly clock: Clock;
  readonly limits: S3Limits;
  readonly startDigest: StartDigest;
  /** The signing keys by access key id and scope. Only correctly signed requests add entries. */
  readonly signingKeys: LRUCache<string, Uint8Array>;
  /** Requests in progress; `serve` raises and lowers it. */
  requests: number;
  /** The requests among them that are in `readFormHead`, oldest first. */
  readonly unsignedForms: Set<Exchange>;
  /** The budget of admitted requests, by access key. */
  readonly admitted: Budget;
  readonly memory: Budget;
  readonly unsigned: UnsignedLookups;
}

/** `answerOf` writes it and `serve` reads it, also after an exception. */
interface Progress {
  operation: S3RequestReport["operation"];
  /** The request holds these shares until its answer has been sent. */
  readonly held: Release[];
}

/** The signer of a request. A refusal names the key if only the signature is wrong. */
type Signature = Pick<Call, "claim" | "signer"> | (Refusal & { readonly accessKeyId?: string });

/** The part of a call that `admit` adds. */
type Caller = Pick<Call, "claim" | "signer" | "accessKey" | "reserve">;

/** A request before its signer is admitted. */
type Received = Omit<Call, keyof Caller> & { readonly client: Exchange };

/** The S3 API. Give it to a server with {@link attachS3Handler}. */
export async function createS3Handler(options: S3HandlerOptions): Promise<RequestListener> {
  const { store, clock = systemClock } = options;
  const limits = { ...LIMITS, memoryBytes: defaultMemoryBytes(), ...options.limits };
  const front: Front = {
    ...options,
    clock,
    limits,
    startDigest: await loadDigests(),
    signingKeys: new LRUCache({ max: 1024 }),
    requests: 0,
    unsignedForms: new Set(),
    admitted: new Budget(limits.requestsMax),
    memory: new Budget(limits.memoryBytes),
    unsigned: new UnsignedLookups(store, clock, limits.unsignedLookupsPerSecond),
  };
  return (request, response) => {
    serve(front, request, new Exchange(request, response, front.limits)).catch((cause: unknown) => {
      front.log.error("S3 request could not be answered", { error: errorReasons(cause) });
      response.destroy();
    });
  };
}

/**
 * Makes a server without a listener serve S3. The handler decides about 100 Continue, and an
 * upload may outlast the 300 seconds that node:http allows by default.
 */
export function attachS3Handler(server: Server | TlsServer, handler: RequestListener): void {
  server.requestTimeout = 0;
  // The parser acts on headers beyond this count but hides them, so the count is unlimited. Their
  // size stays limited.
  server.maxHeadersCount = 0;
  server.keepAliveTimeout = CONNECTION_IDLE_MS;
  const events = ["request", "checkContinue", "checkExpectation"];
  limitHttpServer(server, { connectionsMax: CONNECTIONS_MAX, isOpen: false, events });
  const serveOpen: RequestListener = (request, response) => {
    if (!request.socket.destroyed) handler(request, response);
  };
  for (const event of events) server.on(event, serveOpen);
}

async function serve(front: Front, request: IncomingMessage, exchange: Exchange): Promise<void> {
  const startMs = front.clock.monotonicMs();
  const requestId = randomUUID();
  exchange.addHeaders({ "x-amz-request-id": requestId });
  const progress: Progress = { operation: "Unknown", held: [] };
  let status: number;
  let code: S3ErrorCode | undefined;
  front.requests += 1;
  try {
    const answer = await answerOf(front, request, exchange, progress);
    await exchange.send(answer);
    status = answer.status;
  } catch (cause: unknown) {
    const refusal = refusalOf(cause);
    code = refusal.refused;
    status = statusOf(code);
    if (!(cause instanceof S3Error)) {
      // The query is left out, because a presigned one is a credential.
      const path = request.url?.split("?", 1)[0];
      const fields = { requestId, operation: progress.operation, path, error: errorReasons(cause) };
      front.log[status === 500 ? "error" : "warn"]("S3 request failed", fields);
    }
    const headers = cause instanceof S3Error ? cause.headers : {};
    await exchange.send({ status, headers, body: renderError(refusal, requestId) });
  } finally {
    front.requests -= 1;
    for (const release of progress.held) release();
  }
  const { operation } = progress;
  const { receivedBytes, sentBytes } = exchange;
  const seconds = (front.clock.monotonicMs() - startMs) / 1000;
  front.onRequest?.({ operation, status, code, seconds, receivedBytes, sentBytes });
}

async function answerOf(
  front: Front,
  { method = "", url = "" }: IncomingMessage,
  exchange: Exchange,
  progress: Progress,
): Promise<Answer> {
  const { requestsMax } = front.limits;
  if (front.requests - front.unsignedForms.size > requestsMax) {
    throw new S3Error("SlowDown", `A gateway serves at most ${requestsMax} requests at a time.`);
  }
  const sent: RequestHead = { ...accepted(parseTarget(url)), method, headers: exchange.headers() };
  const address = accepted(parseAddress(sent, front.domains ?? []));
  const signature = signatureOf(front, parseClaim(sent, front.clock.nowMs()), (claim, key) =>
    verifyClaim(sent, claim, key, signingHashes),
  );
  const cors = await corsOf(isRefusal(signature) ? front.unsigned : front.store, sent, address);
  exchange.addHeaders({ vary: VARY, ...cors });
  if (method === "OPTIONS") {
    progress.operation = "Preflight";
    if (cors !== undefined) return { status: 200 };
    throw new S3Error("AccessDenied", "No CORS rule of the S3Bucket admits this request.");
  }
  const { store, startDigest } = front;
  const request = { head: sent, address, client: exchange, store, startDigest };
  if (signature === NOT_SIGNED && front.allowPublicReads === true && isPlainRead(sent, address)) {
    return answerPublic(front, request, progress);
  }
  const answer =
    method === "POST" && parseOperation(sent, address) === "PostObject"
      ? await answerForm(front, request, progress)
      : await answerSigned(request, await admit(front, signature, progress), progress);
  front.unsigned.learn(address.bucket);
  return answer;
}

async function answerSigned(
  request: Received,
  caller: Caller,
  progress: Progress,
): Promise<Answer> {
  const { address, client, store } = request;
  const head = accepted(withQueryHeaders(request.head));
  const operation = accepted(parseOperation(head, address));
  assert(operation !== "PostObject", "headers from the query make no request a form");
  progress.operation = operation;
  accepted(checkHeaders(head, operation));
  const isEncrypted = store.isEncrypted();
  accepted(checkEncryption(head.headers, operation, isEncrypted));
  const encryption = encryptionHeadersOf(operation, isEncrypted);
  if (operation === "CopyObject" || operation === "UploadPartCopy") client.keepAlive(encryption);
  const answer = await runOperation(operation, { ...request, ...caller, head });
  return isEncrypted ? { ...answer, headers: { ...answer.headers, ...encryption } } : answer;
}

async function answerPublic(front: Front, request: Received, progress: Progress): Promise<Answer> {
  const { head, address } = request;
  const bucket = await front.unsigned.getBucket(address.bucket);
  const prefixes = bucket?.settings.publicPrefixes ?? [];
  if (bucket === undefined || !prefixes.some((prefix) => address.key.startsWith(prefix))) {
    throw new S3Error(NOT_SIGNED.refused, NOT_SIGNED.message);
  }
  progress.operation = head.method === "GET" ? "GetObject" : "HeadObject";
  const reserve = takeShare(front, PUBLIC_READERS, progress);
  return getObject({ ...request, reserve }, bucket);
}

async function answerForm(front: Front, request: Received, progress: Progress): Promise<Answer> {
  const { head, client, store } = request;
  progress.operation = "PostObject";
  // The headers of a form are not signed and never stored, but may ask for what the store lacks.
  accepted(checkHeaders(head, "PostObject"));
  accepted(checkEncryption(head.headers, "PostObject", store.isEncrypted()));
  const reader = new FormReader(head.headers.get("content-type") ?? "", client.receive());
  try {
    const { fields, fileName } = await readFormHead(front, client, reader);
    const signature = signatureOf(front, parseFormClaim(fields), (claim, key) =>
      verifyFormClaim(fields, claim, key, signingHashes),
    );
    const caller = await admit(front, signature, progress);
    const form = { fields, fileName, file: reader.file(), origin: client.origin() };
    const answer = await postObject({ ...request, ...caller }, form, front.clock.nowMs());
    const encryption = encryptionHeadersOf("PostObject", store.isEncrypted());
    return { ...answer, headers: { ...answer.headers, ...encryption } };
  } finally {
    await reader.close();
  }
}

/**
 * Anyone can begin a form and stall before its signature. So such forms do not count against
 * signed requests, and beyond `requestsMax` of them a new one replaces the oldest.
 */
async function readFormHead(
  { unsignedForms, limits }: Front,
  exchange: Exchange,
  reader: FormReader,
): Promise<FormHead> {
  if (unsignedForms.size >= limits.requestsMax) {
    [...unsignedForms].find((one) => !one.isGone())?.disconnect();
  }
  unsignedForms.add(exchange);
  try {
    return await reader.head();
  } finally {
    unsignedForms.delete(exchange);
  }
}

/** A refused request also gets these headers, so that a page can read the reason. */
async function corsOf(
  buckets: Pick<ObjectStore, "getBucket">,
  { method, headers }: RequestHead,
  address: Address,
): Promise<Readonly<Record<string, string>> | undefined> {
  if (!headers.has("origin") || address.bucket === "") return undefined;
  const bucket = await buckets.getBucket(address.bucket);
  return corsHeadersOf(bucket?.settings.cors ?? [], method, headers);
}

/** Checks a request's signature. It needs no index read, as secrets derive from key ids. */
function signatureOf(
  front: Front,
  claim: Claim | Refusal,
  verify: (claim: Claim, key: Uint8Array) => Refusal | undefined,
): Signature {
  if (isRefusal(claim)) return claim;
  const { accessKeyId, scope, timestamp } = claim;
  const name = `${accessKeyId}/${scope}`;
  const key =
    front.signingKeys.get(name) ?? signingKeyOf(front.secretOf(accessKeyId), scope, signingHashes);
  const refusal = verify(claim, key);
  if (refusal !== undefined) return { ...refusal, accessKeyId };
  front.signingKeys.set(name, key);
  return { claim, signer: { key, timestamp, scope } };
}

/** Throws unless the key has signed, still exists, and is within its share of the requests. */
async function admit(front: Front, signature: Signature, progress: Progress): Promise<Caller> {
  if (isRefusal(signature)) {
    const { accessKeyId: id, refused, message } = signature;
    if (id !== undefined && (await front.unsigned.isUnknownKey(id))) throw unknownKey(id);
    throw new S3Error(refused, message);
  }
  const { accessKeyId } = signature.claim;
  const reserve = takeShare(front, accessKeyId, progress);
  const accessKey = await front.store.getKey(accessKeyId);
  if (accessKey === undefined) throw unknownKey(accessKeyId);
  return { ...signature, accessKey, reserve };
}

/** Counts the request against the key's share, and returns the function that reserves memory. */
function takeShare(
  { admitted, memory, limits }: Front,
  accessKeyId: string,
  { held }: Progress,
): Call["reserve"] {
  const hold = (release: Release | undefined, limit: string): void => {
    if (release === undefined) throw new S3Error("SlowDown", `${limit} Send fewer at a time.`);
    held.push(release);
  };
  const kind = accessKeyId === PUBLIC_READERS ? "without a signature" : "of one key";
  hold(
    admitted.takeNow(accessKeyId, 1),
    `A gateway serves at most ${admitted.share} requests ${kind}.`,
  );
  return async (bytes) => {
    if (bytes <= UNRESERVED_BYTES_MAX) return;
    const release = await memory.take(accessKeyId, bytes, limits.memoryWaitMs);
    hold(release, "The gateway has no memory for another large request.");
  };
}

function unknownKey(accessKeyId: string): S3Error {
  return new S3Error("InvalidAccessKeyId", `The access key ${accessKeyId} does not exist.`);
}

/** The store's own messages name addresses and volumes, so they go only to the log. */
function refusalOf(cause: unknown): Refusal {
  if (cause instanceof S3Error) return refuse(cause.code, cause.message);
  switch (cause instanceof StoreError ? cause.code : undefined) {
    case "UNINITIALIZED":
      return refuse("ServiceUnavailable", "The index awaits its initialization or a restore.");
    case "UNAVAILABLE":
      return refuse("ServiceUnavailable", "The index or the disks do not answer. Try again.");
    case "OUTCOME_UNKNOWN":
      return refuse("ServiceUnavailable", "The write may or may not have taken effect. Try again.");
    case "GONE":
      return refuse("ServiceUnavailable", "The object was replaced during the read. Try again.");
    case "FULL":
      return refuse("InsufficientStorage", "The store is full. Delete objects or add disks.");
    default:
      return refuse("InternalError", "The request failed. The gateway's log has its request id.");
  }
}
