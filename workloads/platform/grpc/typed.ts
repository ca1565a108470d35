// Services of protoc-gen-es with typed handlers: promises and async iterables.
import type { DescMethod, DescService, MessageShape } from "@bufbuild/protobuf";
import { fromBinary, toBinary } from "@bufbuild/protobuf";

import { assert, errorMessage } from "#api/base/index.ts";

import type { CallListener, GrpcMethod, GrpcServices, ServerCall } from "./call.ts";
import { methodPath } from "./definition.ts";
import { GrpcFailure } from "./failure.ts";
import { unaryMethod } from "./unary.ts";
import { status } from "./status.ts";

/** The metadata of a call that its handler receives with the request. */
export interface ServerContext {
  /** The caller's deadline on the clock of `performance.now()`; Infinity if it has none. */
  readonly deadlineAtMs: number;
  /** Aborted when the caller cancels or its deadline passes. */
  readonly signal: AbortSignal;
  /** The IP address of the connection's other end; empty if it is unknown. */
  readonly peerAddress: string;
  /** Returns the value of the metadata entry with this lower-case name. */
  readonly header: (name: string) => string | undefined;
  /** Ends the call at once. The handler's own answer is then dropped. */
  fail(failure: GrpcFailure): void;
  /** Sends the headers of the response before its message. */
  sendHead(): void;
}

type UnaryHandler<M extends DescMethod> = (
  request: MessageShape<M["input"]>,
  context: ServerContext,
) => Promise<MessageShape<M["output"]>>;

type ServerStreamHandler<M extends DescMethod> = (
  request: MessageShape<M["input"]>,
  context: ServerContext,
) => AsyncIterable<MessageShape<M["output"]>>;

/**
 * One function per unary or server-streaming rpc. A thrown {@link GrpcFailure} becomes its status
 * and reason trailer, anything else INTERNAL. Streams with a sending client are served raw.
 */
export type ServiceHandlers<S extends DescService> = {
  readonly [K in keyof S["method"]]: S["method"][K] extends { readonly methodKind: "unary" }
    ? UnaryHandler<S["method"][K]>
    : S["method"][K] extends { readonly methodKind: "server_streaming" }
      ? ServerStreamHandler<S["method"][K]>
      : never;
};

/**
 * Adds a typed service. Successful unary calls end with `trailers`: alternating names and values.
 */
export function addService<S extends DescService>(
  services: GrpcServices,
  service: S,
  handlers: ServiceHandlers<S>,
  trailers?: readonly string[],
): void {
  for (const method of service.methods) {
    // The mapped type gives each handler's type, but a loop over descriptors loses it.
    const handler = handlers[method.localName as keyof ServiceHandlers<S>] as unknown;
    switch (method.methodKind) {
      case "unary":
        services.add(
          methodPath(method),
          unary(method, handler as UnaryHandler<DescMethod>, trailers),
        );
        break;
      case "server_streaming":
        services.add(
          methodPath(method),
          streaming(method, handler as ServerStreamHandler<DescMethod>),
        );
        break;
      case "client_streaming":
      case "bidi_streaming":
        assert(false, `${method.name} sends a stream: serve it raw`);
    }
  }
}

/** The failure for calls that a closing server does not finish. */
export function shuttingDown(): GrpcFailure {
  return new GrpcFailure(status.UNAVAILABLE, "SHUTTING_DOWN", "the server is shutting down");
}

/** The context of a call; its signal is created on first use. */
class Context implements ServerContext {
  readonly deadlineAtMs: number;
  readonly peerAddress: string;
  readonly header: (name: string) => string | undefined;
  readonly #call: ServerCall;
  #abort: AbortController | undefined;
  #isGone = false;

  constructor(call: ServerCall) {
    this.#call = call;
    this.deadlineAtMs = call.deadlineAtMs;
    this.peerAddress = call.peerAddress;
    this.header = (name) => call.header(name);
  }

