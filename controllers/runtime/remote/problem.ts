import { errorMessage } from "#api/base/index.ts";
import { REASONS, type RemoteProblem } from "#api/meta/index.ts";

import { ApiError } from "../client/errors.ts";

/** A failed request to another cluster, as the reason and message of a condition. */
export function remoteProblemOf(cause: unknown): RemoteProblem {
  if (cause instanceof ApiError && cause.unknownFields.length > 0) {
    const fields = cause.unknownFields.join(", ");
    const message = `its API server does not know ${fields}; upgrade the CRDs and operator there`;
    return { reason: REASONS.OperatorTooOld, message };
  }
  return { reason: reasonOf(cause), message: errorMessage(cause) };
}

function reasonOf(cause: unknown): string {
  if (!(cause instanceof ApiError)) return REASONS.Unreachable;
  if (cause.status === 401 || cause.status === 403) return REASONS.Forbidden;
  if (cause.status === 404) return REASONS.NotFound;
  if (cause.status === 409) return REASONS.ApplyFailed;
  return cause.isRefusal ? REASONS.ChildRefused : REASONS.Unreachable;
}
