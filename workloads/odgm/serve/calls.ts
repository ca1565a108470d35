// Handles every data call, on any transport: decodes it as far as needed, finds its partition, and
// answers it here or forwards it to the owning member. A forwarded call is answered or refused, but
// never forwarded again.
import type { Logger } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { eventDepth } from "#workloads/core/grid/events/index.ts";
import type { Addressed } from "#workloads/core/grid/store/index.ts";
import { EMPTY_RESPONSE, encodeCapabilities } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure, Responder } from "#workloads/platform/index.ts";
import { isTracing } from "#workloads/platform/tracing/index.ts";

import { Replacements } from "../backup/server/replace.ts";
import type { Cancel, DataCall } from "../base/call.ts";
import { refuse, toFailure } from "../base/errors.ts";
import { decodeSessionRequest, tokenOf } from "../base/request-identity.ts";
import { nodeTime, type Time } from "../base/timers.ts";
import { droppingErased } from "../erasure/deliveries.ts";
import { Erasures } from "../erasure/service.ts";
import { answerDeadLetters } from "../events/dead-letters.ts";
import { answerEvent } from "../events/function-ends.ts";
import { Invoker } from "../events/invoker.ts";
import { FileSecrets } from "../files/secrets.ts";
import { CallCensus } from "../inspect/census.ts";
import { CallInspection } from "../inspect/service.ts";
import type { FailedAttempts } from "../invoke/durable/failed-attempts.ts";
import type { QueueHost } from "../invoke/durable/queue.ts";
import type { Callers, CallingHost } from "../invoke/function-call.ts";
import { Invocations, type InvokeSettings } from "../invoke/invocations.ts";
import type { OwnObjects } from "../invoke/runner-call.ts";
import { Leaders, type AskGateway } from "../invoke/turns/leaders.ts";
import { Turns } from "../invoke/turns/turns.ts";
import { classState } from "../meta/class-settings.ts";
import { calledCollection } from "../member/called-collection.ts";
import type { ServedCollection } from "../member/collection.ts";
import { forward, toLeader } from "../member/forward.ts";
import { answerGroup } from "../member/group-answer.ts";
import type { Member } from "../member/member.ts";
import { answerMove } from "../moves/move-target.ts";
import { checkNotErased } from "../shards/erasure.ts";
import type { ReadRequest, Shard } from "../shards/shard.ts";
import { CallStreams } from "../watch/call-streams.ts";
import { isWatchMethod, WatchService } from "../watch/service.ts";
import { answerRead, answerWrite, forCaller, type ObjectAccess } from "./answers.ts";
import { answerChanges } from "./changes.ts";
import { hiddenFromCaller } from "./class-state.ts";
import type { DecodeSettings, ObjectRead } from "./decode.ts";
import { decodeObjectList, decodeRead, decodeWrite } from "./decode.ts";
import { admit, checkOutsideWrite } from "./authorize.ts";
import { cleanUpFiles } from "./file-cleanup.ts";
import { eraseFilesOf } from "./file-erasure.ts";
import { answerFile, type FileHost } from "./files.ts";
import { answerLookup } from "./invocation-lookup.ts";
import { answerEverywhere } from "./list-everywhere.ts";
import { answerObjectList, answerStats } from "./listings.ts";
import { readOwnObject, writeOwnObject } from "./own-object.ts";
import { prepareQuery } from "./queries.ts";
import { whenReadable, wishOf } from "./readable.ts";
import { withRetries } from "./retries.ts";
import { RetryWaits } from "./retry-waits.ts";
import { answerStaged, stagingToken } from "./staged-data.ts";
import { answerSteps } from "./steps.ts";
import { handleTraced } from "./traced-calls.ts";
import { checkedWrite, queuesCalls, type WriteHost } from "./write-checks.ts";

/** Interval at which a waiting call tests whether the check of the member's clock has finished. */
const CLOCK_WAIT_MS = 20;

/** The local replica on which a call runs, with its collection. */
interface LocalWork {
  readonly collection: ServedCollection;
  readonly shard: Shard;
}

