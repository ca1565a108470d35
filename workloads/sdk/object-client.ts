// The client with which a function reads and writes objects, at the data service of its class
// (ODGM_SERVICE). It has typed failures and compare-and-set. Functions get no state with a call.
import { create, toBinary, type MessageInitShape } from "@bufbuild/protobuf";

import {
  BatchSetValuesRequestSchema,
  DataService,
  ListObjectsRequestSchema,
  ListValuesRequestSchema,
  SetKeyRequestSchema,
  SetObjectRequestSchema,
  SingleKeyRequestSchema,
  SingleObjectRequestSchema,
  type BatchSetValuesRequest,
  type LaterCallSchema,
  type ObjectResponse,
  type ValData,
  type ValueEnvelope,
} from "#api/gen/oprc-data_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { GrpcCode } from "#workloads/core/net/rest/index.ts";
import type { ClientCallOptions, GrpcClient } from "#workloads/platform/grpc/index.ts";
import { createGrpcClient, GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { ObjectError, type ObjectErrorCode } from "./errors.ts";
import { handedOn } from "./call-context.ts";
import { foundIn, listingOf, type FoundPage, type PageRequest } from "./object-queries.ts";

/** The address of an object. */
export interface ObjectRef {
  /** The class, as "package.Class". */
  readonly class: string;
  /** The partition of the invocation, or 0 for a class with Hashed partitioning. */
  readonly partition: number;
  /** The id, of at most 160 bytes. `objectIds` of the class says which characters are allowed. */
  readonly object: string;
}

/** An object as it was read. */
export interface ObjectState {
  /** The version that the entries belong to, for `expectedVersion` of a write. */
  readonly version: bigint;
  /** The bytes of the entries, by key. */
  readonly entries: ReadonlyMap<string, Uint8Array>;
  /** The type notes, by key. A class uses them to restore values such as Date and Map from JSON. */
  readonly notes?: ReadonlyMap<string, string>;
}

/** An entry as it was read. */
export interface EntryState {
  /** The version of the object; 0 if it has never existed. */
  readonly version: bigint;
  /** The bytes of the entry; undefined if there is no such entry. */
  readonly value: Uint8Array | undefined;
  /** The type note of the entry, if it has one. */
  readonly note?: string;
}

/** Which entries to list. All conditions apply together. */
export interface EntryRange {
  /** Only keys that begin with this. */
  readonly prefix?: string | undefined;
  /** Only keys from this one on. */
  readonly start?: string | undefined;
  /** Only keys below this one. */
  readonly end?: string | undefined;
  /** From the highest key down. */
  readonly reverse?: boolean | undefined;
  /** The most entries of the page: 100 by default, at most 1,024. */
  readonly limit?: number | undefined;
  /** The `cursor` of the previous page. */
  readonly cursor?: Uint8Array | undefined;
}

/** One page of entries. */
export interface EntryPage {
  /** The entries, in the order of the listing. */
  readonly entries: readonly {
    readonly key: string;
    readonly value: Uint8Array;
    readonly note?: string;
  }[];
  /** Continues the listing; undefined on the last page. */
  readonly cursor: Uint8Array | undefined;
}

/** One atomic change: all sets, then all deletes. */
export interface Batch {
  /** The entries to write, by key. A string is stored as UTF-8. */
  readonly set?: Readonly<Record<string, Uint8Array | string>>;
  /** Type notes of entries in `set`; an entry that is set without one has none afterwards. */
  readonly notes?: ReadonlyMap<string, string>;
  /** The keys in `set` that hold initial values, which yield to any other on Mst. @internal */
  readonly initial?: readonly string[];
  /** The keys of the entries to delete. */
  readonly delete?: readonly string[];
  /**
   * The change fails with `VERSION_MISMATCH` unless the object is at this version. 0 means that the
   * object must not exist.
   */
  readonly expectedVersion?: bigint;
  /** Calls that are queued if, and only if, the change is stored. */
  readonly later?: readonly LaterCall[];
}

/** A call that a {@link Batch} queues. When it is due, it is made at least once. */
export interface LaterCall {
  /** Identifies the call within its object. It replaces a waiting call of the same name. */
  readonly name: string;
  /** The delay in milliseconds; 0 means at once. */
  readonly afterMs: number;
  /** The call to make; undefined cancels the waiting call of this name. */
  readonly call: TargetCall | undefined;
}

/** The target and the argument of a {@link LaterCall}. */
export interface TargetCall {
  /** The object to call. */
  readonly ref: ObjectRef;
  /** The name of the function. */
  readonly fn: string;
  /** The argument, as JSON in UTF-8. */
  readonly payload: Uint8Array;
  /** The idempotency key of all deliveries of this call. */
  readonly key: string;
  /** Further options of the call. */
  readonly options?: Readonly<Record<string, string>>;
}

/** One object of a listing. */
export interface ObjectListing {
  /** The id of the object. */
  readonly object: string;
  /** The version of the object. */
  readonly version: bigint;
  /** The number of its entries. */
  readonly entryCount: bigint;
}

/** How to reach the data service. */
export interface ObjectClientOptions {
  /** The host and port of the data service, as in `ODGM_SERVICE`. */
  readonly address: string;
  /** The timeout of requests that set none. Default 10,000. */
  readonly timeoutMs?: number;
  /** How long after its creation the client waits for a first connection. @internal */
  readonly firstConnectionMs?: number;
  /** Leaves a pod that is silent for this long, if another answers. Only for our own servers. */
  readonly silentMs?: number;
  /** Headers of every request, with names in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
}

/** Settings of one request of an {@link ObjectClient}. */
export interface CallOptions {
  /** The timeout of the request. Default: that of the client. */
  readonly timeoutMs?: number;
  /** Aborts the request. */
  readonly signal?: AbortSignal;
  /** Further headers of this request, with names in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
}

const TIMEOUT_MS = 10_000;
const PAGE = 1000;

function bytesOf(value: Uint8Array | string): Uint8Array {
  return typeof value === "string" ? Buffer.from(value, "utf8") : value;
}

/** Throws the failure of a call of the data service as {@link ObjectError}. */
export function throwAsObjectError(cause: unknown): never {
  if (!(cause instanceof GrpcFailure)) throw cause;
  const message = `${cause.message}${credentialAdvice(cause)}`;
  throw new ObjectError(codeOf(cause), message, { retry: cause.retry, cause });
}

/** Explains the refusal of code that runs before any call, or long after its own. */
function credentialAdvice(failure: GrpcFailure): string {
  if ((failure.status as number) !== GrpcCode.unauthenticated) return "";
  return CALLER_HEADER in handedOn()
    ? " (the credential of a call expires about an hour after the call began)"
    : " (a function has a credential only while it handles a call)";
}

function codeOf(failure: GrpcFailure): ObjectErrorCode {
  if (failure.code === "VERSION_MISMATCH") return "VERSION_MISMATCH";
  if (failure.code === "WRONG_PARTITION") return "WRONG_PARTITION";
  if (failure.code === "ERASED") return "ERASED";
  switch (failure.status as number) {
    case GrpcCode.aborted:
      return "VERSION_MISMATCH";
    case GrpcCode.notFound:
      return "NOT_FOUND";
    case GrpcCode.invalidArgument:
      return "INVALID_ARGUMENT";
    case GrpcCode.deadlineExceeded:
      return "DEADLINE_EXCEEDED";
    case GrpcCode.unavailable:
      return "UNAVAILABLE";
    case GrpcCode.resourceExhausted:
      return "RESOURCE_EXHAUSTED";
    default:
      return "FAILED";
  }
}

/**
 * Reads and writes the objects of a class at its data service. All methods reject with an
 * {@link ObjectError} if their request fails.
 *
 * Inside a handler, each request carries the trace and the credential of the running call. A class
 * with rules requires that credential, so code at startup cannot reach its objects, and work that a
 * handler has started can for about an hour.
 *
 * @example
 * ```ts
 * import { type ObjectClient, ObjectError, type ObjectRef } from "oaas/functions";
 *
 * export async function increment(objects: ObjectClient, ref: ObjectRef): Promise<number> {
 *   for (;;) {
 *     const state = await objects.get(ref);
 *     const count = Number(Buffer.from(state?.entries.get("count") ?? []).toString()) + 1;
 *     const expectedVersion = state?.version ?? 0n;
 *     try {
 *       await objects.set(ref, { count: String(count) }, { expectedVersion });
 *       return count;
 *     } catch (error) {
 *       if (!(error instanceof ObjectError && error.code === "VERSION_MISMATCH")) throw error;
 *     }
 *   }
 * }
 * ```
 */
export class ObjectClient {
  readonly #client: GrpcClient<typeof DataService>;
  readonly #timeoutMs: number;
  readonly #headers: Readonly<Record<string, string>>;

  /** Creates a client. Handlers usually take the shared one from `ProgramContext` instead. */
  constructor(options: ObjectClientOptions) {
    const { address, firstConnectionMs, silentMs } = options;
    this.#client = createGrpcClient(DataService, { address, silentMs }, firstConnectionMs);
    this.#timeoutMs = options.timeoutMs ?? TIMEOUT_MS;
    this.#headers = options.headers ?? {};
  }

  /**
   * Returns the object; undefined if it does not exist. `withoutRows` leaves out the entries whose
   * key contains "/", unless the data pod is too old for that.
   */
  async get(
    ref: ObjectRef,
    options?: CallOptions & { readonly withoutRows?: boolean },
  ): Promise<ObjectState | undefined> {
    const withoutRows = options?.withoutRows ?? false;
    const request = create(SingleObjectRequestSchema, { ...scope(ref), withoutRows });
    try {
      return stateOf(await this.#client.get(request, this.#call(options)));
    } catch (cause: unknown) {
      if (cause instanceof GrpcFailure && (cause.status as number) === GrpcCode.notFound) {
        if (cause.code !== "NO_CLASS" && cause.code !== "NO_PARTITION") return undefined;
      }
      return throwAsObjectError(cause);
    }
  }

  /**
   * Writes these entries atomically and leaves the others unchanged. With `expectedVersion`, it
   * fails with `VERSION_MISMATCH` if the object is at another version.
   */
  async set(
    ref: ObjectRef,
    entries: Readonly<Record<string, Uint8Array | string>>,
    options?: CallOptions & { readonly expectedVersion?: bigint },
  ): Promise<void> {
    const values = mapValues(entries);
    const request = create(SetObjectRequestSchema, {
      ...scope(ref),
      object: { entries: values },
      ...(options?.expectedVersion === undefined
        ? {}
        : { expectedObjectVersion: options.expectedVersion }),
    });
    await this.#client.set(request, this.#call(options)).catch(throwAsObjectError);
  }

  /** Returns one entry with the version of its object. A missing entry is no error. */
  async getValue(ref: ObjectRef, key: string, options?: CallOptions): Promise<EntryState> {
    const request = create(SingleKeyRequestSchema, { ...scope(ref), key });
    const response = await this.#client
      .getValue(request, this.#call(options))
      .catch(throwAsObjectError);
    const { objectVersion = 0n, value } = response;
    return { version: objectVersion, value: value?.data, ...noteOf(value) };
  }

  /** Writes one entry, and creates the object if necessary. */
  async setValue(
    ref: ObjectRef,
    key: string,
    value: Uint8Array | string,
    options?: CallOptions,
  ): Promise<void> {
    const request = create(SetKeyRequestSchema, {
      ...scope(ref),
      key,
      value: { data: bytesOf(value) },
    });
    await this.#client.setValue(request, this.#call(options)).catch(throwAsObjectError);
  }

  /** Writes and deletes entries atomically, by compare-and-set if the batch names a version. */
  async batchSet(ref: ObjectRef, batch: Batch, options?: CallOptions): Promise<void> {
    const request = batchRequestOf(ref, batch);
    await this.#client.batchSetValues(request, this.#call(options)).catch(throwAsObjectError);
  }

  /** Deletes the object; a missing object is no error. `expectedVersion` works as in `set`. */
  async delete(
    ref: ObjectRef,
    options?: CallOptions & { readonly expectedVersion?: bigint },
  ): Promise<void> {
    const request = create(SingleObjectRequestSchema, {
      ...scope(ref),
      ...(options?.expectedVersion === undefined
        ? {}
        : { expectedObjectVersion: options.expectedVersion }),
    });
    await this.#client.delete(request, this.#call(options)).catch(throwAsObjectError);
  }

  /** Yields all objects of a partition whose id begins with `prefix`, in byte order. */
  async *list(
    of: { readonly class: string; readonly partition: number; readonly prefix?: string },
    options?: CallOptions,
  ): AsyncGenerator<ObjectListing> {
    let cursor: Uint8Array | undefined;
    do {
      const request = create(ListObjectsRequestSchema, {
        clsId: of.class,
        partitionId: of.partition,
        limit: PAGE,
        ...(of.prefix === undefined ? {} : { objectIdPrefix: of.prefix }),
        ...(cursor === undefined ? {} : { cursor }),
      });
      cursor = undefined;
      try {
        for await (const found of this.#client.listObjects(request, this.#call(options))) {
          cursor = found.nextCursor;
          yield { object: found.objectId, version: found.version, entryCount: found.entryCount };
        }
      } catch (cause: unknown) {
        throwAsObjectError(cause);
      }
    } while (cursor !== undefined);
  }

  /** @internal */
  async find(request: PageRequest, options?: CallOptions): Promise<FoundPage> {
    const envelopes = this.#client.listObjects(listingOf(request), this.#call(options));
    return foundIn(await Array.fromAsync(envelopes).catch(throwAsObjectError));
  }

  /** Yields all entries of an object whose key begins with `prefix`, in byte order. */
  async *listValues(
    ref: ObjectRef,
    prefix = "",
    options?: CallOptions,
  ): AsyncGenerator<readonly [key: string, value: Uint8Array]> {
    let cursor: Uint8Array | undefined;
    do {
      const page: EntryPage = await this.listEntries(ref, { prefix, limit: PAGE, cursor }, options);
      for (const { key, value } of page.entries) yield [key, value];
      ({ cursor } = page);
    } while (cursor !== undefined);
  }

  /**
   * Returns one page of an object's entries, in byte order of their keys. Fails with `UNAVAILABLE`
   * if the data pod is too old for bounds or `reverse`.
   */
  async listEntries(ref: ObjectRef, range: EntryRange, options?: CallOptions): Promise<EntryPage> {
    const { prefix = "", start, end, reverse = false, limit = 0 } = range;
    const request = create(ListValuesRequestSchema, {
      ...scope(ref),
      limit,
      reverse,
      ...(prefix === "" ? {} : { keyPrefix: prefix }),
      ...(start === undefined ? {} : { startKey: start }),
      ...(end === undefined ? {} : { endKey: end }),
      ...(range.cursor === undefined ? {} : { cursor: range.cursor }),
    });
    const items: ValueEnvelope[] = [];
    try {
      for await (const item of this.#client.listValues(request, this.#call(options)))
        items.push(item);
    } catch (cause: unknown) {
      throwAsObjectError(cause);
    }
    const isRanged = reverse || start !== undefined || end !== undefined;
    if (isRanged && items.some(({ ranged }) => !ranged)) {
      const message = "the data pod runs an older release, which cannot list a range of entries";
      throw new ObjectError("UNAVAILABLE", message, { retry: { kind: "backoff" } });
    }
    const entries = items.map(({ key, value }) => ({
      key,
      value: value?.data ?? new Uint8Array(0),
      ...noteOf(value),
    }));
    return { entries, cursor: items.at(-1)?.nextCursor };
  }

  /** Closes the connection. */
  close(): void {
    this.#client.close();
  }

  #call(options: CallOptions | undefined): ClientCallOptions {
    return {
      headers: { ...handedOn(), ...this.#headers, ...options?.headers },
      timeoutMs: options?.timeoutMs ?? this.#timeoutMs,
      ...(options?.signal === undefined ? {} : { signal: options.signal }),
    };
  }
}

/** The object in the answer to a Get. */
export function stateOf(response: ObjectResponse): ObjectState {
  const entries = Object.entries(response.obj?.entries ?? {});
  const noted = entries.filter(([, value]) => value.typeNote !== "");
  const notes = new Map(noted.map(([key, value]) => [key, value.typeNote]));
  return {
    version: response.objectVersion ?? 0n,
    entries: new Map(entries.map(([key, value]) => [key, value.data])),
    ...(notes.size === 0 ? {} : { notes }),
  };
}

/** The request that writes a batch. */
export function batchRequestOf(ref: ObjectRef, batch: Batch): BatchSetValuesRequest {
  return create(BatchSetValuesRequestSchema, {
    ...scope(ref),
    values: mapValues(batch.set ?? {}, batch.notes),
    deleteKeys: [...(batch.delete ?? [])],
    initialKeys: [...(batch.initial ?? [])],
    later: (batch.later ?? []).map(queued),
    ...(batch.expectedVersion === undefined
      ? {}
      : { expectedObjectVersion: batch.expectedVersion }),
  });
}

function scope(ref: ObjectRef): { clsId: string; partitionId: number; objectId: string } {
  return { clsId: ref.class, partitionId: ref.partition, objectId: ref.object };
}

function noteOf(value: ValData | undefined): { readonly note?: string } {
  return value === undefined || value.typeNote === "" ? {} : { note: value.typeNote };
}

function mapValues(
  entries: Readonly<Record<string, Uint8Array | string>>,
  notes?: Batch["notes"],
): Record<string, { data: Uint8Array; typeNote: string }> {
  return Object.fromEntries(
    Object.entries(entries).map(([key, value]) => [
      key,
      { data: bytesOf(value), typeNote: notes?.get(key) ?? "" },
    ]),
  );
}

/** Converts a later call into the message that a write carries. */
export function queued(later: LaterCall): MessageInitShape<typeof LaterCallSchema> {
  const { name, afterMs, call } = later;
  const at = { name, afterMs: BigInt(Math.ceil(afterMs)) };
  if (call === undefined) return at;
  const { ref, fn: fnId, payload, key } = call;
  const options = { ...call.options, "content-type": "application/json", "oaas-key": key };
  const request = create(ObjectInvocationRequestSchema, { ...scope(ref), fnId, payload, options });
  return { ...at, request: toBinary(ObjectInvocationRequestSchema, request) };
}
