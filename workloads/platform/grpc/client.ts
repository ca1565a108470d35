// Typed clients for the services that protoc-gen-es generates, on our own HTTP/2. They use promises
// and async iterables, put a deadline on every call, and report failures as GrpcFailure.
import type { DescMethod, DescService, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";

import { StreamAnswer, UnaryAnswer } from "./client-answers.ts";
import { ClientChannel, type ChannelTarget } from "./client-channel.ts";
import type { ClientRequest } from "./client-connection.ts";
import { methodPath } from "./definition.ts";
import { failureOf, GrpcFailure } from "./failure.ts";
import { status } from "./status.ts";

/** The options of one call. */
export interface ClientCallOptions {
  /** Milliseconds until DEADLINE_EXCEEDED. */
  readonly timeoutMs: number;
  /** Aborting this signal ends the call as CANCELLED. */
  readonly signal?: AbortSignal;
  /** The request headers, with names in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
}

type Unary<M extends DescMethod> = (
  request: MessageInitShape<M["input"]>,
  options: ClientCallOptions,
) => Promise<MessageShape<M["output"]>>;

type Streaming<M extends DescMethod> = (
  request: MessageInitShape<M["input"]>,
  options: ClientCallOptions,
) => AsyncIterable<MessageShape<M["output"]>>;

/**
 * One function per unary or server-streaming rpc. Each takes a message or its fields, throws only
 * {@link GrpcFailure}, and never retries.
 */
export type GrpcClient<S extends DescService> = {
  readonly [K in keyof S["method"]]: S["method"][K] extends { readonly methodKind: "unary" }
    ? Unary<S["method"][K]>
    : S["method"][K] extends { readonly methodKind: "server_streaming" }
      ? Streaming<S["method"][K]>
      : never;
} & {
  /** Ends the connection; calls in flight fail with UNAVAILABLE. */
  close(): void;
};

/**
 * Creates a client for the server at `target`; see {@link ClientChannel} for its connection. For
 * `firstConnectionMs` from now, calls wait for a first connection instead of failing.
 */
export function createGrpcClient<S extends DescService>(
  service: S,
  target: ChannelTarget,
  firstConnectionMs?: number,
): GrpcClient<S> {
  const channel = new ClientChannel(target, firstConnectionMs);
  const methods = service.methods
    .filter((m) => m.methodKind === "unary" || m.methodKind === "server_streaming")
    .map((method) => [
      method.localName,
      method.methodKind === "unary" ? unary(channel, method) : streaming(channel, method),
    ]);
  // The shape is GrpcClient<S> by construction; fromEntries loses it.
  return { ...Object.fromEntries(methods), close: () => channel.close() } as GrpcClient<S>;
}

function unary(channel: ClientChannel, method: DescMethod): Unary<DescMethod> {
  const path = methodPath(method);
  return async (message, options) => {
    let request = requestOf(method, path, message, options);
    if (channel.isStarting) request = await channel.untilConnected(request);
    const bytes = await new Promise<Buffer>((resolve, reject) => {
      const answer = new UnaryAnswer((end, last) => {
        if (end.code !== status.OK) reject(failureOf(end));
        else if (last === undefined) reject(malformed("the server sent neither answer nor error"));
        else resolve(last);
      });
      channel.call(request, answer);
    });
    return answerOf(method, bytes);
  };
}

function streaming(channel: ClientChannel, method: DescMethod): Streaming<DescMethod> {
  const path = methodPath(method);
  return async function* (message, options) {
    let request = requestOf(method, path, message, options);
    if (channel.isStarting) request = await channel.untilConnected(request);
    const answer = new StreamAnswer();
    const call = channel.call(request, answer);
    for await (const bytes of answer.take(call)) yield answerOf(method, bytes);
  };
}

function requestOf(
  method: DescMethod,
  path: string,
  message: MessageInitShape<DescMethod["input"]>,
  { headers = {}, timeoutMs, signal }: ClientCallOptions,
): ClientRequest {
  try {
    const bytes = toBinary(method.input, create(method.input, message));
    return { path, message: bytes, headers, timeoutMs, signal };
  } catch (cause: unknown) {
    throw malformed(
      `the request is not a valid ${method.input.typeName}: ${errorMessage(cause)}`,
      cause,
    );
  }
}

function answerOf(method: DescMethod, bytes: Buffer): MessageShape<DescMethod["output"]> {
  try {
    return fromBinary(method.output, bytes);
  } catch (cause: unknown) {
    throw malformed(
      `the answer is not a valid ${method.output.typeName}: ${errorMessage(cause)}`,
      cause,
    );
  }
}

function malformed(text: string, cause?: unknown): GrpcFailure {
  return new GrpcFailure(status.INTERNAL, "INTERNAL", text, { cause });
}
