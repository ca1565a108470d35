// Converts between the payloads of an `http` method and the standard Request and Response.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import { HttpRequestSchema, HttpResponseSchema, type HttpHeader } from "#api/gen/oaas-runner_pb.ts";
import {
  allowedVerbs,
  HTTP_BODY_BYTES_MAX,
  HTTP_MARK,
  isSafeVerb,
} from "#api/workload/oaas/calls/http.ts";

import { FunctionError } from "../../errors.ts";
import type { Answer, Invocation } from "../../serve.ts";
import type { MethodCall } from "./method-call.ts";

/** The answer of a method that has returned a Response, whose body has been read. */
export class HttpAnswer implements Answer {
  readonly headers = { [HTTP_MARK]: "true" };
  readonly payload: Uint8Array;

  constructor(payload: Uint8Array) {
    this.payload = payload;
  }
}

/**
 * The Request of an `http` method; undefined for any other method. Throws INVALID_REQUEST if the
 * call has come by the wrong route or with the wrong HTTP method, as it can during a rollout.
 */
export function requestOf({ name, options: { http }, call }: MethodCall): Request | undefined {
  const isWrapped = HTTP_MARK in call.options;
  if (http === undefined && !isWrapped) return undefined;
  if (http === undefined)
    throw invalid(`${name} is not an http method: call it at invokes/${name}`);
  if (!isWrapped) throw invalid(`${name} is an http method: call it at http/${name}`);
  const request = decodeRequest(call.payload);
  if (allowedVerbs(http).some((verb) => verb === request.method)) return request;
  throw invalid(`${name} does not allow ${request.method}`);
}

/** Reads a Response. Throws if its body is too large. */
export async function encodeResponse(
  { name: method, world, ref }: MethodCall,
  response: Response,
): Promise<HttpAnswer> {
  if (response.headers.has("set-cookie")) {
    world.warn(`${method} sets a cookie, which the gateway drops: use a token in the URL`, ref);
  }
  if (/^text\/event-stream\b/i.test(response.headers.get("content-type") ?? "")) {
    const fix = "to stream, call emit in a method without the option http";
    world.warn(`${method} returns an event stream, which is sent only at its end: ${fix}`, ref);
  }
  if (response.status < 200) throw new Error(`${method} has returned a Response without a status`);
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    chunks.push(chunk);
    bytes += chunk.byteLength;
    if (bytes <= HTTP_BODY_BYTES_MAX.response) continue;
    const limit = `more than ${HTTP_BODY_BYTES_MAX.response} bytes`;
    throw new Error(`${method} has returned a body of ${limit}: redirect to a file instead`);
  }
  // `fetch` has decompressed the body of a response that it returned.
  const isKept = ({ name }: Pick<HttpHeader, "name">): boolean =>
    response.url === "" || name !== "content-encoding";
  const headers = listOf(response.headers).filter(isKept);
  const fields = { status: response.status, headers, body: Buffer.concat(chunks) };
  return new HttpAnswer(toBinary(HttpResponseSchema, create(HttpResponseSchema, fields)));
}

/** Wraps a Request as the gateway does, for TestWorld. */
export async function encodeRequest(
  request: Request,
): Promise<Pick<Invocation, "payload" | "options">> {
  const { method: verb, url } = request;
  const body = new Uint8Array(await request.arrayBuffer());
  const message = create(HttpRequestSchema, { verb, url, headers: listOf(request.headers), body });
  return { payload: toBinary(HttpRequestSchema, message), options: { [HTTP_MARK]: "true" } };
}

/** The Response in an answer, for TestWorld. */
export function decodeResponse({ payload }: HttpAnswer): Response {
  const { status, headers, body } = fromBinary(HttpResponseSchema, payload);
  return new Response(body.byteLength === 0 ? null : body, { status, headers: pairsOf(headers) });
}

function decodeRequest(payload: Uint8Array): Request {
  try {
    const { verb: method, url, headers, body } = fromBinary(HttpRequestSchema, payload);
    return new Request(url, {
      method,
      headers: pairsOf(headers),
      body: isSafeVerb(method) ? null : body,
    });
  } catch (cause: unknown) {
    throw invalid(`the request is malformed: ${errorMessage(cause)}`, cause);
  }
}

function listOf(headers: Headers): Pick<HttpHeader, "name" | "value">[] {
  return [...headers].map(([name, value]) => ({ name, value }));
}

function pairsOf(headers: readonly HttpHeader[]): [string, string][] {
  return headers.map(({ name, value }) => [name, value]);
}

function invalid(message: string, cause?: unknown): FunctionError {
  return new FunctionError("INVALID_REQUEST", message, cause);
}
