// Access to the objects of the cluster. Objects of the running class are reached at its data
// service, and all others through the gateway. A call of another method carries an idempotency key,
// so that it can be sent again.
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

import { create } from "@bufbuild/protobuf";

import { backoffMs, type Logger } from "#api/base/index.ts";
import { Erasure } from "#api/gen/oaas-erasure_pb.ts";
import type { EmitRequest, EmitResponse, RecordStepRequest } from "#api/gen/oaas-steps_pb.ts";
import {
  EmitRequestSchema,
  ListStepsRequestSchema,
  RecordStepRequestSchema,
  Steps,
} from "#api/gen/oaas-steps_pb.ts";
import {
  ObjectInvocationRequestSchema,
  OprcFunction,
  ResponseStatus,
} from "#api/gen/oprc-invoke_pb.ts";
import type { InvocationResponse } from "#api/gen/oprc-invoke_pb.ts";
import { CANCEL_POLL_MS, type OpenStep } from "#api/workload/oaas/calls/attempts.ts";
import {
  renderKeyAliases,
  renderKeyOptions,
  type KeyAliases,
} from "#api/workload/oaas/calls/derived-keys.ts";
import { READONLY_HEADER, RETRIED_BY_HEADER } from "#api/workload/oaas/calls/durable.ts";
import { ORIGIN_HEADER } from "#api/workload/oaas/calls/owners.ts";
import { NOTICES_HEADER } from "#api/workload/oaas/calls/suspects.ts";
import { GrpcCode, isNotDone } from "#api/workload/reasons.ts";
import type { Seal } from "#workloads/core/grid/call-metadata/index.ts";
import {
  CONSISTENCY_HEADER,
  IDEMPOTENCY_HEADER,
  packageOf,
  PREFER_HEADER,
  renderSeal,
  SEAL_HEADER,
} from "#workloads/core/grid/call-metadata/index.ts";
import type { ChunkBatch } from "#workloads/core/grid/streams/index.ts";
import type { ClientCallOptions, GrpcClient } from "#workloads/platform/grpc/index.ts";
import { createGrpcClient, GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { ObjectError } from "../../errors.ts";
import { attemptSecret, handedOn, requestHold, timeLeftMs } from "../../call-context.ts";
import { ObjectClient, queued, throwAsObjectError } from "../../object-client.ts";
import type {
  Batch,
  CallOptions,
  EntryPage,
  EntryRange,
  EntryState,
  LaterCall,
  ObjectState,
} from "../../object-client.ts";
import type { FoundPage, PageRequest } from "../../object-queries.ts";
import { OaaSError } from "../errors.ts";
import { RequestBatches } from "./request-batches.ts";
import { errorOfAnswer, messageOf } from "./error-codec.ts";
import { isHeldBack, noteDelay } from "./nested/crashes.ts";
import { isOfErasure, outcomeOf, sealFor } from "./nested/outcomes.ts";
import { itemBytes } from "./emitter.ts";
import { GridFiles } from "./grid-files.ts";
import type { ObjectRef } from "../api/object-ref.ts";
import { decodePayload, encodeArgument } from "../state/payloads.ts";
import { TargetProbe } from "./target-probe.ts";
import type { Upload, UploadWish } from "../api/upload.ts";
import { isPlainObject } from "../state/values.ts";
import { Warnings } from "./warnings.ts";
import { reportStored } from "./workflow/stored-calls.ts";
import type { AnswerKind, NewsPoll, PolledNews, StoredRecord } from "../api/world.ts";
import type { HostWorld, LogLevel, Queueing, ReadOptions, Sealed } from "../api/world.ts";

/** A data pod answers a PING at once, so one that is silent for this long has stopped. */
const DATA_POD_SILENT_MS = 1_000;

const CALL_TIMEOUT_MS = 30_000;
const EMIT_TIMEOUT_MS = 2_000;
/** Each batch of chunks wakes a data pod and a gateway, which costs more than its chunks do. */
const EMIT_INTERVAL_MS = 15;
const RETRY_BACKOFF = { baseMs: 50, maxMs: 500 };
/**
 * Requests time out this long before the call's deadline, so that their error still reaches the
 * caller.
 */
const DEADLINE_MARGIN_MS = 100;
/** The entry that is read to find out whether a class accepts an id; it need not exist. */
const PROBED_ENTRY = "$probe";
const NO_SUCH_VERSION = BigInt(Number.MAX_SAFE_INTEGER);
const STRONG_READ = { [CONSISTENCY_HEADER]: "Strong" };

interface NestedCallOptions {
  readonly key: string | undefined;
  readonly aliases: KeyAliases | undefined;
  readonly signal: AbortSignal | undefined;
  readonly onAnswer?: ((kind: AnswerKind) => void) | undefined;
  readonly headers?: Readonly<Record<string, string>>;
}

/** The addresses of the data service and the gateway, and the identity of the running class. */
export interface GridWorldOptions {
  /** host:port of the data service of the running class. */
  readonly dataService: string;
  /** Wire id of the running class. */
  readonly class: string;
  /** Namespace of the running class, which is part of the keys of steps. Default "default". */
  readonly namespace?: string;
  /** host:port of the gateway, for other classes. */
  readonly gateway: string;
  /** Headers of calls through the gateway. */
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * Milliseconds for which a nested call is retried. Default: the time that the calling method has
   * left, but at least 30,000.
   */
  readonly callMs?: number;
  readonly log: Logger;
}

/** The world of a class that runs in the cluster. */
export class GridWorld implements HostWorld {
  readonly namespace: string;
  readonly #options: GridWorldOptions;
  readonly #dataClient: ObjectClient;
  readonly #gatewayClient: ObjectClient;
  readonly #functions: GrpcClient<typeof OprcFunction>;
  readonly #steps: GrpcClient<typeof Steps>;
  readonly #erasure: GrpcClient<typeof Erasure>;
  readonly #emits = new RequestBatches<EmitRequest>(EMIT_INTERVAL_MS);
  readonly #records = new RequestBatches<RecordStepRequest>();
  readonly #files: GridFiles;
  readonly #probe: TargetProbe;
  readonly #warnings = new Warnings();

  constructor(options: GridWorldOptions) {
    const { dataService, gateway, headers = {} } = options;
    this.namespace = options.namespace ?? "default";
    this.#options = options;
    const dataPods = { address: dataService, silentMs: DATA_POD_SILENT_MS };
    this.#dataClient = new ObjectClient(dataPods);
    this.#gatewayClient = new ObjectClient({ address: gateway, headers });
    this.#functions = createGrpcClient(OprcFunction, { address: gateway });
    this.#steps = createGrpcClient(Steps, dataPods);
    this.#erasure = createGrpcClient(Erasure, dataPods);
    this.#files = new GridFiles(dataPods);
    this.#probe = new TargetProbe(this.#functions, (ref, call) =>
      this.#clientOf(ref).getValue(addressOf(ref), PROBED_ENTRY, call),
    );
  }

  read(ref: ObjectRef, options: ReadOptions = {}): Promise<ObjectState | undefined> {
    const { newest = false, withoutRows = false } = options;
    const headers = newest ? STRONG_READ : {};
    return withRetries(() =>
      this.#clientOf(ref).get(addressOf(ref), { ...deadline(), headers, withoutRows }),
    );
  }

  readEntry(ref: ObjectRef, key: string, options?: ReadOptions): Promise<EntryState> {
    const headers = options?.newest === true ? STRONG_READ : {};
    return withRetries(() =>
      this.#clientOf(ref).getValue(addressOf(ref), key, { ...deadline(), headers }),
    );
  }

  listEntries(ref: ObjectRef, range: EntryRange): Promise<EntryPage> {
    return withRetries(() =>
      this.#clientOf(ref).listEntries(addressOf(ref), range, {
        ...deadline(),
        headers: STRONG_READ,
      }),
    );
  }

  async find(request: PageRequest): Promise<FoundPage> {
    const client = this.#clientOf({ cls: request.class });
    return await withRetries(() => client.find(request, deadline())).catch((cause: unknown) => {
      const failure = cause instanceof ObjectError ? cause.cause : undefined;
      const isCursor = failure instanceof GrpcFailure && failure.code === "INVALID_CURSOR";
      throw isCursor ? new OaaSError(failure.message) : cause;
    });
  }

  async listSteps(ref: ObjectRef, callId: string): Promise<ReadonlyMap<string, Uint8Array>> {
    const request = create(ListStepsRequestSchema, callAddressOf(ref, callId));
    const { steps } = await withRetries(() =>
      this.#steps.listSteps(request, dataServiceOptions()).catch(throwAsObjectError),
    );
    return new Map(steps.map(({ name, result }) => [name, result]));
  }

  async recordStep(
    ref: ObjectRef,
    callId: string,
    name: string,
    result: Uint8Array,
    signal?: AbortSignal,
    send?: LaterCall,
    earlier?: StoredRecord,
  ): Promise<{ readonly isCancelled: boolean }> {
    const fields = { step: { name, result }, earlier, ...(send && { send: queued(send) }) };
    const request = create(RecordStepRequestSchema, { ...callAddressOf(ref, callId), ...fields });
    // A send needs the principal in the headers of its own request.
    if (request.secret !== "" && send === undefined) {
      signal?.throwIfAborted();
      // The steps of other workflows wait behind a batch, so it must not last a whole attempt.
      const options = { headers: handedOn(), timeoutMs: CALL_TIMEOUT_MS };
      const post = { request, bytes: name.length + result.length + (earlier?.result.length ?? 0) };
      const record = (one: RecordStepRequest) => this.#steps.recordStep(one, options);
      if (await this.#records.post({ ...post, send: record })) return { isCancelled: false };
    }
    const { cancelled } = await withRetries(() => {
      signal?.throwIfAborted();
      return this.#steps.recordStep(request, dataServiceOptions()).catch(throwAsObjectError);
    });
    return { isCancelled: cancelled };
  }

  /** The member ignores a repeated batch. Chunks are provisional, so they get little time. */
  async emit(
    ref: ObjectRef,
    callId: string,
    { run, batch, items }: ChunkBatch,
    fnId: string,
  ): Promise<void> {
    const fields = { ...callAddressOf(ref, callId), fnId, run, batch, items: [...items] };
    const request = create(EmitRequestSchema, fields);
    const options = { headers: handedOn(), timeoutMs: EMIT_TIMEOUT_MS };
    const send = (one: EmitRequest): Promise<EmitResponse> => this.#steps.emit(one, options);
    const bytes = items.reduce((sum, one) => sum + itemBytes(one), 0);
    // A call that is not a workflow is identified by a header, which a batch has only once.
    if (request.secret !== "" && (await this.#emits.post({ request, bytes, send }))) return;
    await withRetries(() => send(request).catch(throwAsObjectError), EMIT_TIMEOUT_MS);
  }

  async awaitCancel(ref: ObjectRef, callId: string, signal: AbortSignal): Promise<void> {
    const request = create(ListStepsRequestSchema, {
      ...callAddressOf(ref, callId),
      awaitCancel: true,
    });
    const options = { headers: handedOn(), timeoutMs: CANCEL_POLL_MS + CALL_TIMEOUT_MS, signal };
    const poll = () => this.#steps.listSteps(request, options).catch(throwAsObjectError);
    while (!(await withRetries(poll)).cancelled)
      await delay(RETRY_BACKOFF.maxMs, undefined, { signal });
  }

  async awaitNews(
    ref: ObjectRef,
    callId: string,
    { waiting, signal }: NewsPoll,
  ): Promise<PolledNews> {
    const awaitNews = JSON.stringify(waiting);
    const request = create(ListStepsRequestSchema, { ...callAddressOf(ref, callId), awaitNews });
    const options = { headers: handedOn(), timeoutMs: CANCEL_POLL_MS + CALL_TIMEOUT_MS, signal };
    const { steps, nowMs, notices, cancelled } = await withRetries(() => {
      signal.throwIfAborted();
      return this.#steps.listSteps(request, options).catch(throwAsObjectError);
    });
    return { marks: steps, nowMs: Number(nowMs), notices, isCancelled: cancelled };
  }

  async reportOpen(ref: ObjectRef, callId: string, open: readonly OpenStep[]): Promise<void> {
    const progress = JSON.stringify({ open });
    const request = create(ListStepsRequestSchema, { ...callAddressOf(ref, callId), progress });
    await this.#steps.listSteps(request, dataServiceOptions());
  }

  signUpload(ref: ObjectRef, key: string, wish: UploadWish): Promise<Upload> {
    return withRetries(() => this.#files.signUpload(ref, key, wish, dataServiceOptions()));
  }

  signDownload(ref: ObjectRef, key: string, name: string): Promise<string | undefined> {
    return withRetries(() => this.#files.signDownload(ref, key, name, dataServiceOptions()));
  }

  /**
   * Makes a write that cannot succeed. The shard reports its version mismatch only when all earlier
   * writes are durable, and after a restart it refuses the call's token instead.
   */
  async awaitSync(ref: ObjectRef): Promise<void> {
    try {
      await this.#dataClient.batchSet(
        addressOf(ref),
        { expectedVersion: NO_SUCH_VERSION },
        deadline(),
      );
    } catch (thrown: unknown) {
      const failure = thrown instanceof ObjectError ? thrown.cause : undefined;
      if (!(failure instanceof GrpcFailure) || failure.code !== "VERSION_MISMATCH") throw thrown;
    }
  }

  async write(ref: ObjectRef, batch: Batch): Promise<void> {
    await requestHold();
    await this.#clientOf(ref).batchSet(addressOf(ref), batch, deadline());
  }

  async delete(ref: ObjectRef, expectedVersion?: bigint): Promise<void> {
    const expected = expectedVersion === undefined ? {} : { expectedVersion };
    await requestHold();
    await this.#clientOf(ref).delete(addressOf(ref), { ...deadline(), ...expected });
  }

  async erase({ cls: clsId, partition: partitionId, id: objectId }: ObjectRef): Promise<void> {
    await requestHold();
    const request = { clsId, partitionId, objectId };
    await this.#erasure.erase(request, dataServiceOptions()).catch(throwAsObjectError);
  }

  async invoke(
    ref: ObjectRef,
    method: string,
    payload: unknown,
    key?: string,
    signal?: AbortSignal,
    aliases?: KeyAliases,
    onAnswer?: (kind: AnswerKind) => void,
  ): Promise<unknown> {
    const response = await this.#call(ref, method, payload, { key, aliases, signal, onAnswer });
    try {
      return decodeResponse(response);
    } catch (cause: unknown) {
      if (response.status !== ResponseStatus.OKAY) throw cause;
      // The target has committed, so the method must not catch this.
      const text = `${method} on ${ref} has run, but its result is unreadable: ${messageOf(cause)}`;
      throw new GrpcFailure(GrpcCode.failedPrecondition, "RESULT_NOT_KEPT", text, { cause });
    }
  }

  async send(
    ref: ObjectRef,
    method: string,
    payload: unknown,
    { key, aliases, isAuthorsKey, signal }: Queueing = {},
  ): Promise<void> {
    const retrier = isAuthorsKey === true ? { [RETRIED_BY_HEADER]: "outside" } : {};
    const headers = { [PREFER_HEADER]: "respond-async", [ORIGIN_HEADER]: "queued", ...retrier };
    await this.#call(ref, method, payload, { key, aliases, signal, headers }).catch(
      (cause: unknown) => {
        if (cause instanceof GrpcFailure && isOfErasure(cause)) {
          const text = `the send of ${method} to ${ref} was refused: ${cause.message}`;
          throw new GrpcFailure(cause.status, cause.code, text);
        }
        // A provider may change the body of an event that it delivers again.
        const isReused = cause instanceof GrpcFailure && cause.code === "KEY_REUSED";
        if (!isReused || isAuthorsKey !== true) throw cause;
      },
    );
  }

  async seal(
    ref: ObjectRef,
    method: string,
    payload: unknown,
    key: string,
    seal: Seal,
    signal?: AbortSignal,
    aliases?: KeyAliases,
  ): Promise<Sealed> {
    try {
      const headers = { [SEAL_HEADER]: renderSeal(seal) };
      await this.#call(ref, method, payload, { key, aliases, signal, headers });
      return "taken";
    } catch (cause: unknown) {
      if (!(cause instanceof GrpcFailure)) throw cause;
      if (cause.code === "LOCK_CONFLICT" || cause.code === "RESULT_ERASED") return "taken";
      if (cause.details.isSealIgnored) return "unsupported";
      if (sealFor(cause) !== undefined || outcomeOf(cause) === "failed") return "sealed";
      if (outcomeOf(cause) === "refused") return "unsupported";
      throw cause;
    }
  }

  async refusalOf(ref: ObjectRef, method: string | undefined): Promise<string | undefined> {
    await requestHold();
    return await this.#probe.refusalOf(ref, method);
  }

  isReadonly(ref: ObjectRef, method: string): Promise<boolean> {
    return withRetries(() => this.#probe.isReadonly(ref.cls, method).catch(throwAsObjectError));
  }

  /** Repeats the request under its key until it has a definite answer, or the time is over. */
  async #call(
    ref: ObjectRef,
    method: string,
    payload: unknown,
    { key = randomUUID(), aliases = {}, signal, headers: extra = {}, onAnswer }: NestedCallOptions,
  ): Promise<InvocationResponse> {
    const argument = encodeArgument(payload, method, (message) => this.warn(message, ref));
    const isOtherPackage = packageOf(ref.cls) !== packageOf(this.#options.class);
    const request = create(ObjectInvocationRequestSchema, {
      clsId: ref.cls,
      partitionId: ref.partition,
      objectId: ref.id,
      fnId: method,
      payload: argument.payload,
      options: { ...argument.options, ...(isOtherPackage && renderKeyOptions(aliases)) },
    });
    const unkeyedHeaders = { ...handedOn(), ...this.#options.headers, ...extra };
    let headers: Readonly<Record<string, string>> = {
      ...unkeyedHeaders,
      [IDEMPOTENCY_HEADER]: key,
      [NOTICES_HEADER]: "1",
      ...renderKeyAliases(aliases),
    };
    await requestHold();
    const { callMs = Math.max(CALL_TIMEOUT_MS, timeLeftMs() ?? 0) } = this.#options;
    const deadlineMs = performance.now() + callMs;
    const signalOption = signal === undefined ? {} : { signal };
    let mayHaveRun = false;
    for (let attempt = 0; ; attempt += 1) {
      signal?.throwIfAborted();
      const timeoutMs = Math.max(1, deadlineMs - performance.now());
      try {
        const answer = await this.#functions.invokeObj(request, {
          headers,
          timeoutMs,
          ...signalOption,
        });
        const kind = headers === unkeyedHeaders ? "unkeyed" : "kept";
        onAnswer?.(READONLY_HEADER in answer.headers ? "readonly" : kind);
        return answer;
      } catch (cause: unknown) {
        if (!(cause instanceof GrpcFailure) || headers === unkeyedHeaders) throw cause;
        if (cause.code === "UNSUPPORTED" && SEAL_HEADER in extra) throw cause;
        if (cause.code === "UNSUPPORTED") {
          // The target's class accepts no idempotency keys and has run nothing. Send the call once
          // more, without a key and without further retries.
          headers = unkeyedHeaders;
          continue;
        }
        if (isHeldBack(cause) && !(SEAL_HEADER in extra)) throw cause;
        if (cause.details.crash !== undefined) noteDelay(signal);
        const { runningInvocation, announcesEnd } = cause.details;
        const endNotice = runningInvocation === undefined ? undefined : reportStored(announcesEnd);
        const outcome = outcomeOf(cause);
        if (isOfErasure(cause)) throw cause;
        // A released member refuses the retry of a call whose argument has another order.
        mayHaveRun ||= cause.code === "KEY_REUSED" && aliases.derived !== undefined;
        if (outcome === "refused" && mayHaveRun && sealFor(cause) === undefined) {
          const text = `${method} on ${ref} may have run before it was refused: ${cause.message}`;
          throw new GrpcFailure(GrpcCode.unknown, "OUTCOME_UNKNOWN", text, { cause });
        }
        const isRetriable = outcome === "passing" || outcome === "overloaded";
        const delayMs = backoffMs(RETRY_BACKOFF, attempt);
        if (!isRetriable || (!endNotice && performance.now() + delayMs > deadlineMs)) throw cause;
        mayHaveRun ||= outcome === "passing" && !isNotDone(cause.code);
        await (endNotice ?? delay(delayMs));
      }
    }
  }

  log(level: LogLevel, message: string, ref: ObjectRef): void {
    this.#options.log[level](message, { object: ref.toString() });
  }

  warn(message: string, ref: ObjectRef): void {
    if (this.#warnings.isNew(ref.cls, message)) this.log("warn", message, ref);
  }

  /** Ends the connections. */
  close(): void {
    this.#dataClient.close();
    this.#gatewayClient.close();
    this.#functions.close();
    this.#steps.close();
    this.#erasure.close();
    this.#files.close();
  }

  #clientOf(ref: Pick<ObjectRef, "cls">): ObjectClient {
    return ref.cls === this.#options.class ? this.#dataClient : this.#gatewayClient;
  }
}

/**
 * Retries temporary failures, as of a data pod that is being replaced, while the method has time.
 */
async function withRetries<T>(call: () => Promise<T>, limitMs = Infinity): Promise<T> {
  await requestHold();
  const deadlineMs =
    performance.now() + Math.min(timeLeftMs() ?? CALL_TIMEOUT_MS, limitMs) - DEADLINE_MARGIN_MS;
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await call();
    } catch (cause: unknown) {
      const isTransient = cause instanceof ObjectError && cause.retry.kind !== "never";
      const delayMs = backoffMs(RETRY_BACKOFF, attempt);
      if (!isTransient || performance.now() + delayMs > deadlineMs) throw cause;
      await delay(delayMs);
    }
  }
}