interface CallParts
  extends Omit<CallingHost, "member" | "data" | "ownObjects">, Pick<QueueHost, "isHeld"> {
  readonly log: Logger;
  /** The clock and timers for the deletion of unused files. */
  readonly cleanupTime: Time;
  /** The identity in this member's certificate; empty without one. */
  readonly issuer: string;
  readonly failures: FailedAttempts;
  /** Counts an alarm or event that an erased object has dropped. */
  readonly onDropped: () => void;
  /** Sends a request to a gateway. Absent if no gateway is known. */
  readonly askGateway?: AskGateway | undefined;
}

/** Answers calls for one member. */
export class Calls {
  readonly #member: Member;
  readonly #settings: InvokeSettings;
  readonly #decoding: DecodeSettings;
  readonly #invocations: Invocations;
  readonly #writing: WriteHost & { readonly decoding: DecodeSettings };
  readonly #callers: Callers | undefined;
  readonly #watches: WatchService;
  readonly #files: FileHost;
  readonly #draining = new AbortController();
  readonly #inspection: CallInspection;
  readonly #erasures: Erasures;
  readonly #onDropped: () => void;
  readonly #streams: CallStreams;
  readonly #turns: Turns;
  readonly #waits = new RetryWaits();
  /** Makes the calls that originate in this member. */
  readonly invoker: Invoker;
  readonly census: CallCensus;
  readonly leaders: Leaders;
  readonly replacements: Replacements;

