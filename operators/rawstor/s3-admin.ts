// The operator's client of the gateways' admin API: JSON over mutual TLS.
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { text } from "node:stream/consumers";

import { assertNever, errorMessage, PlatformError } from "#api/base/index.ts";
import type {
  S3BucketReport,
  S3KeyList,
  S3KeyReport,
  S3StoreReport,
} from "#api/workload/s3/s3-admin.ts";
import { s3AdminPaths } from "#api/workload/s3/s3-admin.ts";
import { uriNames } from "#controllers/certificates/peer-names.ts";
import type { LeafFiles } from "#controllers/certificates/secret-data.ts";
import type { AdminCall } from "#controllers/s3/plan/model.ts";
import type { AdminPort } from "#controllers/s3/port.ts";

/** The timeout of each request, which is longer than a leader election of the index. */
const REQUEST_TIMEOUT_MS = 15_000;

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
  ): Promise<S3BucketReport | undefined> {
    const body = await this.#send(store, { method: "GET", path: bucketPath(name) }, signal);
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
    const { status, body } = await this.#exchange(store, sent, signal).catch((cause: unknown) => {
      throw new S3AdminError(`${what}: ${errorMessage(cause)}`, { cause });
    });
    if (status >= 200 && status < 300) return body;
    const isItem = [bucketPath(""), keyPath("")].some((start) => sent.path.startsWith(start));
    if (status === 404 && sent.method === "GET" && isItem) return undefined;
    throw new S3AdminError(`${what}: HTTP ${status}: ${body.trim()}`);
  }

  async #exchange(
    store: string,
    { method, path, body }: AdminRequest,
    signal: AbortSignal,
  ): Promise<{ readonly status: number; readonly body: string }> {
    const { ownLeaf, gatewayIdentity, originOf } = this.#parts;
    const leaf = ownLeaf();
    if (leaf === undefined) throw new Error("the operator has no certificate yet");
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(originOf(store) + path, {
        method,
        // Use a new connection, so that the Service chooses a gateway that is ready now.
        agent: false,
        headers: body === undefined ? {} : { "content-type": "application/json" },
        ca: leaf.caPem,
        cert: leaf.certificatePem,
        key: leaf.privateKeyPem,
        checkServerIdentity: (_host, { subjectaltname = "" }) =>
          uriNames(subjectaltname).includes(gatewayIdentity)
            ? undefined
            : new Error(`the server is not ${gatewayIdentity} but ${subjectaltname}`),
        signal: AbortSignal.any([signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)]),
      });
      sent.on("response", resolve).on("error", reject);
      sent.end(body === undefined ? undefined : JSON.stringify(body));
    });
    return { status: response.statusCode ?? 0, body: await text(response) };
  }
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
