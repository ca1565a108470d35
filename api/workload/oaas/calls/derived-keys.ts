// The keys that callers of call format 3 derive for their nested calls.
//
// A derived key hashes canonical JSON, so a retry whose argument has another order is the same
// call. But an ordinary method leaves no record that says which formula its earlier runs have used,
// and its target may still have format 2. So it keeps sending its raw key, that of format 2, as the
// idempotency key, and names the derived key beside it. The target chooses between the two.
//
// The derived key travels in FORMER_KEY_HEADER, which released gateways pass on and released
// members find no record for.
import { FORMER_KEY_HEADER } from "./call-format.ts";

/** The key under call format 1, if a derived key takes its place. Only classes set it. */
export const FIRST_KEY_HEADER = "x-oprc-first-key";

const DERIVED_KEY = /^~([cs])([\w-]*)$/;

/** A key that covers the target, the method and the canonical argument of its call. */
export interface DerivedKey {
  /** Empty if the idempotency key is itself the derived key. */
  readonly key: string;
  /** The key stems from a seed, so no other call ever has it, and it can seed its own call. */
  readonly isSeeded: boolean;
}

/** The keys that a nested call has besides its idempotency key. */
export interface KeyAliases {
  /** The key under call format 1. */
  readonly first?: string | undefined;
  readonly derived?: DerivedKey | undefined;
}

/** The request headers that carry the aliases. */
export function renderKeyAliases({ first, derived }: KeyAliases): Record<string, string> {
  const headers: Record<string, string> = {};
  if (derived) headers[FORMER_KEY_HEADER] = `~${derived.isSeeded ? "s" : "c"}${derived.key}`;
  if (first) headers[derived ? FIRST_KEY_HEADER : FORMER_KEY_HEADER] = first;
  return headers;
}

/** Reads the aliases of a request. A key of format 1 has dots, so it never looks derived. */
export function parseKeyAliases(headers: Readonly<Record<string, string>>): KeyAliases {
  const former = headers[FORMER_KEY_HEADER];
  const [, kind, key] = (former === undefined ? null : DERIVED_KEY.exec(former)) ?? [];
  if (key === undefined) return { first: former };
  return { first: headers[FIRST_KEY_HEADER], derived: { key, isSeeded: kind === "s" } };
}
