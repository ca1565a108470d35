// The users' operations: calls, reads, direct writes and `oaas calls`.
import { assert } from "#api/base/index.ts";
import { StoredCalls, type StoredCall } from "#api/gen/oaas-calls_pb.ts";
import { DataService } from "#api/gen/oprc-data_pb.ts";
import { OprcFunction, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { stillRunningMessage } from "#api/workload/oaas/calls/durable.ts";
import {
  CONSISTENCY_HEADER,
  IDEMPOTENCY_HEADER,
  PREFER_HEADER,
} from "#workloads/core/grid/call-metadata/index.ts";
import { createGrpcClient, GrpcFailure, type GrpcClient } from "#workloads/platform/grpc/index.ts";

import type { Flow } from "../program/flows.ts";
import type { History, Invoke, Listed } from "../program/history.ts";
import { methodOf } from "../program/interpreter.ts";
import { addressOf, CLASSES, type Call, type Request } from "../program/plan.ts";
import { ANY_MEMBER, endpointOf, GATEWAY } from "./layout.ts";
import { eventually, orFailure } from "./polling.ts";

const CALL = { timeoutMs: 30_000 };
/** A client gives a call up after this time, well before its key expires. */
const RETRY_MS = 60_000;
const UNKNOWN_OUTCOMES = ["OUTCOME_UNKNOWN", "DEADLINE_EXCEEDED"];

/** A call that has not ended. */
export interface Pending {
  readonly path: string;
  readonly clsId: string;
  readonly call: StoredCall;
}

/** A client. It runs in the director process, and records its observations in the history. */
export class Client {
  readonly #history: History;
  readonly #functions = createGrpcClient(OprcFunction, { address: GATEWAY });
  readonly #data = createGrpcClient(DataService, { address: GATEWAY });
  readonly #calls = new Map<string, GrpcClient<typeof StoredCalls>>(
    CLASSES.map((cls, index) => [
      cls,
      createGrpcClient(StoredCalls, { address: endpointOf(index, "data", ANY_MEMBER) }),
    ]),
  );
  /** The paths of the calls that `pendingByPath` has seen, by class and id. */
  readonly #paths = new Map<string, string>();

  constructor(history: History) {
    this.#history = history;
  }

  /** Calls a program. With a key, it repeats the call while the outcome is open. */
  call({ call, key }: Pick<Request, "call" | "key">): Promise<void> {
    return this.#call(call, methodOf(call), key);
  }

  /** Calls a workflow, and repeats the call until that has suspended or ended. */
  start(flow: Flow): Promise<void> {
    return this.#call(flow, "flow", `flow-${flow.id}`);
  }

  /** Has a durable call or a workflow stored, without waiting for its end. */
  async submit(fnId: string, id: number, object: number): Promise<void> {
    const headers = { [IDEMPOTENCY_HEADER]: `${fnId}-${id}`, [PREFER_HEADER]: "respond-async" };
    await eventually(`the acceptance of ${id}`, () =>
      this.#functions.invokeObj(requestOf(fnId, id, object), { ...CALL, headers }),
    );
  }

  async #call(call: Call | Flow, fnId: string, key: string | undefined): Promise<void> {
    const path = String(call.id);
    const invoke: Invoke = { path, object: call.object, startMs: performance.now() };
    this.#history.requests.push(invoke);
    const request = requestOf(fnId, call.id, call.object);
    const headers = key === undefined ? {} : { [IDEMPOTENCY_HEADER]: key };
    await eventually(`the answer of ${path}`, async () => {
      if (performance.now() > invoke.startMs + RETRY_MS) return true;
      const answer = await orFailure(this.#functions.invokeObj(request, { ...CALL, headers }));
      const isFailure = answer instanceof GrpcFailure;
      const message = isFailure ? `${answer.code} ${answer.message}` : textOf(answer.payload);
      this.#history.note(`client ${path}: ${message}`);
      if ("actions" in call && message.endsWith(stillRunningMessage(key ?? ""))) return true;
      if (isFailure && (answer.retry.kind !== "never" || UNKNOWN_OUTCOMES.includes(answer.code))) {
        return key === undefined;
      }
      if (!isFailure && answer.status === ResponseStatus.OKAY) {
        invoke.result = (JSON.parse(message) as { answeredBy: number }).answeredBy;
      } else {
        const isRefusal = !isFailure && answer.status === ResponseStatus.APP_ERROR;
        invoke.error = { kind: isRefusal ? "refusal" : "failure", message };
      }
      return true;
    });
    invoke.endMs = performance.now();
  }

  /** Calls the readonly method once. Returns whether it has answered. */
  async read(object: number): Promise<boolean> {
    const startMs = performance.now();
    const request = { ...addressOf(object), fnId: "read" };
    const answer = await orFailure(this.#functions.invokeObj(request, CALL));
    if (answer instanceof GrpcFailure || answer.status !== ResponseStatus.OKAY) return false;
    const seen = JSON.parse(textOf(answer.payload)) as number[];
    this.#history.reads.push({ object, startMs, endMs: performance.now(), seen });
    return true;
  }

  /** Whether the object admits a writing method. */
  async isFree(object: number): Promise<boolean> {
    const answer = await this.#functions.invokeObj({ ...addressOf(object), fnId: "tick" }, CALL);
    return answer.status === ResponseStatus.OKAY;
  }

  /** Writes a new entry, without a method. */
  async write(object: number): Promise<void> {
    const key = `direct${this.#history.faults.length}`;
    const request = { ...addressOf(object), key, value: { data: Buffer.from("1") } };
    const answer = await orFailure(this.#data.setValue(request, CALL));
    if (!(answer instanceof GrpcFailure)) this.#history.written.push({ object, key });
  }

  /** Reads the stored object strongly. */
  async stored(object: number): Promise<History["objects"][number]> {
    const headers = { [CONSISTENCY_HEADER]: "Strong" };
    const answer = await orFailure(this.#data.get(addressOf(object), { ...CALL, headers }));
    if (answer instanceof GrpcFailure && answer.code !== "NO_OBJECT") throw answer;
    const entries = answer instanceof GrpcFailure ? {} : (answer.obj?.entries ?? {});
    const log = JSON.parse(textOf(entries["runs"]?.data) || "[]") as number[];
    return { log, keys: Object.keys(entries) };
  }

  /** Cancels a pending call of the object, if it has one. */
  async cancel(object: number): Promise<void> {
    const { clsId, objectId } = addressOf(object);
    const pending = (await this.#list(clsId, objectId)).filter(({ state }) => state !== "dead");
    const call = pending[Math.floor(Math.random() * pending.length)];
    if (call === undefined) return;
    const { path } = await this.#describe(clsId, call);
    this.#history.cancelled.add(path);
    this.#history.note(`client cancels ${call.kind} ${path}`);
    await this.#callsOf(clsId).cancelCall({ clsId, objectId, callId: call.id }, CALL);
  }

  /** Whether a class lists a call that has not ended. */
  async hasPending(): Promise<boolean> {
    return (await this.pending()).length > 0;
  }

  /** The calls of both classes that have not ended. */
  async pending(): Promise<readonly StoredCall[]> {
    const lists = await Promise.all(CLASSES.map((clsId) => this.#list(clsId)));
    return lists.flat().filter(({ state }) => state !== "dead");
  }

  /** The calls that have not ended, each with the path in its argument. */
  async pendingByPath(): Promise<readonly Pending[]> {
    const pending: Pending[] = [];
    for (const clsId of CLASSES) {
      for (const call of (await this.#list(clsId)).filter(({ state }) => state !== "dead")) {
        const path = this.#paths.get(clsId + call.id) ?? (await this.#describe(clsId, call)).path;
        this.#paths.set(clsId + call.id, path);
        pending.push({ path, clsId, call });
      }
    }
    return pending;
  }

  /** `oaas calls retry --accept-code`, or with `--skip`, `--run` and `--same`. */
  async acceptCode(clsId: string, call: StoredCall, decisions: string[]): Promise<void> {
    const request = { clsId, objectId: call.objectId, callId: call.id, decisions };
    await this.#callsOf(clsId).retryCall({ ...request, acceptsCode: decisions.length === 0 }, CALL);
  }

  /** `oaas calls interrupt`. */
  async interrupt(clsId: string, { id: callId, objectId }: StoredCall): Promise<void> {
    await this.#callsOf(clsId).interruptCall({ clsId, objectId, callId }, CALL);
  }

  /** The pending calls and dead letters of both classes. */
  async listed(): Promise<readonly Listed[]> {
    const listed: Listed[] = [];
    for (const clsId of CLASSES) {
      for (const call of await this.#list(clsId)) listed.push(await this.#describe(clsId, call));
    }
    return listed;
  }

  #callsOf(clsId: string): GrpcClient<typeof StoredCalls> {
    const calls = this.#calls.get(clsId);
    assert(calls !== undefined, "the class is deployed");
    return calls;
  }

  async #list(clsId: string, objectId = ""): Promise<readonly StoredCall[]> {
    const calls: StoredCall[] = [];
    let cursor = "";
    do {
      const page = await this.#callsOf(clsId).listCalls({ clsId, objectId, cursor }, CALL);
      calls.push(...page.calls);
      cursor = page.nextCursor;
    } while (cursor !== "");
    return calls;
  }

  async #describe(
    clsId: string,
    { id, objectId, state, attempts, lastError }: StoredCall,
  ): Promise<Listed> {
    const { argument } = await this.#callsOf(clsId).getCall({ clsId, objectId, callId: id }, CALL);
    const path = /"path":"(.*?)"/.exec(textOf(argument?.start))?.[1] ?? "";
    return {
      path,
      state,
      attempts,
      error: lastError ? `${lastError.code} ${lastError.message}` : "",
    };
  }
}

function requestOf(fnId: string, id: number, object: number) {
  return {
    ...addressOf(object),
    fnId,
    options: { "content-type": "application/json" },
    payload: Buffer.from(JSON.stringify({ id, path: String(id) })),
  };
}

function textOf(bytes: Uint8Array | undefined): string {
  return bytes === undefined ? "" : Buffer.from(bytes).toString();
}
