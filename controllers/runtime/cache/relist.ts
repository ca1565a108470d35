// Why a cache has to be listed anew.
import { ApiError, parseStatus } from "../client/errors.ts";

/** Why a full list was made. */
export type RelistReason = "initial" | "expired" | "rejected" | "stuck" | "rewound" | "periodic";

/** Thrown by the reader of a watch: its resume point is of no use any more. */
export class RelistNeeded extends Error {
  override readonly name = "RelistNeeded";
  readonly reason: RelistReason;

  constructor(reason: RelistReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** What a failed watch says about its resume point; undefined if it may go on from there. */
export function relistReasonOf(cause: unknown): RelistReason | undefined {
  if (cause instanceof RelistNeeded) return cause.reason;
  if (!(cause instanceof ApiError)) return undefined;
  if (cause.status === 410) return "expired";
  // A version that the server has not reached: its data went back, or another server lags behind.
  const tooLarge = cause.causes.some((one) => one.reason === "ResourceVersionTooLarge");
  return tooLarge || isRejected(cause) ? "rejected" : undefined;
}

/** The failure that an ERROR event of a watch on `plural` tells. */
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

/** True if the server does not take the request as it is. */
export function isRejected(cause: unknown): boolean {
  return cause instanceof ApiError && (cause.status === 400 || cause.status === 422);
}