  constructor(
    member: Member,
    settings: InvokeSettings & { readonly fileSecretsDir: string | undefined },
    { log, cleanupTime, issuer, ...parts }: CallParts,
  ) {
    this.#member = member;
    this.#settings = settings;
    this.#decoding = { ...settings, objectIdsOf: (cls) => member.collection(cls).objectIds };
    this.#callers = parts.callers;
    const data: CallingHost["data"] = (call, respond) => this.handle(call, respond);
    const leaders = new Leaders({ ...parts, member, data });
    this.leaders = leaders;
    this.#turns = new Turns({ leaders, time: nodeTime, log, onShed: parts.onShed });
    const ownObjects: OwnObjects = {
      read: (run, headers) => readOwnObject(this.#writing, run, headers),
      write: (run, headers, request) => writeOwnObject(this.#writing, run, headers, request),
    };
    const host = { ...parts, member, data, ownObjects, leaders, turns: this.#turns };
    this.#invocations = new Invocations(host, settings, log);
    this.replacements = new Replacements({ ...host, time: nodeTime, log });
    const { durable, queue } = this.#invocations;
    this.#writing = { member, callers: parts.callers, queue, decoding: this.#decoding };
    const inspected = { ...parts, member, durable, queue, log, time: nodeTime };
    this.#inspection = new CallInspection(inspected, settings);
    this.census = new CallCensus(inspected);
    this.#watches = new WatchService(member, settings, nodeTime);
    this.#streams = new CallStreams(member, settings, nodeTime);
    const secrets = new FileSecrets(settings.fileSecretsDir);
    this.#files = { member, settings, secrets, issuer, callers: parts.callers, read: this.#read };
    const folders = { ...this.#files, data, log, time: cleanupTime };
    cleanUpFiles(folders, this.#draining.signal);
    const eraseFiles = eraseFilesOf.bind(undefined, folders, this.#draining.signal);
    this.#erasures = new Erasures(
      { ...inspected, leaders, turns: this.#turns, streams: this.#streams, eraseFiles },
      settings,
    );
    this.#onDropped = parts.onDropped;
    this.invoker = new Invoker(
      data,
      (cls) => member.collections.find(({ name }) => name === cls)?.spec.shardType !== "Mst",
    );
  }

  /** Stops the background work. Calls that are waiting for a retry get one last attempt. */
  drain(): void {
    this.#waits.close();
    this.#watches.close();
    this.#streams.close();
    this.#draining.abort();
    this.#erasures.close();
    this.census.close();
    this.#invocations.drain();
  }

  /**
   * Stops the checks that send calls away from a former leader. They must outlast the handover of
   * leadership, or those calls would wait until their connections are cut.
   */
  close(): void {
    this.#invocations.close();
    this.replacements.close();
    this.#turns.close();
  }

  /** See `Invocations.isStaging`. */
  get isStaging(): boolean {
    return this.#invocations.isStaging;
  }

  /** Answers through `respond`, and returns a function that cancels the call. Never throws. */
  handle(call: DataCall, respond: Responder): Cancel {
    return isTracing() ? handleTraced(call, respond, this.#answer) : this.#answer(call, respond);
  }

  readonly #answer = (call: DataCall, given: Responder): Cancel => {
    const respond = droppingErased(call, given, this.#onDropped);
    try {
      return this.#handle(call, respond);
    } catch (cause: unknown) {
      respond.fail(toFailure(cause));
      return undefined;
    }
  };

  #withRetries(call: DataCall, respond: Responder, run: Parameters<typeof withRetries>[3]): Cancel {
    if (this.#member.clockGate?.mustWait("call") !== true) {
      return withRetries(this.#waits, call, respond, (now, one) => run(this.#admit(now), one));
    }
    // Waits for the clock check. With a wrong clock, a call would take live objects and keys for
    // expired ones.
    const timeoutMs = call.timeoutMs - CLOCK_WAIT_MS;
    let cancel: Cancel;
    const again = (): void => void (cancel = this.#answer({ ...call, timeoutMs }, respond));
    if (timeoutMs > 0) cancel = this.#waits.begin(CLOCK_WAIT_MS, call.request.byteLength, again);
    if (cancel === undefined) throw refuse("SHARD_NOT_READY", "checking the clock");
    return () => cancel?.();
  }

  #admit(call: DataCall): DataCall {
    return admit(this.#member.collections, this.#callers, call);
  }

  /** Every case is authorized, either here or once per attempt in `#withRetries`. */
  #handle(call: DataCall, respond: Responder): Cancel {
    const { method } = call;
    if (isWatchMethod(method)) return this.#watches.answer(method, this.#admit(call), respond);
    switch (method) {
      case Method.GET:
      case Method.GET_VALUE:
      case Method.LIST_VALUES:
        return this.#withRetries(call, respond, this.#read);
      case Method.SET:
      case Method.MERGE:
      case Method.DELETE:
      case Method.SET_VALUE:
      case Method.DELETE_VALUE:
      case Method.BATCH_SET_VALUES:
      case Method.CONDITIONAL_BATCH:
        return this.#withRetries(call, respond, this.#write);
      case Method.LIST_OBJECTS:
        return this.#withRetries(call, respond, this.#listObjects);
      case Method.STATS:
        return answerStats(this.#member, this.#admit(call), respond);
      case Method.CAPABILITIES:
        return this.#capabilities(call, respond);
      case Method.INVOKE_FN:
      case Method.INVOKE_OBJ:
        return this.#withRetries(call, respond, (...one) => this.#invocations.answer(...one));
      case Method.GET_INVOCATION:
        return this.#withRetries(call, respond, this.#lookUp);
      case Method.ASK_LEADER:
        return this.#withRetries(call, respond, (...one) => this.leaders.answer(...one));
      case Method.READ_STREAM:
      case Method.READ_STREAMS:
        return this.#streams.answer(this.#admit(call), respond);
      case Method.READ_CHANGES:
        return answerChanges(this.#member, this.#settings, this.#admit(call), respond);
      case Method.RECORD_STEP:
      case Method.LIST_STEPS:
      case Method.EMIT:
        return this.#withRetries(call, respond, this.#steps);
      case Method.SIGN_UPLOAD:
      case Method.SIGN_DOWNLOAD:
        return this.#withRetries(call, respond, (...one) => answerFile(this.#files, ...one));
      case Method.LIST_CALLS:
      case Method.GET_CALL:
      case Method.CANCEL_CALL:
      case Method.RETRY_CALL:
      case Method.RESUME_CALLS:
      case Method.INTERRUPT_CALL:
      case Method.INTERRUPT_OWN_CALL:
        return this.#withRetries(call, respond, (...one) => this.#inspection.answer(...one));
      case Method.ERASE:
      case Method.RELEASE:
        return this.#withRetries(call, respond, (...one) => this.#erasures.answer(...one));
      case Method.OPEN_SESSION:
      case Method.CLOSE_SESSION:
        return this.#session(this.#admit(call), respond);
      case Method.GROUP:
        answerGroup(this.#member, this.#admit(call), respond);
        return undefined;
      case Method.MOVE_SLOTS:
        return answerMove(this.#member, this.#admit(call), respond);
      case Method.LIST_DEAD_LETTERS:
        return answerDeadLetters(this.#member, this.#admit(call), respond);
      case Method.EVENT:
        return answerEvent(this.#member, this.#admit(call), respond);
      case Method.UNSPECIFIED:
      case Method.CANCEL:
      default:
        // The wire may carry numbers that this program does not know.
        throw unknownMethod(call.method);
    }
  }

  #capabilities(call: DataCall, respond: Responder): Cancel {
    this.#admit(call);
    respond.ok([encodeCapabilities({ stringEntryKeys: this.#settings.entryKeys, events: true })]);
    return undefined;
  }

  readonly #read = (call: DataCall, given: Responder): Cancel => {
    const read = decodeRead(call.method, call.request, this.#decoding);
    const { collection, owner } = this.#locate(call, read.request, read.id);
    if (owner.kind === "remote") return forward(this.#member, { call, collection, owner }, given);
    const respond = read.kind === "object" ? forCaller(read.request, given) : given;
    const { shard } = owner;
    const hidden = hiddenFromCaller(collection.spec, this.#callers, call);
    const token = stagingToken(call, collection.name, read.id);
    if (token !== undefined) {
      const asked = { kind: "read" as const, read };
      const staged = { ...this.#staging, call, collection, shard, hidden, asked };
      return answerStaged(staged, token, respond);
    }
    const wished = wishOf({ call, collection, partition: shard.partition, read });
    // A lagging replica may not know yet that the slot has moved and was written at its new owner.
    const wish = collection.isMoving(read.id) ? { ...wished, strong: true } : wished;
    const work = { collection, shard, hidden, read, wish };
    return this.#orAtLeader(call, work, respond, readHere);
  };

  readonly #lookUp = (call: DataCall, respond: Responder): Cancel =>
    answerLookup(this.#staging, call, this.#settings, respond);

  readonly #steps = (call: DataCall, respond: Responder): Cancel => {
    const host = { ...this.#staging, queue: this.#invocations.queue, streams: this.#streams };
    return answerSteps(host, call, this.#settings, respond);
  };

  readonly #write = (call: DataCall, given: Responder): Cancel => {
    const decoded = decodeWrite(call.method, call.request, this.#decoding);
    const { request, view } = decoded;
    const { collection, owner } = this.#locate(call, request, decoded.write.id);
    checkOutsideWrite(collection, this.#callers, call, decoded.write);
    if (owner.kind === "remote") return forward(this.#member, { call, collection, owner }, given);
    const respond = view ? forCaller(request, given) : given;
    const { shard } = owner;
    if (shard.lead.kind !== "here") {
      const { partition, lead } = shard;
      return toLeader(this.#member, { call, collection, partition, lead }, respond);
    }
    if (call.method === Method.CONDITIONAL_BATCH) checkConditional(collection, shard, call);
    const elsewhere = collection.refusalAt(shard, decoded.write.id);
    if (elsewhere !== undefined) {
      respond.fail(elsewhere);
      return undefined;
    }
    const at = { collection, shard };
    const { write, identity, hidden } = checkedWrite(this.#writing, call, at, decoded.write);
    const staging = stagingToken(call, collection.name, write.id);
    if (staging !== undefined) {
      const asked = { kind: "write" as const, write, options: { identity, view } };
      const staged = { ...this.#staging, call, collection, shard, hidden, asked };
      return answerStaged(staged, staging, respond);
    }
    const token = tokenOf(call, collection.name, write.id);
    const options = {
      mayGrow: this.#member.mayGrow,
      view,
      identity,
      token,
      depth: eventDepth(call.headers),
    };
    const work = { collection, shard, hidden, write, options };
    const written: Responder = {
      ok: (responses, extras) => {
        respond.ok(responses, extras);
        this.#invocations.queue.wake();
      },
      fail: (failure) => respond.fail(failure),
    };
    return this.#orAtLeader(call, work, queuesCalls(write) ? written : respond, answerWrite);
  };

  get #staging() {
    return { member: this.#member, durable: this.#invocations.durable };
  }

  /** Runs the work locally. If that fails with NOT_LEADER, forwards the call to the leader. */
  #orAtLeader<Work extends LocalWork>(
    call: DataCall,
    work: Work,
    respond: Responder,
    run: (work: Work, answer: Responder) => void,
  ): Cancel {
    const { collection, shard } = work;
    // A Basic partition has one replica, so its leader cannot change.
    if (collection.spec.shardType === "Basic") {
      run(work, respond);
      return undefined;
    }
    let cancel: Cancel;
    run(work, {
      ok: (responses, extras) => respond.ok(responses, extras),
      fail: (failure) => {
        const { partition, lead } = shard;
        if (failure.code !== "NOT_LEADER" || lead.kind === "here") respond.fail(failure);
        else cancel = toLeader(this.#member, { call, collection, partition, lead }, respond);
      },
    });
    return () => cancel?.();
  }

  #session(call: DataCall, respond: Responder): Cancel {
    if (!call.isFromMember) throw refuse("UNSUPPORTED", "sessions are opened over the link only");
    const { collection: name, partition, session } = decodeSessionRequest(call.request);
    const collection = this.#member.collection(name);
    const owner = collection.ownerOf(partition);
    if (owner.kind === "remote") return forward(this.#member, { call, collection, owner }, respond);
    const { shard } = owner;
    if (shard.lead.kind !== "here") {
      const { lead } = shard;
      return toLeader(this.#member, { call, collection, partition, lead }, respond);
    }
    return this.#orAtLeader(call, { collection, shard }, respond, (_work, answer) => {
      const done = (failure: GrpcFailure | undefined): void => {
        if (failure === undefined) answer.ok([EMPTY_RESPONSE]);
        else answer.fail(failure);
      };
      if (call.method === Method.OPEN_SESSION) shard.openSession(session, done);
      else shard.closeSession(session, done);
    });
  }

  readonly #listObjects = (call: DataCall, respond: Responder): Cancel => {
    const { request, page, spans } = decodeObjectList(call.request, (query, cls) => {
      const queried = this.#member.collection(cls);
      return prepareQuery(query, queried, hiddenFromCaller(queried.spec, this.#callers, call));
    });
    const collection = this.#member.collection(request.cls);
    const everywhere = collection.isHashed && request.partition === 0 && !call.forwarded;
    if (everywhere) return answerEverywhere(this.#member, { call, collection, page }, respond);
    const owner = collection.ownerOf(request.partition);
    if (owner.kind === "remote") return forward(this.#member, { call, collection, owner }, respond);
    const { shard } = owner;
    const listing = { call, collection, page, shard, spans };
    return this.#orAtLeader(call, listing, respond, answerObjectList);
  };

  #locate(
    call: DataCall,
    request: Addressed,
    id: string,
  ): {
    readonly collection: ServedCollection;
    readonly owner: ReturnType<ServedCollection["ownerOf"]>;
  } {
    const collection = calledCollection(this.#member, call, request.cls);
    const partition = collection.partitionOf(id, request.partition);
    return { collection, owner: collection.ownerOf(partition) };
  }
}

/**
 * Refuses a conditional batch wherever its conditions would be ignored: on other shard types, in a
 * class that declares entries, in a staged write, and with an idempotency key.
 */
function checkConditional({ spec }: ServedCollection, shard: Shard, call: DataCall): void {
  const isPlainCall = call.token === undefined && call.identity?.kind !== "key";
  if (shard.checksConditions === true && classState(spec) === undefined && isPlainCall) return;
  const needs =
    "a Raft partition without declared keys, and a call without token or idempotency key";
  throw refuse("UNSUPPORTED", `a conditional batch needs ${needs}`);
}

function unknownMethod(method: number): GrpcFailure {
  const details = { isUnknownMethod: true };
  return refuse("UNSUPPORTED", `method ${method} is not served`, { details });
}

interface ShardRead extends ObjectAccess<Shard> {
  readonly read: ObjectRead;
  readonly wish: ReadRequest;
}

function readHere(work: ShardRead, answer: Responder): void {
  const { collection, shard, read, wish } = work;
  whenReadable(shard, wish, answer, () => {
    const elsewhere = collection.refusalAt(shard, read.id);
    if (elsewhere !== undefined) throw elsewhere;
    checkNotErased(shard, read.id);
    return answerRead(work, read);
  });
}
