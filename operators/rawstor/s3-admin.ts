// The operator's client of the gateways' admin API: JSON over mutual TLS.
import { isIPv6 } from "node:net";

import { assertNever, errorMessage, PlatformError } from "#api/base/index.ts";
import { HandshakeTimeout, requestText, type TextResponse } from "#api/node/index.ts";
import { isRefusedS3Field } from "#api/workload/older-texts.ts";
import { s3Ports } from "#api/workload/s3/s3.ts";
import type {
  S3BucketReport,
  S3GatewayReport,
  S3KeyList,
  S3KeyReport,
  S3StoreReport,
} from "#api/workload/s3/s3-admin.ts";
import { s3AdminPaths } from "#api/workload/s3/s3-admin.ts";
import type { LeafFiles } from "#controllers/runtime/certificates/secret-data.ts";
import type { AdminCall } from "#controllers/s3/plan/model.ts";
import type { AdminPort } from "#controllers/s3/port.ts";

import { mutualTlsOf } from "./mutual-tls.ts";

/** The timeout of each request, which is longer than a leader election of the index. */
const REQUEST_TIMEOUT_MS = 15_000;
/**
 * The Service leads to a gateway on a lost node until Kubernetes notices the loss. So a connection
 * that is not established in this time is replaced, except for the last of the attempts.
 */
const CONNECT_TIMEOUT_MS = 1_500;
const CONNECT_ATTEMPTS = 8;

/** A gateway did not answer, or refused. */
class S3AdminError extends PlatformError {
  override readonly name = "S3AdminError";
  override readonly code = "S3_ADMIN";
}

/** The settings and dependencies of {@link HttpsAdminPort}. */
export interface AdminParts {
  /** The operator's certificate; undefined until it is issued. */
  readonly ownLeaf: () => LeafFiles | undefined;
  readonly gatewayIdentity: string;
  /** `https://HOST:PORT` of a store's admin API. */
  readonly originOf: (store: string) => string;
}

interface AdminRequest {
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  readonly path: string;
  readonly body?: object;
}

/** The admin port's implementation over HTTPS. Throws S3_ADMIN. */
export class HttpsAdminPort implements AdminPort {
  readonly #parts: AdminParts;

  constructor(parts: AdminParts) {
    this.#parts = parts;
  }

