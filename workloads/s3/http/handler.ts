// The way of an S3 request: address, CORS, signature, route, headers, operation. Everything that
// can be refused is refused before the body is read, and every request ends in one report.
import { randomUUID } from "node:crypto";
import type { IncomingMessage, RequestListener, Server } from "node:http";
import type { Server as TlsServer } from "node:https";

import { LRUCache } from "lru-cache";

import type { Clock, Logger } from "#api/base/index.ts";
import { errorReasons } from "#api/base/index.ts";
import type {
  Address,
  Operation,
  Refusal,
  RequestHead,
  S3ErrorCode,
} from "#workloads/core/s3/protocol/index.ts";
import {
  checkHeaders,
  corsHeadersOf,
  parseAddress,
  parseClaim,
  parseOperation,
  parseTarget,
  refuse,
  renderError,
  signingKeyOf,
  statusOf,
  verifyClaim,
  withQueryHeaders,
} from "#workloads/core/s3/protocol/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { signingHashes } from "#workloads/platform/hash/signing.ts";

import type { ObjectStore } from "../store/object-store.ts";
import { StoreError } from "../store/object-store.ts";
import type { Answer, Call } from "./call.ts";
import { accepted, S3Error } from "./call.ts";
import type { StartDigest } from "./digests.ts";
import { loadDigests } from "./digests.ts";
import type { Patience } from "./exchange.ts";
import { Exchange } from "./exchange.ts";
import { runOperation } from "./operations.ts";

