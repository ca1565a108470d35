// A durable function whose attempts the test carries out, as a runner would.
import { create } from "@bufbuild/protobuf";
import { Server, ServerCredentials, type sendUnaryData, type ServerUnaryCall } from "@grpc/grpc-js";

import { Steps } from "#api/gen/oaas-steps_pb.ts";
import type { InvocationResponse, ObjectInvocationRequest } from "#api/gen/oprc-invoke_pb.ts";
import { InvocationResponseSchema, OprcFunction, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import type { AttemptReport } from "#api/workload/oaas/calls/attempts.ts";
import { renderAttemptReport, REPORT_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import { DURABLE_HEADER, parseDurableAttempt } from "#api/workload/oaas/calls/durable.ts";
import { serviceDefinition } from "#operators/oaas/grpc/definition.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/index.ts";

import { DataClient } from "./data-client.ts";
import { COLLECTION, options } from "./members.ts";

type Call = ServerUnaryCall<ObjectInvocationRequest, InvocationResponse>;

/** Wait options with a deadline that is long enough for a member on a busy machine. */
export const eventually = (what: string) => ({ what, deadlineMs: 30_000, intervalMs: 10 });

/** The text of a payload. */
export const textOf = (bytes: Uint8Array | undefined): string =>
  Buffer.from(bytes ?? []).toString();

/** One call of the function. `address` is the data port of any member. */
export class Attempt {
  readonly #call: Call;
  readonly #done: sendUnaryData<InvocationResponse>;

  constructor(call: Call, done: sendUnaryData<InvocationResponse>) {
    this.#call = call;
    this.#done = done;
  }

  get object(): string {
    return this.#call.request.objectId ?? "";
  }

  get payload(): string {
    return textOf(this.#call.request.payload);
  }

  get id(): string {
    return this.header("x-oprc-invocation-id");
  }

  get durable() {
    return parseDurableAttempt(this.header(DURABLE_HEADER));
  }

  header(name: string): string {
    return String(this.#call.metadata.get(name)[0] ?? "");
  }

  answer(text = "", status: ResponseStatus = ResponseStatus.OKAY): void {
    this.#done(null, create(InvocationResponseSchema, { payload: Buffer.from(text), status }));
  }

  /** Answers as a runner does for an exception. */
  crash(text = "provider down"): void {
    this.answer(text, ResponseStatus.SYSTEM_ERROR);
  }

  /** Answers as a runner does, with a report. By default the attempt has failed after effects. */
  report(
    report: Partial<AttemptReport>,
    status: ResponseStatus = ResponseStatus.SYSTEM_ERROR,
  ): void {
    const whole = { hadEffects: true, isFatal: false, unreached: [], forget: [], ...report };
    const headers = { [REPORT_HEADER]: renderAttemptReport(whole) };
    this.#done(
      null,
      create(InvocationResponseSchema, { payload: Buffer.from("down"), status, headers }),
    );
  }

  /** Resolves with true when the call is being cancelled. */
  async awaitCancel(address: string): Promise<boolean> {
    const { cancelled } = await this.#withSteps(address, (client, place, sent) =>
      client.listSteps({ ...place, awaitCancel: true }, sent),
    );
    return cancelled;
  }

  fail(code: number): void {
    this.#done({ code, details: "failed" });
  }

  async record(address: string, name: string, result: string, more = {}): Promise<void> {
    const step = { name, result: Buffer.from(result) };
    await this.#withSteps(address, (steps, place, sent) =>
      steps.recordStep({ ...place, step, ...more }, sent),
    );
  }

  /** The recorded results by name. */
  async steps(address: string): Promise<Record<string, string>> {
    const { steps } = await this.#withSteps(address, (client, place, sent) =>
      client.listSteps(place, sent),
    );
    return Object.fromEntries(steps.map(({ name, result }) => [name, textOf(result)]));
  }

  /** Adds one to the entry `n` of the object, if the object has not changed by the commit. */
  async count(address: string): Promise<void> {
    const data = new DataClient(address, COLLECTION, 0, this.#headers);
    try {
      const { value = "0", version = 0n } = await data.value(this.object, "n");
      await data.batch(this.object, { n: `${Number(value) + 1}` }, { expected: Number(version) });
    } finally {
      data.close();
    }
  }

  get #headers(): Record<string, string> {
    const names = ["x-oprc-exclusive", "x-oprc-caller"].filter((name) => this.header(name) !== "");
    return Object.fromEntries(names.map((name) => [name, this.header(name)]));
  }

  async #withSteps<T>(
    address: string,
    use: (
      client: GrpcClient<typeof Steps>,
      place: { clsId: string; objectId: string; invocationId: string },
      sent: { timeoutMs: number; headers: Record<string, string> },
    ) => Promise<T>,
  ): Promise<T> {
    const client = createGrpcClient(Steps, { address });
    const place = { clsId: COLLECTION, objectId: this.object, invocationId: this.id };
    try {
      return await use(client, place, { ...options, headers: this.#headers });
    } finally {
      client.close();
    }
  }
}

/** Holds each call until the test answers it. */
export class DurableFunction {
  readonly attempts: Attempt[] = [];
  /** Sees each call as it arrives. */
  onAttempt: (attempt: Attempt) => void = () => undefined;
  url = "";
  readonly #server = new Server();

  async start(): Promise<void> {
    const begin = (call: Call, done: sendUnaryData<InvocationResponse>): void => {
      const attempt = new Attempt(call, done);
      this.attempts.push(attempt);
      this.onAttempt(attempt);
    };
    this.#server.addService(serviceDefinition(OprcFunction), { invokeObj: begin, invokeFn: begin });
    const port = await new Promise<number>((resolve, reject) => {
      this.#server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => {
        if (error === null) resolve(bound);
        else reject(error);
      });
    });
    this.url = `http://127.0.0.1:${port}`;
  }

  /** The calls on an object so far. */
  of(object: string): readonly Attempt[] {
    return this.attempts.filter((attempt) => attempt.object === object);
  }

  /** The `count`-th call on an object, once it has arrived. */
  attempt(object: string, count: number): Promise<Attempt> {
    return waitUntil(() => this.of(object)[count - 1], eventually(`call ${count} of ${object}`));
  }

  close(): void {
    this.#server.forceShutdown();
  }
}
