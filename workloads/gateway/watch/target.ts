// Whether a call can be watched, decided from the routing table.
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { GrpcCode, type CallFault } from "#workloads/core/net/rest/index.ts";

import type { GatewayCall } from "../calls/call.ts";
import type { Dispatcher } from "../calls/dispatcher.ts";
import type { ClassRoute, FunctionTarget } from "../routing/class-route.ts";

/** A method or an object that can be watched. */
export interface WatchTarget {
  readonly kind: "target";
  readonly route: ClassRoute;
  /** The watched function; undefined for a stream of versions. */
  readonly fn: FunctionTarget | undefined;
}

/**
 * Whether the watch streams versions. Such a watch is checked and routed like a read, but the read
 * is never sent.
 */
export function isOfVersions({ method }: GatewayCall): boolean {
  return method === Method.GET;
}

/** Applies the checks of an ordinary call, such as Internal and Private, and those of a watch. */
export function findTarget(
  calls: Dispatcher,
  call: GatewayCall,
): WatchTarget | { readonly kind: "fault"; readonly fault: CallFault } {
  const destination = calls.destinationOf(call);
  if (destination.kind === "fault") return destination;
  const { fn, namespace } = destination;
  const route = calls.routeOf({ cls: call.cls, namespace: namespace || undefined });
  if (route === undefined) {
    return unsupported("a gateway without a routing table serves no watches");
  }
  if (fn !== undefined && (!fn.immutable || fn.durable)) {
    return invalid(`"${fn.name}" cannot be watched: it is not a readonly method`);
  }
  if (fn?.stateless === false && call.method === Method.INVOKE_FN) {
    return invalid(`"${fn.name}" is a method of an object: watch objects/ID/watches/${fn.name}`);
  }
  if (route.shardType === "Mst" && fn?.stateless !== true) {
    return unsupported(`class "${route.name}" is Mst: its replicas do not agree on versions`);
  }
  return { kind: "target", route, fn };
}

function invalid(message: string): { readonly kind: "fault"; readonly fault: CallFault } {
  const fault = { code: GrpcCode.invalidArgument, reason: "INVALID_REQUEST", message };
  return { kind: "fault", fault };
}

function unsupported(message: string): { readonly kind: "fault"; readonly fault: CallFault } {
  return { kind: "fault", fault: { code: GrpcCode.unimplemented, reason: "UNSUPPORTED", message } };
}
