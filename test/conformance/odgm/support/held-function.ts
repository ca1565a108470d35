// A gRPC function server for tests. It keeps each call open until the test answers it, so that a
// test decides when and how a call ends.
import { create } from "@bufbuild/protobuf";
import { Server, ServerCredentials, type sendUnaryData, type ServerUnaryCall } from "@grpc/grpc-js";

import type { InvocationResponse, ObjectInvocationRequest } from "#api/gen/oprc-invoke_pb.ts";
import { InvocationResponseSchema, OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { serviceDefinition } from "#operators/oaas/grpc/definition.ts";

/** A call that has begun. */
export interface Begun {
  readonly payload: string;
  /** The token of an exclusive call. Empty for other calls. */
  readonly token: string;
  readonly header: (name: string) => string;
  /** Ends the call with this text, or with its own payload by default. */
  answer(text?: string): void;
  fail(code: number, message: string): void;
}

/** Returns the headers that a function forwards with every call that it makes. */
export function handedOn({ header }: Begun): Record<string, string> {
  const names = ["traceparent", "tracestate", "x-oprc-exclusive", "x-oprc-caller"];
  return Object.fromEntries(names.map((name) => [name, header(name)]).filter(([, text]) => text));
}

type Call = ServerUnaryCall<ObjectInvocationRequest, InvocationResponse>;

/** A function that holds each call until the test ends it. */
export class HeldFunction {
  readonly begun: Begun[] = [];
  readonly #server = new Server();
  #url = "";
  #wake: () => void = () => undefined;

  private constructor() {
    const begin = (call: Call, done: sendUnaryData<InvocationResponse>): void => {
      this.#begin(call, done);
    };
    this.#server.addService(serviceDefinition(OprcFunction), { invokeObj: begin, invokeFn: begin });
  }

  static async start(): Promise<HeldFunction> {
    const held = new HeldFunction();
    const credentials = ServerCredentials.createInsecure();
    const port = await new Promise<number>((resolve, reject) => {
      held.#server.bindAsync("127.0.0.1:0", credentials, (error, bound) => {
        if (error === null) resolve(bound);
        else reject(error);
      });
    });
    held.#url = `http://127.0.0.1:${port}`;
    return held;
  }

  get url(): string {
    return this.#url;
  }

  /** Waits for call number `count` to begin, and returns it. */
  async whenBegun(count: number): Promise<Begun> {
    for (;;) {
      const call = this.begun[count - 1];
      if (call !== undefined) return call;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  close(): void {
    this.#server.forceShutdown();
  }

  #begin(call: Call, done: sendUnaryData<InvocationResponse>): void {
    const { payload } = call.request;
    const header = (name: string): string => String(call.metadata.get(name)[0] ?? "");
    this.begun.push({
      payload: Buffer.from(payload).toString(),
      token: header("x-oprc-exclusive"),
      header,
      answer: (text) => {
        const answer = text === undefined ? payload : Buffer.from(text);
        done(null, create(InvocationResponseSchema, { payload: answer }));
      },
      fail: (code, message) => done({ code, details: message }),
    });
    this.#wake();
  }
}