  async gateway(
    address: string,
    signal: AbortSignal,
    port: number = s3Ports.admin,
  ): Promise<S3GatewayReport> {
    const origin = `https://${isIPv6(address) ? `[${address}]` : address}:${port}`;
    const sent = { method: "GET", path: s3AdminPaths.gateway } as const;
    const { status, text } = await this.#attempt(
      origin,
      sent,
      bounded(signal),
      CONNECT_TIMEOUT_MS,
    ).catch((cause: unknown) => {
      throw new S3AdminError(`it does not answer: ${errorMessage(cause)}`, { cause });
    });
    if (status !== 200) throw new S3AdminError(`GET ${sent.path}: HTTP ${status}: ${text.trim()}`);
    return JSON.parse(text) as S3GatewayReport;
  }

  async status(store: string, signal: AbortSignal): Promise<S3StoreReport> {
    const body = await this.#send(store, { method: "GET", path: s3AdminPaths.status }, signal);
    return JSON.parse(body ?? "") as S3StoreReport;
  }

  async keyIds(store: string, signal: AbortSignal): Promise<readonly string[]> {
    const body = await this.#send(store, { method: "GET", path: s3AdminPaths.keys }, signal);
    return (JSON.parse(body ?? "") as S3KeyList).accessKeyIds;
  }

  async bucket(
    store: string,
    name: string,
    signal: AbortSignal,
    damagePage = 1,
  ): Promise<S3BucketReport | undefined> {
    const path = `${bucketPath(name)}?damagePage=${damagePage}`;
    const body = await this.#send(store, { method: "GET", path }, signal);
    return body === undefined ? undefined : (JSON.parse(body) as S3BucketReport);
  }

  async key(store: string, id: string, signal: AbortSignal): Promise<S3KeyReport | undefined> {
    const body = await this.#send(store, { method: "GET", path: keyPath(id) }, signal);
    return body === undefined ? undefined : (JSON.parse(body) as S3KeyReport);
  }

  async call(call: AdminCall, signal: AbortSignal): Promise<void> {
    await this.#send(call.store, requestOf(call), signal);
  }

  /** The body of the answer; undefined if a bucket or key that was asked for does not exist. */
  async #send(store: string, sent: AdminRequest, signal: AbortSignal): Promise<string | undefined> {
    const what = `${sent.method} ${sent.path} at a gateway of S3Store ${store}`;
    const { status, text } = await this.#exchange(store, sent, signal).catch((cause: unknown) => {
      throw new S3AdminError(`${what}: ${errorMessage(cause)}`, { cause });
    });
    if (status >= 200 && status < 300) return text;
    const isItem = [bucketPath(""), keyPath("")].some((start) => sent.path.startsWith(start));
    if (status === 404 && sent.method === "GET" && isItem) return undefined;
    // The operator sends only valid bodies, so a gateway that refuses one lacks a newer field.
    const isOlder = status === 400 && isRefusedS3Field(text);
    const advice = isOlder ? "; this waits until the gateways of the store are upgraded" : "";
    throw new S3AdminError(`${what}: HTTP ${status}: ${text.trim()}${advice}`);
  }

  async #exchange(store: string, sent: AdminRequest, signal: AbortSignal): Promise<TextResponse> {
    const [origin, deadline] = [this.#parts.originOf(store), bounded(signal)];
    for (let attempt = 1; attempt < CONNECT_ATTEMPTS; attempt += 1) {
      try {
        return await this.#attempt(origin, sent, deadline, CONNECT_TIMEOUT_MS);
      } catch (cause: unknown) {
        if (!(cause instanceof HandshakeTimeout)) throw cause;
      }
    }
    return await this.#attempt(origin, sent, deadline, REQUEST_TIMEOUT_MS);
  }

  async #attempt(
    origin: string,
    { method, path, body }: AdminRequest,
    signal: AbortSignal,
    handshakeMs: number,
  ): Promise<TextResponse> {
    const { ownLeaf, gatewayIdentity } = this.#parts;
    const leaf = ownLeaf();
    if (leaf === undefined) throw new Error("the operator has no certificate yet");
    return await requestText(origin + path, {
      ...mutualTlsOf(leaf, gatewayIdentity),
      method,
      headers: body === undefined ? {} : { "content-type": "application/json" },
      body: body && JSON.stringify(body),
      handshakeMs,
      signal,
    });
  }
}

function bounded(signal: AbortSignal): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)]);
}

function bucketPath(name: string): string {
  return `${s3AdminPaths.buckets}/${encodeURIComponent(name)}`;
}

function keyPath(id: string): string {
  return `${s3AdminPaths.keys}/${encodeURIComponent(id)}`;
}

function requestOf(call: AdminCall): AdminRequest {
  switch (call.kind) {
    case "initialize":
      return { method: "POST", path: s3AdminPaths.initialize };
    case "recover":
      return { method: "POST", path: s3AdminPaths.recover, body: call.request };
    case "record-backups":
      return { method: "PUT", path: s3AdminPaths.backups, body: call.record };
    case "put-bucket":
      return { method: "PUT", path: bucketPath(call.name), body: call.settings };
    case "delete-bucket":
      return { method: "DELETE", path: `${bucketPath(call.name)}?owner=${call.owner}` };
    case "put-key":
      return { method: "PUT", path: keyPath(call.id), body: call.settings };
    case "delete-key":
      return { method: "DELETE", path: keyPath(call.id) };
    default:
      return assertNever(call);
  }
}