  get signal(): AbortSignal {
    this.#abort ??= new AbortController();
    if (this.#isGone) this.#abort.abort();
    return this.#abort.signal;
  }

  fail(failure: GrpcFailure): void {
    this.#call.fail(failure);
  }

  sendHead(): void {
    this.#call.sendHead();
  }

  abort(): void {
    this.#isGone = true;
    this.#abort?.abort();
  }
}

/** A unary method whose handler decodes and encodes its messages by itself. */
export function bytesMethod(
  handler: (request: Buffer, context: ServerContext) => Promise<Uint8Array>,
): GrpcMethod {
  return unaryMethod((bytes, call) => {
    const context = new Context(call);
    const serve = async (): Promise<void> => {
      call.write(await handler(bytes, context));
      call.finish();
    };
    serve().catch((cause: unknown) => call.fail(cause));
    return () => context.abort();
  });
}

function unary(
  method: DescMethod,
  handler: UnaryHandler<DescMethod>,
  trailers: readonly string[] | undefined,
): GrpcMethod {
  return unaryMethod((bytes, call) => {
    const request = requestOf(method, bytes, call);
    if (request === undefined) return undefined;
    const context = new Context(call);
    answerOf(handler, request, context)
      .then((response) => {
        call.write(toBinary(method.output, response));
        call.finish(trailers);
      })
      .catch((cause: unknown) => call.fail(cause));
    return () => context.abort();
  });
}

type Message = MessageShape<DescMethod["input"]>;

/** Runs a handler, so that even a synchronous throw ends only its call and not the process. */
function answerOf(
  handler: UnaryHandler<DescMethod>,
  request: Message,
  context: ServerContext,
): ReturnType<UnaryHandler<DescMethod>> {
  try {
    return handler(request, context);
  } catch (cause: unknown) {
    return Promise.reject(cause);
  }
}

function requestOf(method: DescMethod, bytes: Buffer, call: ServerCall): Message | undefined {
  try {
    return fromBinary(method.input, bytes);
  } catch (cause: unknown) {
    const text = `the request is not a valid ${method.input.typeName}: ${errorMessage(cause)}`;
    call.fail(new GrpcFailure(status.INVALID_ARGUMENT, "MALFORMED_REQUEST", text, { cause }));
    return undefined;
  }
}

/** A streaming handler is paused while more than this many bytes are unsent. */
const UNSENT_BYTES_MAX = 256 * 1024;

function streaming(method: DescMethod, handler: ServerStreamHandler<DescMethod>): GrpcMethod {
  return (call) => new Streaming(call, method, handler);
}

class Streaming implements CallListener {
  readonly #call: ServerCall;
  readonly #method: DescMethod;
  readonly #handler: ServerStreamHandler<DescMethod>;
  readonly #context: Context;
  #request: Buffer | undefined;
  #goOn: () => void = () => undefined;

  constructor(call: ServerCall, method: DescMethod, handler: ServerStreamHandler<DescMethod>) {
    this.#call = call;
    this.#method = method;
    this.#handler = handler;
    this.#context = new Context(call);
  }

  get heldBytes(): number {
    return this.#request?.buffer.byteLength ?? 0;
  }

  message(bytes: Buffer): void {
    if (this.#request === undefined) this.#request = bytes;
    else this.#call.refuse("the method takes one message");
  }

  end(): void {
    if (this.#request === undefined) {
      this.#call.refuse("the method takes one message and got none");
      return;
    }
    const request = requestOf(this.#method, this.#request, this.#call);
    this.#request = undefined;
    if (request === undefined) return;
    this.#pump(request).then(
      () => this.#call.finish(),
      (cause: unknown) => this.#call.fail(cause),
    );
  }

  gone(): void {
    this.#context.abort();
    this.#goOn();
  }

  drained(): void {
    this.#goOn();
  }

  closing(): void {
    this.#call.fail(shuttingDown());
    this.gone();
  }

  async #pump(request: Message): Promise<void> {
    for await (const item of this.#handler(request, this.#context)) {
      if (this.#call.hasEnded) return;
      this.#call.write(toBinary(this.#method.output, item));
      if (this.#call.unsentBytes <= UNSENT_BYTES_MAX) continue;
      await new Promise<void>((resolve) => (this.#goOn = resolve));
    }
  }
}
