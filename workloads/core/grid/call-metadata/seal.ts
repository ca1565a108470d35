// A seal makes a refusal final. The caller repeats the refused call with its key and this header,
// and the target stores the refusal as the key's result, so that no retry of the call can commit.
import { unescapeId } from "#api/workload/oaas/classes/object-ids.ts";

/**
 * The header that carries a seal: the reason, a space, and the percent-encoded message. Gateways
 * accept it only from classes.
 */
export const SEAL_HEADER = "x-oprc-seal";

/**
 * Gateways put this prefix before the function name of a seal. A member that ignores the seal
 * header then answers NO_FUNCTION. Without the prefix it would run the function, even one that the
 * gateway has refused.
 */
export const SEALED_PREFIX = "seal of ";

const REASONS = ["CALL_CYCLE", "NO_FUNCTION", "FUNCTION_DISABLED", "CALL_CANCELLED"] as const;
const MESSAGE_LENGTH_MAX = 500;

/** A refusal that is to be stored as the result of a call. */
export interface Seal {
  readonly reason: (typeof REASONS)[number];
  readonly message: string;
}

/** The value of {@link SEAL_HEADER}, with the first 500 characters of the message. */
export function renderSeal({ reason, message }: Seal): string {
  const text = message.slice(0, MESSAGE_LENGTH_MAX).replace(/\p{Surrogate}/gu, "\ufffd");
  return `${reason} ${encodeURIComponent(text)}`;
}

/** The seal that a call asks for; undefined for an ordinary call or a malformed header. */
export function sealOf(headers: Readonly<Record<string, string>>): Seal | undefined {
  const value = headers[SEAL_HEADER];
  if (value === undefined) return undefined;
  const [name, text = ""] = value.split(" ");
  const reason = REASONS.find((known) => known === name);
  const message = unescapeId(text)?.slice(0, MESSAGE_LENGTH_MAX);
  return reason === undefined || message === undefined ? undefined : { reason, message };
}
