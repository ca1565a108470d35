// The reasons why a cache must be relisted.
import { ApiError, parseStatus } from "../client/errors.ts";

/** The reason for a full list. */
export type RelistReason = "initial" | "expired" | "rejected" | "stuck" | "rewound" | "periodic";

/** Thrown by the reader of a watch when its resume point is no longer usable. */
export class RelistNeeded extends Error {
  override readonly name = "RelistNeeded";
  readonly reason: RelistReason;

  constructor(reason: RelistReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** The reason to relist after a failed watch, or undefined if the watch can resume. */
export function relistReasonOf(cause: unknown): RelistReason | undefined {
  if (cause instanceof RelistNeeded) return cause.reason;
  if (!(cause instanceof ApiError)) return undefined;
  if (cause.status === 410) return "expired";
  // The server has not reached this version: its data was restored from a backup, or it lags behind
  // another server.
  const tooLarge = cause.causes.some((one) => one.reason === "ResourceVersionTooLarge");
  return tooLarge || isRejected(cause) ? "rejected" : undefined;
}

/** Converts the ERROR event of a watch on `plural` to an error. */
export function streamErrorOf(status: unknown, plural: string): Error {
  const code = (status as { readonly code?: unknown } | null)?.code;
  const parsed = parseStatus(status);
  if (code === 410 || parsed.reason === "Expired" || parsed.reason === "Gone") {
    return new RelistNeeded("expired", parsed.message);
  }
  return new ApiError({
    status: typeof code === "number" ? code : 500,
    body: status,
    what: `WATCH ${plural}`,
  });
}

/** True if the server rejected the request as invalid (400 or 422). */
export function isRejected(cause: unknown): boolean {
  return cause instanceof ApiError && (cause.status === 400 || cause.status === 422);
}
