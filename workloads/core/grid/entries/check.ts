// Whether a write keeps to what its class says. What depends on the object as it is goes with the
// write as its terms: only where the write takes effect is known whether the object exists.
import { utf8Decode } from "#api/base/index.ts";
import type { KeyType } from "#api/oaas/v1alpha1/index.ts";
import { ENTRY_WANTED, isEntryValue } from "#api/workload/entry-values.ts";
import type { ObjectWrite, WriteTerms } from "#workloads/core/grid/store/index.ts";
import { scanFields } from "#workloads/core/net/protobuf/index.ts";

import type { ClassState } from "./class-state.ts";

type Mutation = Extract<ObjectWrite, { kind: "mutate" }>;

/** The write with its terms, or why the class does not allow it. */
export type CheckedWrite =
  | { readonly kind: "ok"; readonly write: ObjectWrite }
  | { readonly kind: "invalid"; readonly message: string };

/** Checks a write. */
export function checkWrite(state: ClassState, write: ObjectWrite): CheckedWrite {
  if (write.kind === "delete") return { kind: "ok", write };
  for (const { key, value } of write.sets) {
    const type = state.types.get(key);
    const came = type === undefined ? undefined : misfit(type, value);
    if (type === undefined || came === undefined) continue;
    const text = `${came} is not a valid ${type}, which is ${ENTRY_WANTED[type]}`;
    return { kind: "invalid", message: `class ${state.cls}, entry "${key}": ${text}` };
  }
  const deleted = write.deletes.find((key) => state.required.has(key));
  if (deleted !== undefined) {
    const text = "it is required and cannot be deleted without its object";
    return { kind: "invalid", message: `class ${state.cls}, entry "${deleted}": ${text}` };
  }
  const terms = termsOf(state, write);
  if (terms === undefined) return { kind: "ok", write };
  return { kind: "ok", write: { ...write, terms: { ...write.terms, ...terms } } };
}

function termsOf(state: ClassState, { sets, deletes }: Mutation): WriteTerms | undefined {
  const { ttlMs } = state;
  const given = new Set(sets.map(({ key }) => key));
  const missing = [...state.required].find((key) => !given.has(key));
  const entryTtls = [...state.entryTtls]
    .filter(([key]) => given.has(key) && !deletes.includes(key))
    .map(([key, entryMs]) => ({ key, ttlMs: entryMs }));
  if (missing === undefined && ttlMs === undefined && entryTtls.length === 0) return undefined;
  return {
    ...(missing === undefined ? {} : { missing }),
    ...(ttlMs === undefined ? {} : { ttlMs }),
    ...(entryTtls.length === 0 ? {} : { entryTtls }),
  };
}

const CRDT_MAP = 1;
const SHOWN = 40;

/** What came, in words, if it is not of the type. */
function misfit(type: KeyType, value: Uint8Array): string | undefined {
  let data: Uint8Array = new Uint8Array(0);
  let valueType = 0;
  scanFields(value, (number, varint, bytes) => {
    if (number === 1) data = bytes;
    else if (number === 2) valueType = varint;
  });
  if (valueType === CRDT_MAP) return "a CRDT map";
  if (isEntryValue(type, data)) return undefined;
  const text = utf8Decode(data);
  if (text === undefined) return `a binary value of ${data.byteLength} bytes`;
  if (text === "") return "an empty value";
  return text.length > SHOWN ? `${JSON.stringify(text.slice(0, SHOWN))}...` : JSON.stringify(text);
}
