// Upstream's JSON form of its messages, which is plain serde on the structs and not proto3 JSON.
// Names are in snake_case, bytes are standard base64 with padding, enums are integers, and u64
// values are JSON numbers. An absent optional field is written as null, and may be null or missing
// in input. Unknown names are ignored, as serde does. A u64 that a JSON number cannot carry exactly
// is refused instead of rounded; it may be written as a string.
import { create } from "@bufbuild/protobuf";

import { assertNever } from "#api/base/index.ts";
import {
  BatchSetValuesRequestSchema,
  DataTriggerSchema,
  FuncTriggerSchema,
  ObjectEventSchema,
  ObjMetaSchema,
  TriggerTargetSchema,
  ValDataSchema,
  type BatchSetValuesRequest,
  type DataTrigger,
  type FuncTrigger,
  type ObjectEvent,
  type ObjMeta,
  type TriggerTarget,
  type ValData,
  type ValType,
} from "#api/gen/oprc-data_pb.ts";

/**
 * The platform's standard base64 codec. It is passed in because the pure layers have no fast one.
 */
export interface Base64 {
  /** Encodes bytes as base64 with padding. */
  encode(bytes: Uint8Array): string;
  /** Decodes the text. Returns undefined unless it is standard base64 with padding. */
  decode(text: string): Uint8Array<ArrayBuffer> | undefined;
}

/** Result of a decoder; `path` names the field that is wrong. */
export type JsonDecoded<T> =
  | { readonly kind: "ok"; readonly value: T }
  | { readonly kind: "invalid"; readonly message: string };

/** A value that can be written as JSON. A bigint is written as a number with all its digits. */
export type JsonOut =
  | null
  | boolean
  | number
  | bigint
  | string
  | readonly JsonOut[]
  | { readonly [name: string]: JsonOut };

/** Serialises without losing digits of a bigint. */
export function renderJson(value: JsonOut): string {
  if (value === null) return "null";
  switch (typeof value) {
    case "boolean":
    case "number":
    case "string":
      return JSON.stringify(value);
    case "bigint":
      return value.toString();
    case "object":
      break;
    default:
      return assertNever(value);
  }
  if (isList(value)) return `[${value.map(renderJson).join(",")}]`;
  const fields = Object.entries(value).map(([k, v]) => `${JSON.stringify(k)}:${renderJson(v)}`);
  return `{${fields.join(",")}}`;
}

function isList(value: JsonOut): value is readonly JsonOut[] {
  return Array.isArray(value);
}

/** Converts one value to `{"data","type"}`. */
export function valDataToJson(value: ValData, base64: Base64): JsonOut {
  return { data: base64.encode(value.data), type: value.type };
}

function targetToJson(target: TriggerTarget): JsonOut {
  return {
    cls_id: target.clsId,
    partition_id: target.partitionId,
    fn_id: target.fnId,
    req_options: target.reqOptions,
    object_id: target.objectId ?? null,
  };
}

function mapJson<T>(map: Readonly<Record<string, T>>, each: (value: T) => JsonOut): JsonOut {
  return Object.fromEntries(Object.entries(map).map(([key, value]) => [key, each(value)]));
}

/** Converts the `event` field of an object to JSON. */
export function eventToJson(event: ObjectEvent): JsonOut {
  return {
    func_trigger: mapJson(event.funcTrigger, (trigger) => ({
      on_complete: trigger.onComplete.map(targetToJson),
      on_error: trigger.onError.map(targetToJson),
    })),
    data_trigger: mapJson(event.dataTrigger, (trigger) => ({
      on_create: trigger.onCreate.map(targetToJson),
      on_update: trigger.onUpdate.map(targetToJson),
      on_delete: trigger.onDelete.map(targetToJson),
    })),
  };
}

/** Thrown by readers; {@link decoded} turns it into an outcome. */
class Reject extends Error {}

function reject(path: string, want: string): never {
  throw new Reject(`${path}: ${want}`);
}

type Fields = Readonly<Record<string, unknown>>;

/** Returns the fields of a JSON object. */
export function fieldsOf(value: unknown, path: string): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    return reject(path, "must be an object");
  }
  // The check above makes the cast safe.
  return value as Fields;
}

/** Reads only own properties, so that names such as `__proto__` are treated as data. */
export function field(fields: Fields, name: string): unknown {
  return Object.hasOwn(fields, name) ? fields[name] : undefined;
}

function textField(fields: Fields, name: string, path: string): string {
  const value = field(fields, name);
  return typeof value === "string" ? value : reject(`${path}.${name}`, "must be a string");
}

function integerField(fields: Fields, name: string, bounds: Bounds): number {
  const value = field(fields, name);
  const { path, min, max } = bounds;
  if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) {
    return value;
  }
  return reject(`${path}.${name}`, `must be an integer from ${min} to ${max}`);
}

interface Bounds {
  readonly path: string;
  readonly min: number;
  readonly max: number;
}

const U32_MAX = 4_294_967_295;
const U64_MAX = (1n << 64n) - 1n;

function mapField<T>(
  value: unknown,
  path: string,
  each: (item: unknown, path: string) => T,
): Record<string, T> {
  const fields = fieldsOf(value, path);
  return Object.fromEntries(
    Object.entries(fields).map(([key, item]) => [key, each(item, `${path}.${key}`)]),
  );
}

