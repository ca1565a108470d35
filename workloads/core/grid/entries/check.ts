// Checks a write against the rules of its class. Rules that depend on the object's state travel
// with the write as its terms, because only the shard that applies it knows whether the object
// exists.
import { utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { KeyType } from "#api/oaas/v1alpha1/index.ts";
import { MEMBER_PREFIX } from "#api/workload/oaas/classes/collections.ts";
import { ENTRY_WANTED, isEntryValue } from "#api/workload/oaas/classes/entry-values.ts";
import type { Entry, ObjectWrite, WriteTerms } from "#workloads/core/grid/store/index.ts";
import { scanFields } from "#workloads/core/net/protobuf/index.ts";

import { valData, type ClassState } from "./class-state.ts";
import { jsonOfEntry } from "./json.ts";
import { notAName, parseName } from "./references.ts";

type Mutation = Extract<ObjectWrite, { kind: "mutate" }>;

/** The write with the terms that its class adds, or the reason why the class does not allow it. */
export type CheckedWrite =
  | { readonly kind: "ok"; readonly write: ObjectWrite }
  | { readonly kind: "invalid"; readonly message: string };

/** Checks a write against the state that its class declares. */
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
  const whole = terms === undefined ? write : { ...write, terms: { ...write.terms, ...terms } };
  const hasNames = state.references.size > 0 || state.members !== undefined;
  return hasNames ? checkNames(state, whole) : { kind: "ok", write: whole };
}

/** Checks references and members. The returned write has each reference in its stored form. */
function checkNames(state: ClassState, write: Mutation): CheckedWrite {
  const sets: Entry[] = [];
  for (const entry of write.sets) {
    const checked = memberProblem(state, entry.key) ?? checkReference(state, entry);
    if (typeof checked === "string") {
      return { kind: "invalid", message: `class ${state.cls}, entry "${entry.key}": ${checked}` };
    }
    sets.push(checked);
  }
  return { kind: "ok", write: { ...write, sets } };
}

/** A key is never rewritten, because its writer would not find the entry again. */
function memberProblem({ members, related }: ClassState, key: string): string | undefined {
  if (members === undefined || !key.startsWith(MEMBER_PREFIX)) return undefined;
  const given = key.slice(MEMBER_PREFIX.length);
  const name = parseName(related, members.cls, given);
  if (name === undefined) return `the member ${notAName(members.cls)}`;
  return name === given ? undefined : `name the member "${name}", which stays valid if it moves`;
}

/** The entry to store, or why it is refused. */
function checkReference({ references, related }: ClassState, entry: Entry): Entry | string {
  const wanted = references.get(entry.key);
  if (wanted === undefined) return entry;
  const came = misfit("Json", entry.value);
  if (came !== undefined) return `${came} ${notAName(wanted)} as JSON, with the quotes`;
  const { data } = partsOf(entry.value);
  const given = jsonOfEntry("Json", data);
  if (given === null) return entry;
  const name = parseName(related, wanted, given);
  if (name === undefined)
    return `${JSON.stringify(given).slice(0, NAME_SHOWN)} ${notAName(wanted)}`;
  return name === given ? entry : { ...entry, value: valData(utf8Encode(JSON.stringify(name))) };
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
const NAME_SHOWN = 200;

/** The fields of an encoded oprc.ValData. */
export function partsOf(value: Uint8Array): {
  readonly data: Uint8Array;
  readonly valueType: number;
} {
  let data: Uint8Array = new Uint8Array(0);
  let valueType = 0;
  scanFields(value, (number, varint, bytes) => {
    if (number === 1) data = bytes;
    else if (number === 2) valueType = varint;
  });
  return { data, valueType };
}

/** Describes a value that does not have the type; undefined if it does. */
function misfit(type: KeyType, value: Uint8Array): string | undefined {
  const { data, valueType } = partsOf(value);
  if (valueType === CRDT_MAP) return "a CRDT map";
  if (isEntryValue(type, data)) return undefined;
  const text = utf8Decode(data);
  if (text === undefined) return `a binary value of ${data.byteLength} bytes`;
  if (text === "") return "an empty value";
  return text.length > SHOWN ? `${JSON.stringify(text.slice(0, SHOWN))}...` : JSON.stringify(text);
}