function dataServiceOptions(): ClientCallOptions {
  return { headers: handedOn(), timeoutMs: deadline().timeoutMs ?? CALL_TIMEOUT_MS };
}

function callAddressOf(ref: ObjectRef, invocationId: string) {
  const { cls: clsId, partition: partitionId, id: objectId } = ref;
  return { clsId, partitionId, objectId, invocationId, secret: attemptSecret() };
}

/** Calls of the data service may take as long as the method has time. */
function deadline(): CallOptions {
  const leftMs = timeLeftMs();
  return leftMs === undefined ? {} : { timeoutMs: Math.max(1, leftMs - DEADLINE_MARGIN_MS) };
}

function addressOf(ref: ObjectRef): { class: string; partition: number; object: string } {
  return { class: ref.cls, partition: ref.partition, object: ref.id };
}

function decodeResponse(response: InvocationResponse): unknown {
  const text = Buffer.from(response.payload ?? new Uint8Array(0)).toString();
  if (response.status === ResponseStatus.OKAY) return decodePayload(text, response.headers);
  if (response.status === ResponseStatus.APP_ERROR)
    throw errorOfAnswer(true, text, response.headers);
  const isJson = response.headers["content-type"] === "application/json";
  const message = (isJson ? errorSummaryOf(text) : undefined) ?? text;
  throw errorOfAnswer(
    false,
    message === "" ? "the called method failed" : message,
    response.headers,
  );
}

/** The summary in the answer to an argument that violates its schema. */
function errorSummaryOf(text: string): string | undefined {
  try {
    const body: unknown = JSON.parse(text);
    return isPlainObject(body) && typeof body["error"] === "string" ? body["error"] : undefined;
  } catch {
    // A function with its own image may mislabel its answer. The caller then gets the whole text.
    return undefined;
  }
}