/** One finished request, for metrics. */
export interface S3RequestReport {
  /** Unknown: the request was refused before it was routed. */
  readonly operation: Operation | "Preflight" | "Unknown";
  /** Of the outcome, also where a 200 had already been sent. */
  readonly status: number;
  readonly code: S3ErrorCode | undefined;
  readonly seconds: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

/** Bounds of the front. */
export interface S3Limits extends Patience {
  /** Requests in progress; further ones answer SlowDown. */
  readonly requestsMax: number;
}

/** What the front needs. */
export interface S3HandlerOptions {
  readonly store: ObjectStore;
  /** The secret of a key that the store knows. It must not change while the handler lives. */
  readonly secretOf: (accessKeyId: string) => string;
  readonly log: Logger;
  /** In lower case. A request to BUCKET.DOMAIN is virtual-hosted. */
  readonly domains?: readonly string[] | undefined;
  readonly onRequest?: ((report: S3RequestReport) => void) | undefined;
  readonly clock?: Clock;
  readonly limits?: Partial<S3Limits>;
}

const LIMITS: S3Limits = {
  requestsMax: 1024,
  idleMs: 60_000,
  drainMs: 10_000,
  keepAliveMs: 10_000,
};
/** Longer than clients and load balancers keep an idle connection, so that they close it first. */
const CONNECTION_IDLE_MS = 120_000;
const VARY = "Origin, Access-Control-Request-Headers, Access-Control-Request-Method";

interface Front extends S3HandlerOptions {
  readonly clock: Clock;
  readonly limits: S3Limits;
  readonly startDigest: StartDigest;
  /** By access key id and scope; filled only by requests that were signed correctly. */
  readonly signingKeys: LRUCache<string, Uint8Array>;
  /** Requests in progress; `serve` raises and lowers it. */
  requests: number;
}

/** The S3 API. Give it to a server with {@link attachS3Handler}. */
export async function createS3Handler(options: S3HandlerOptions): Promise<RequestListener> {
  const front: Front = {
    ...options,
    clock: options.clock ?? systemClock,
    limits: { ...LIMITS, ...options.limits },
    startDigest: await loadDigests(),
    signingKeys: new LRUCache({ max: 1024 }),
    requests: 0,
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
  server.keepAliveTimeout = CONNECTION_IDLE_MS;
  for (const event of ["request", "checkContinue", "checkExpectation"]) server.on(event, handler);
}

async function serve(front: Front, request: IncomingMessage, exchange: Exchange): Promise<void> {
  const startMs = front.clock.monotonicMs();
  const requestId = randomUUID();
  exchange.addHeaders({ "x-amz-request-id": requestId });
  let operation: S3RequestReport["operation"] = "Unknown";
  let status: number;
  let code: S3ErrorCode | undefined;
  front.requests += 1;
  try {
    const answer = await answerOf(front, request, exchange, (routed) => (operation = routed));
    await exchange.send(answer);
    status = answer.status;
  } catch (cause: unknown) {
    const refusal = refusalOf(cause);
    code = refusal.refused;
    status = statusOf(code);
    if (!(cause instanceof S3Error)) {
      // The query is left out, because a presigned one is a credential.
      const path = request.url?.split("?", 1)[0];
      const fields = { requestId, operation, path, error: errorReasons(cause) };
      front.log[status === 500 ? "error" : "warn"]("S3 request failed", fields);
    }
    await exchange.send({ status, body: renderError(refusal, requestId) });
  } finally {
    front.requests -= 1;
  }
  const { receivedBytes, sentBytes } = exchange;
  const seconds = (front.clock.monotonicMs() - startMs) / 1000;
  front.onRequest?.({ operation, status, code, seconds, receivedBytes, sentBytes });
}

async function answerOf(
  front: Front,
  { method = "", url = "" }: IncomingMessage,
  exchange: Exchange,
  onRouted: (operation: S3RequestReport["operation"]) => void,
): Promise<Answer> {
  const { requestsMax } = front.limits;
  if (front.requests > requestsMax) {
    throw new S3Error("SlowDown", `A gateway serves at most ${requestsMax} requests at a time.`);
  }
  const sent: RequestHead = { ...accepted(parseTarget(url)), method, headers: exchange.headers() };
  const address = accepted(parseAddress(sent, front.domains ?? []));
  const cors = await corsOf(front, sent, address);
  exchange.addHeaders({ vary: VARY, ...cors });
  if (method === "OPTIONS") {
    onRouted("Preflight");
    if (cors !== undefined) return { status: 200 };
    throw new S3Error("AccessDenied", "No CORS rule of the S3Bucket admits this request.");
  }
  const caller = await authenticate(front, sent);
  const head = accepted(withQueryHeaders(sent));
  const operation = accepted(parseOperation(head, address));
  onRouted(operation);
  accepted(checkHeaders(head, operation));
  if (operation === "CopyObject" || operation === "UploadPartCopy") exchange.keepAlive();
  const { store, startDigest } = front;
  return runOperation(operation, {
    ...caller,
    head,
    address,
    client: exchange,
    store,
    startDigest,
  });
}

/** It comes before the signature, so that a page can also read why its request was refused. */
async function corsOf(
  { store }: Front,
  { method, headers }: RequestHead,
  address: Address,
): Promise<Readonly<Record<string, string>> | undefined> {
  if (!headers.has("origin") || address.bucket === "") return undefined;
  const bucket = await store.getBucket(address.bucket);
  return corsHeadersOf(bucket?.settings.cors ?? [], method, headers);
}

async function authenticate(
  front: Front,
  head: RequestHead,
): Promise<Pick<Call, "claim" | "signer" | "accessKey">> {
  const claim = accepted(parseClaim(head, front.clock.nowMs()));
  const { accessKeyId, scope, timestamp } = claim;
  const accessKey = await front.store.getKey(accessKeyId);
  if (accessKey === undefined) {
    throw new S3Error("InvalidAccessKeyId", `The access key ${accessKeyId} does not exist.`);
  }
  const name = `${accessKeyId}/${scope}`;
  const key =
    front.signingKeys.get(name) ?? signingKeyOf(front.secretOf(accessKeyId), scope, signingHashes);
  accepted(verifyClaim(head, claim, key, signingHashes));
  front.signingKeys.set(name, key);
  return { claim, signer: { key, timestamp, scope }, accessKey };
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
