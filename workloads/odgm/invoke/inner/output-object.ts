// The object that the answer of a function with an `outputClass` becomes: its id and its entries.
import { hash, randomBytes } from "node:crypto";

import { fromBinary } from "@bufbuild/protobuf";

import { isRecord, utf8Encode } from "#api/base/index.ts";
import { InvocationRequestSchema, InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import { SYSTEM_ENTRY, TYPE_NOTE } from "#api/workload/oaas/classes/code.ts";
import { parseName } from "#workloads/core/grid/entries/index.ts";
import { INVOCATION_HEADER } from "#workloads/core/net/rest/index.ts";

import { invocationFingerprint } from "../durable/results.ts";
import type { Job } from "../function-call.ts";
import { resultOf } from "./answer.ts";
import { entryTypes, relatedClasses } from "./entry-types.ts";
import { textsWithLongNumbers } from "./long-numbers.ts";

const ID_BYTES = 16;

/** The entries of an object, as oprc.ObjData has them. */
export type OutputEntries = Record<string, { data: Uint8Array; typeNote: string }>;

/** `unchanged` means that the answer is null, or is already the name of an object of the class. */
export type Output =
  | { readonly kind: "object"; readonly entries: OutputEntries }
  | { readonly kind: "unchanged" }
  | { readonly kind: "invalid"; readonly message: string };

/**
 * Every attempt of a recorded call gets the same id. It depends on the request, too, because an
 * idempotency key can be used for another request once its result has expired. With Explicit
 * partitioning, each partition has its own keys and objects.
 */
export function outputIdOf({ call }: Job, isExplicit: boolean): string {
  const id = call.headers[INVOCATION_HEADER];
  if (id === undefined) return randomBytes(ID_BYTES).toString("hex");
  const fingerprint = invocationFingerprint(call.method, call.request);
  const partition = isExplicit ? fromBinary(InvocationRequestSchema, call.request).partitionId : 0;
  return hash("sha256", `${fingerprint} ${partition} ${id}`).slice(0, 2 * ID_BYTES);
}

/** Reads a successful oprc.InvocationResponse. The output class checks the entries itself. */
export function parseOutput({ spec, fn }: Job, response: Uint8Array): Output {
  const { payload = new Uint8Array(0), headers } = fromBinary(InvocationResponseSchema, response);
  const value = resultOf(payload);
  if (value === null || parseName(relatedClasses(spec), fn.outputClass, value) !== undefined) {
    return { kind: "unchanged" };
  }
  if (!isRecord(value)) return { kind: "invalid", message: "it must be a JSON object, or null" };
  if (SYSTEM_ENTRY in value) {
    return { kind: "invalid", message: `the entry "${SYSTEM_ENTRY}" is reserved` };
  }
  const textKeys = textKeysOf(spec, fn.outputClass);
  const notes = resultOf(utf8Encode(headers[TYPE_NOTE] ?? ""));
  const exact = textsWithLongNumbers(payload);
  const entries: [string, OutputEntries[string]][] = [];
  for (const [key, item] of Object.entries(value)) {
    const text = textKeys.includes(key) ? item : (exact.get(key) ?? JSON.stringify(item));
    if (typeof text !== "string") {
      return { kind: "invalid", message: `entry "${key}" is a String and needs a JSON string` };
    }
    const typeNote = isRecord(notes) && Object.hasOwn(notes, key) ? JSON.stringify(notes[key]) : "";
    entries.push([key, { data: utf8Encode(text), typeNote }]);
  }
  return { kind: "object", entries: Object.fromEntries(entries) };
}

/** A class need not list itself among its related classes. */
function textKeysOf(spec: Job["spec"], cls: string): readonly string[] {
  const related = relatedClasses(spec).get(cls);
  if (related !== undefined || cls !== spec.collection) return related?.textKeys ?? [];
  return [...entryTypes(spec)].flatMap(([key, type]) => (type === "String" ? [key] : []));
}
