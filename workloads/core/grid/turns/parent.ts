// The turn that waits for a nested call. It travels in `tracestate` as `oaas-parent`, so that the
// leader of the called object can ask who waits for that turn. Unlike the name of a lock, it
// permits no reentry, and so may pass between packages.
import { unescapeId } from "#api/workload/oaas/classes/object-ids.ts";

import { lockNames, TraceMember } from "../call-metadata/index.ts";

type Headers = Readonly<Record<string, string>>;

/** A running turn, and the partition whose leader knows it. */
export interface Parent {
  /** The namespace of the parent's class; empty without certificates. */
  readonly namespace: string;
  readonly cls: string;
  readonly partition: number;
  /**
   * The random id of the turn, of letters, digits, "-" and "_". Each run of a call gets a new id.
   */
  readonly turn: string;
  /** The chain name of the topmost ancestor call. These names sort as text, the oldest first. */
  readonly age: string;
  /** The turn or one of its ancestors belongs to a durable call. */
  readonly isDurable: boolean;
}

const PARENT = new TraceMember("oaas-parent", "[^,\\s]*");
const FIELDS = /^([\w-]{1,32}):([\w-]+):([\w-]{0,32}):([01]):(\d{1,9}):([a-z\d-]{0,63}):(.+)$/;
/**
 * The number of characters of the lock's name that a parent repeats. The other 72 bits stay secret.
 */
const LOCK_PREFIX_LENGTH = 4;

/**
 * Adds the parent to the headers for the calls that this turn makes. The headers must already
 * contain the name of the turn's lock as their newest.
 */
export function withParent(
  headers: Headers,
  parent: Parent,
  lockName = lockNames(headers)[0] ?? "",
): Headers {
  const { turn, age, isDurable, partition, namespace, cls } = parent;
  const lock = lockName.slice(0, LOCK_PREFIX_LENGTH);
  const place = `${partition}:${namespace}:${encodeURIComponent(cls)}`;
  return PARENT.write(headers, `${turn}:${lock}:${age}:${isDurable ? 1 : 0}:${place}`);
}

/**
 * The turn that has made a call; undefined if it is unknown. An older member passes on its caller's
 * parent beside a new lock name, so a parent counts only if it matches the newest name.
 */
export function parentOf(headers: Headers): Parent | undefined {
  const text = PARENT.read(headers);
  const fields = text === undefined ? null : FIELDS.exec(text);
  if (fields === null) return undefined;
  const [, turn = "", lock = "", age = "", durable, partition, namespace = "", name = ""] = fields;
  const cls = unescapeId(name);
  if (cls === undefined || lockNames(headers)[0]?.startsWith(lock) === false) return undefined;
  return { namespace, cls, partition: Number(partition), turn, age, isDurable: durable === "1" };
}

/** The headers without any parent, even if they name several. */
export function withoutParent(headers: Headers): Headers {
  let left = headers;
  while (PARENT.read(left) !== undefined) left = PARENT.remove(left);
  return left;
}

/** Whether a call that holds an object's lock is waiting for this call. */
export function isNested(headers: Headers): boolean {
  return lockNames(headers).length > 0 || parentOf(headers) !== undefined;
}

/**
 * Whether a turn has made the call and no access rule stands between them. Gateways drop the parent
 * of a client, and the lock names of a call that enters a protected package.
 */
export function isFromTrustedTurn(headers: Headers): boolean {
  return parentOf(headers) !== undefined && lockNames(headers).length > 0;
}
