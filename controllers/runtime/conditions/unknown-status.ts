// Builds a fallback status for an object whose CRD is older than its controller. It omits the
// fields that the API server does not know, and reports that the CRD must be updated.

import { REASONS, type Condition, type KindId } from "#api/meta/index.ts";

import { ApiError, schemaRemedy } from "../client/errors.ts";
import { computeConditions } from "./conditions.ts";
import type { StatusDocument } from "./status-writer.ts";

/** A status that the API server refused, and the error. */
export interface RefusedStatus {
  readonly status: StatusDocument;
  readonly cause: unknown;
  readonly group: string;
  readonly previous: readonly Condition[];
  readonly now: Date;
}

/** The status without its unknown fields, and Stalled; undefined if it was refused otherwise. */
export function withoutUnknown(refused: RefusedStatus): StatusDocument | undefined {
  const { status, cause, group, previous, now } = refused;
  if (!(cause instanceof ApiError)) return undefined;
  const names = cause.unknownFields.flatMap((path) => /^status\.([^.[]+)/.exec(path)?.[1] ?? []);
  if (names.length === 0 || cause.unknownFields.some(isEssential)) return undefined;
  const known = Object.entries(status).filter(([name]) => !names.includes(name));
  const paths = cause.unknownFields.join(", ");
  const message = `the API server does not know ${paths}: ${schemaRemedy(group)}`;
  const conditions = computeConditions({
    drafts: status.conditions,
    outcome: { kind: "refused", refusal: { reason: REASONS.Unsupported, message } },
    previous,
    generation: status.observedGeneration,
    now,
  });
  return { ...(Object.fromEntries(known) as unknown as StatusDocument), conditions };
}

/** Adds the remedy to the error if the kind's status has no room for what every status holds. */
export function explainForeignStatus(cause: unknown, { kind }: KindId): unknown {
  if (!(cause instanceof ApiError) || !cause.unknownFields.some(isEssential)) return cause;
  const message =
    `${kind} has no field ${cause.unknownFields.join(", ")}: add it to the CRD or, if the kind ` +
    "is not yours, leave computeStatus out of the controller";
  return new Error(message, { cause });
}

function isEssential(path: string): boolean {
  return /^status($|\.(conditions|observedGeneration)\b)/.test(path);
}
