// Replicas identify each other by the incarnation of their store, but users of fixed members know
// them by ODGM_NODE_ID.
import type { LogFields, Logger } from "#api/base/index.ts";

/**
 * The number of digits of an incarnation that are enough to distinguish a store from the one that
 * it has replaced.
 */
const STORE_DIGITS = 8;

/**
 * A logger that writes each incarnation in a field, or in a list in a field, as
 * `node 2 (store 6f1c09aa)`. `nodeOf` returns undefined for any other text.
 */
export function withNodeNames(log: Logger, nodeOf: (text: string) => string | undefined): Logger {
  const nameOf = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(nameOf);
    if (typeof value !== "string") return value;
    const node = nodeOf(value);
    return node === undefined ? value : `node ${node} (store ${value.slice(0, STORE_DIGITS)})`;
  };
  const named = (fields: LogFields = {}): LogFields =>
    Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, nameOf(value)]));
  return {
    debug: (message, fields) => log.debug(message, named(fields)),
    info: (message, fields) => log.info(message, named(fields)),
    warn: (message, fields) => log.warn(message, named(fields)),
    error: (message, fields) => log.error(message, named(fields)),
    child: (fields) => withNodeNames(log.child(named(fields)), nodeOf),
  };
}
