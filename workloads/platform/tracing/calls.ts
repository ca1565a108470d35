// How the gateway and the data pods describe a call in its span.
import { Method, MethodSchema } from "#api/gen/oaas-stream_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { GrpcCode, responseStatus } from "#workloads/core/net/rest/index.ts";

import type { SpanStart } from "./spans.ts";

/** The target of a call. `fn` and `object` are empty or undefined if it has none. */
export interface TracedCall {
  readonly method: Method;
  readonly cls: string;
  readonly fn: string | undefined;
  readonly object: string | undefined;
}

/** The name and attributes of a call's span, such as "invoke shop.Cart/add" or "get shop.Cart". */
export function callSpanOf({
  method,
  cls,
  fn = "",
  object,
}: TracedCall): Pick<SpanStart, "name" | "attributes"> {
  const verb = isInvoke(method) ? "invoke" : (MethodSchema.value[method]?.name ?? "call");
  return {
    name: `${verb.replace(/^METHOD_/, "").toLowerCase()} ${cls}${fn === "" ? "" : `/${fn}`}`,
    attributes: { "oaas.class": cls, "oaas.function": fn, "oaas.object": object },
  };
}

/** The error of a call's span; undefined if it has none. A read of absent data is no error. */
export function callError(
  method: Method,
  result: Uint8Array | { readonly status: number; readonly code: string },
): string | undefined {
  if (!(result instanceof Uint8Array)) {
    const isRead = method === Method.GET || method === Method.GET_VALUE;
    const isAbsent = isRead && result.status === GrpcCode.notFound && result.code !== "NO_CLASS";
    return isAbsent ? undefined : result.code;
  }
  return isInvoke(method) ? statusError(responseStatus(result)) : undefined;
}

/** The name of an oprc.ResponseStatus; undefined for OKAY. */
export function statusError(status: number | undefined): string | undefined {
  if (status === undefined || status === ResponseStatus.OKAY) return undefined;
  return Object.entries(ResponseStatus).find(([, known]) => known === status)?.[0] ?? "UNKNOWN";
}

function isInvoke(method: Method): boolean {
  return method === Method.INVOKE_FN || method === Method.INVOKE_OBJ;
}