function listField<T>(value: unknown, path: string, each: (item: unknown, path: string) => T): T[] {
  if (value === undefined || value === null) return [];
  if (!Array.isArray(value)) return reject(path, "must be a list");
  return value.map((item: unknown, index) => each(item, `${path}[${index}]`));
}

/**
 * Reads a ValData. On the wire an enum may be any int32, so the data service validates the type.
 */
export function readValue(
  value: unknown,
  path: string,
  base64: Base64,
): Pick<ValData, "data" | "type"> {
  const fields = fieldsOf(value, path);
  const data = base64.decode(textField(fields, "data", path));
  if (data === undefined) return reject(`${path}.data`, "must be base64 with padding");
  const type = integerField(fields, "type", { path, min: -2_147_483_648, max: 2_147_483_647 });
  return { data, type: type as ValType };
}

function readValData(value: unknown, path: string, base64: Base64): ValData {
  return create(ValDataSchema, readValue(value, path, base64));
}

/** The id of an object. Upstream's older clients have numbers, which JSON may have rounded. */
function readObjectId(fields: Fields, path: string): string | undefined {
  const id = field(fields, "object_id");
  if (id === undefined || id === null) return undefined;
  if (typeof id === "string") return id;
  if (typeof id === "number" && Number.isSafeInteger(id) && id >= 0) return String(id);
  return reject(`${path}.object_id`, "must be a string");
}

function readTarget(value: unknown, path: string): TriggerTarget {
  const fields = fieldsOf(value, path);
  const objectId = readObjectId(fields, path);
  return create(TriggerTargetSchema, {
    clsId: textField(fields, "cls_id", path),
    partitionId: integerField(fields, "partition_id", { path, min: 0, max: U32_MAX }),
    fnId: textField(fields, "fn_id", path),
    reqOptions: mapField(field(fields, "req_options") ?? {}, `${path}.req_options`, (item, at) =>
      typeof item === "string" ? item : reject(at, "must be a string"),
    ),
    ...(objectId === undefined ? {} : { objectId }),
  });
}

/** Reads `event` of an object. */
export function readEvent(value: unknown, path: string): ObjectEvent {
  const fields = fieldsOf(value, path);
  const targets = (of: Fields, name: string, at: string): TriggerTarget[] =>
    listField(field(of, name), `${at}.${name}`, readTarget);
  const func = (item: unknown, at: string): FuncTrigger => {
    const of = fieldsOf(item, at);
    return create(FuncTriggerSchema, {
      onComplete: targets(of, "on_complete", at),
      onError: targets(of, "on_error", at),
    });
  };
  const data = (item: unknown, at: string): DataTrigger => {
    const of = fieldsOf(item, at);
    return create(DataTriggerSchema, {
      onCreate: targets(of, "on_create", at),
      onUpdate: targets(of, "on_update", at),
      onDelete: targets(of, "on_delete", at),
    });
  };
  return create(ObjectEventSchema, {
    funcTrigger: mapField(field(fields, "func_trigger") ?? {}, `${path}.func_trigger`, func),
    dataTrigger: mapField(field(fields, "data_trigger") ?? {}, `${path}.data_trigger`, data),
  });
}

/** Parses a JSON text and converts it with `read`, which may reject fields. */
export function decoded<T>(text: string, read: (value: unknown) => T): JsonDecoded<T> {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause: unknown) {
    const message = cause instanceof Error ? cause.message : "not JSON";
    return { kind: "invalid", message };
  }
  try {
    return { kind: "ok", value: read(value) };
  } catch (cause: unknown) {
    if (cause instanceof Reject) return { kind: "invalid", message: cause.message };
    throw cause;
  }
}

/** Reads `metadata` of an object. */
export function readMeta(value: unknown): ObjMeta {
  const path = "metadata";
  const fields = fieldsOf(value, path);
  const objectId = readObjectId(fields, path);
  return create(ObjMetaSchema, {
    clsId: textField(fields, "cls_id", path),
    partitionId: integerField(fields, "partition_id", { path, min: 0, max: U32_MAX }),
    ...(objectId === undefined ? {} : { objectId }),
  });
}

/** Decodes one value from its JSON text. */
export function decodeValData(text: string, base64: Base64): JsonDecoded<ValData> {
  return decoded(text, (value) => readValData(value, "value", base64));
}

/** A batch: `{"values":{},"delete_keys":[],"expected_object_version":7}`, each part optional. */
export function decodeBatch(text: string, base64: Base64): JsonDecoded<BatchSetValuesRequest> {
  return decoded(text, (value) => {
    const fields = fieldsOf(value, "batch");
    const version = readU64(field(fields, "expected_object_version"), "expected_object_version");
    return create(BatchSetValuesRequestSchema, {
      values: mapField(field(fields, "values") ?? {}, "values", (item, path) =>
        readValData(item, path, base64),
      ),
      deleteKeys: listField(field(fields, "delete_keys"), "delete_keys", (item, path) =>
        typeof item === "string" ? item : reject(path, "must be a string"),
      ),
      ...(version === undefined ? {} : { expectedObjectVersion: version }),
    });
  });
}

function readU64(value: unknown, path: string): bigint | undefined {
  if (value === undefined || value === null) return undefined;
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return BigInt(value);
  if (typeof value === "string" && /^\d{1,20}$/.test(value)) {
    const exact = BigInt(value);
    if (exact <= U64_MAX) return exact;
  }
  return reject(path, "must be a u64; above 9007199254740991 it must be written as a string");
}
