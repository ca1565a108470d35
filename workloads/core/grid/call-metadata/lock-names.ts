// The names of the object locks under which a call is made. A function that holds the lock of its
// object passes the lock's name to every call that it makes, so that a call that returns to the
// object is recognised. The names are secrets of the member that holds the lock, and an invented
// name has no effect.
import { TraceMember } from "./trace-member.ts";

/**
 * The number of names that fit a tracestate value (W3C Trace Context 3.3.1.3.2: 256 characters).
 */
export const LOCK_NAMES_MAX = 15;

const LOCKS = new TraceMember("oaas-turns", "[\\w.-]*");

/** Names of the locks that the call is made under, the newest first. */
export function lockNames(headers: Readonly<Record<string, string>>): readonly string[] {
  return LOCKS.read(headers)?.split(".") ?? [];
}

/**
 * Adds a lock's name to the headers of the calls that are made under it. The name has at most 16
 * characters, letters, digits, "-" and "_"; beyond {@link LOCK_NAMES_MAX} the oldest are left out.
 */
export function withLockName(
  headers: Readonly<Record<string, string>>,
  name: string,
): Readonly<Record<string, string>> {
  const names = [name, ...lockNames(headers)].slice(0, LOCK_NAMES_MAX);
  return LOCKS.write(headers, names.join("."));
}

/** The headers without any names of locks. */
export function withoutLockNames(
  headers: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  return LOCKS.remove(headers);
}
