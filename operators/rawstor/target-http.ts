// The operator's requests to the program of a target.
//
// The status of a program says where it accepts commands: on its admin port over mutual TLS, or,
// for an older pod or image, on its health port. A command that fails over TLS is never sent in
// plain text.
import { errorMessage, PlatformError } from "#api/base/index.ts";
import { requestText, type HttpOptions, type TextResponse } from "#api/node/index.ts";
import { ostHealthPaths, ostTls, type OstStatus } from "#api/workload/rawstor/ost.ts";
import type { LeafFiles } from "#controllers/runtime/certificates/secret-data.ts";
import type { CloseDisk, OpenDisk, OstSeen } from "#controllers/ost-target/plan/plan.ts";

import { mutualTlsOf } from "./mutual-tls.ts";

/** The timeout of each request. */
export const REQUEST_TIMEOUT_MS = 3_000;
/** Expires first, so that the timeout of a request means that the node accepted its connection. */
const CONNECT_TIMEOUT_MS = REQUEST_TIMEOUT_MS - 200;

/** A target's program did not carry out an order. */
export class OstOrderError extends PlatformError {
  override readonly name = "OstOrderError";
  override readonly code = "OST_ORDER";
}

/** The settings for mutual TLS between the operator and the targets. */
export interface TargetTls {
  /** The operator's certificate; undefined until it is issued. */
  readonly ownLeaf: () => LeafFiles | undefined;
  readonly targetIdentity: string;
}

/** Asks a program for its status; never rejects. */
export async function askTarget(url: string): Promise<OstSeen> {
  try {
    const { status, text } = await send(url, { agent: false, handshakeMs: CONNECT_TIMEOUT_MS });
    if (status !== 200) return { kind: "unreachable", message: `${url}: HTTP ${status}` };
    return { kind: "known", status: JSON.parse(text) as OstStatus };
  } catch (cause) {
    const message = `${url}: ${errorMessage(cause)}`;
    const isHanging = cause instanceof DOMException && cause.name === "TimeoutError";
    return isHanging
      ? { kind: "unreachable", message, isHanging }
      : { kind: "unreachable", message };
  }
}

/** Orders the program behind a status URL to close or open its disk. Throws OST_ORDER. */
export async function tellTarget(
  statusUrl: string,
  { kind, holder }: CloseDisk | OpenDisk,
  tls: TargetTls,
): Promise<void> {
  const seen = await askTarget(statusUrl);
  if (seen.kind !== "known") {
    throw new OstOrderError(seen.kind === "unreachable" ? seen.message : `${statusUrl} is absent`);
  }
  const { adminPort } = seen.status;
  const url = new URL(`${ostHealthPaths.closed}?for=${encodeURIComponent(holder)}`, statusUrl);
  if (adminPort !== undefined) {
    url.protocol = "https:";
    url.port = String(adminPort);
  }
  const method = kind === "close-disk" ? "PUT" : "DELETE";
  const sent = adminPort === undefined ? send(url, { method }) : sendOverTls(url, method, tls);
  const { status, text } = await sent.catch((cause: unknown) => {
    throw new OstOrderError(`${method} ${url.href}: ${errorMessage(cause)}`, { cause });
  });
  // If the disk was closed for another holder in the meantime, its status reports that.
  if (status === 204 || (kind === "open-disk" && status === 409)) return;
  const why = status === 405 ? "its image is too old for this request" : text.trim();
  throw new OstOrderError(`${method} ${url.href}: HTTP ${status}: ${why}`);
}

function send(url: string | URL, options: HttpOptions = {}): Promise<TextResponse> {
  return requestText(url, { ...options, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) });
}

async function sendOverTls(url: URL, method: string, tls: TargetTls): Promise<TextResponse> {
  const leaf = tls.ownLeaf();
  if (leaf === undefined) throw new Error(`Secret ${ostTls.clientSecret} has no certificate yet`);
  return await send(url, { ...mutualTlsOf(leaf, tls.targetIdentity), method });
}
