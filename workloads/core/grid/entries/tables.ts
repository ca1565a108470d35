// Which tables an object has. The runner records each one in `$oaas` with its first row. Every
// other entry whose key contains "/" is an ordinary entry.
import { dataOf, jsonOfEntry } from "./json.ts";

const NO_TABLES: ReadonlySet<string> = new Set();

/** The names of the tables in `$oaas`, which is given as an encoded oprc.ValData. */
export function parseTables(systemEntry: Uint8Array | undefined): ReadonlySet<string> {
  if (systemEntry === undefined) return NO_TABLES;
  const data = dataOf(systemEntry);
  const { tables } = (jsonOfEntry(undefined, data) ?? {}) as { readonly tables?: unknown };
  return typeof tables === "object" && tables !== null ? new Set(Object.keys(tables)) : NO_TABLES;
}
