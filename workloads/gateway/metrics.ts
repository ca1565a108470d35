import { collectDefaultMetrics, Counter, Gauge, Registry } from "prom-client";

import { MethodSchema, type Method } from "#api/gen/oaas-stream_pb.ts";
import { GrpcCode, type CallFault } from "#workloads/core/net/rest/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import {
  Endings,
  FunctionRuns,
  LazyMap,
  ShedCalls,
  type Ending,
} from "#workloads/platform/metrics/index.ts";

import type { CallWatch } from "./calls/options.ts";
import { FunctionMetrics } from "./function-metrics.ts";
import { PartitionMetrics } from "./partition-metrics.ts";
import type { ClassRoute } from "./routing/class-route.ts";
import type { CallSubject } from "./routing/resolve.ts";

const SECONDS = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30,
];

/** Values that are read at each scrape. */
export interface GaugeSources {
  readonly connections: () => number;
  readonly classes: () => number;
  /** The classes of the routing table. */
  readonly routes: () => Iterable<ClassRoute>;
  readonly links: () => number;
}

/**
 * The gateway's metrics. Labels are bounded: paths are given by template, and classes and functions
 * only if they are in the routing table.
 */
export class GatewayMetrics {
  readonly registry = new Registry();
  readonly runs = new FunctionRuns(this.registry, { monotonicMs: () => performance.now() });
  readonly shed = new ShedCalls(this.registry, { monotonicMs: () => performance.now() });
  readonly retries: Counter;
  /** Closed connections, by the limit that the client exceeded; see `FrontOptions`. */
  readonly cuts: Counter;
  readonly operatorPresent: Gauge;
  /** Calls that the guard refused, by class of the routing table and reason. */
  readonly refusals: Counter<"namespace" | "class" | "reason">;
  readonly #errors: Counter;
  /** The request metrics, indexed by path template and method. */
  readonly #requests: LazyMap<string, LazyMap<string, Ending>>;
  readonly #grpc: LazyMap<string, Ending>;
  readonly #functions: FunctionMetrics;
  readonly #partitions = new PartitionMetrics(this.registry, xxh3, Math.random);
  /** The call metrics, indexed by namespace, class, function and method. */
  readonly #calls: LazyMap<string, LazyMap<string, LazyMap<string, LazyMap<Method, Ending>>>>;

  constructor() {
    const registers = [this.registry];
    collectDefaultMetrics({ register: this.registry });
    this.#errors = new Counter({
      name: "http_errors_total",
      help: "REST requests answered with a status of 500 or more",
      labelNames: ["method", "route", "status"],
      registers,
    });
    this.retries = new Counter({
      name: "oaas_gateway_retries_total",
      help: "Retries of calls",
      registers,
    });
    this.cuts = new Counter({
      name: "oaas_gateway_connections_cut_total",
      help: "Client connections closed for their number, their memory or unread responses",
      labelNames: ["reason"],
      registers,
    });
    this.refusals = refusals(this.registry);
    this.operatorPresent = new Gauge({
      name: "oaas_gateway_operator_present",
      help: "1 while the operator's routes are watched and complete",
      registers,
    });
    const requests = restRequests(this.registry);
    this.#requests = new LazyMap(
      (route) => new LazyMap((method) => requests.of({ method, route })),
    );
    const grpc = grpcCalls(this.registry);
    this.#grpc = new LazyMap((path) => grpc.of({ path }));
    this.#functions = new FunctionMetrics(this.registry, SECONDS);
    const calls = innerCalls(this.registry);
    const ofMethod = (namespace: string, cls: string, fn: string) => (method: Method) => {
      const name = METHOD_NAMES.get(method) ?? "unknown";
      return calls.of({ class: cls, function: fn, method: name, namespace });
    };
    this.#calls = new LazyMap(
      (namespace) =>
        new LazyMap((cls) => new LazyMap((fn) => new LazyMap(ofMethod(namespace, cls, fn)))),
    );
  }

  /** Adds the gauges that are read at a scrape. */
  watch(sources: GaugeSources): void {
    const registers = [this.registry];
    const gauge = (name: string, help: string, read: () => number): void => {
      new Gauge({
        name,
        help,
        registers,
        collect() {
          this.set(read());
        },
      });
    };
    gauge("http_active_connections", "Open client connections", sources.connections);
    gauge("oaas_gateway_classes", "Classes in the routing table", sources.classes);
    gauge("oaas_gateway_links", "Links to members", sources.links);
    this.#functions.watch(sources.routes);
    this.#partitions.watch(sources.routes);
  }

  /** Records one REST response. */
  rest(seen: {
    readonly method: string;
    readonly template: string;
    readonly status: number;
    readonly seconds: number;
  }): void {
    const { status, template } = seen;
    const method = boundedMethod(seen.method);
    this.#requests.get(template).get(method).add(status, seen.seconds);
    if (status >= 500) this.#errors.inc({ method, route: template, status });
  }

  /** Records one gRPC call. All unknown paths are counted together. */
  grpc(seen: { readonly path: string; readonly code: number; readonly seconds: number }): void {
    const path = seen.code === GrpcCode.unimplemented ? "unknown" : seen.path;
    this.#grpc.get(path).add(seen.code, seen.seconds);
  }

  /** Starts to measure a call. `route` is its class, if the routing table has it. */
  begin(call: CallSubject, route: ClassRoute | undefined): CallWatch {
    if (route !== undefined) this.#partitions.count(route, call);
    const running = route && this.#functions.begin(route, call);
    return {
      answered: (fault, response, seconds) => {
        this.#ended(call, route, fault, seconds);
        running?.answered(fault, response, seconds);
      },
      left: (seconds) => running?.left(seconds),
    };
  }

  #ended(
    { cls, fn, method }: CallSubject,
    route: ClassRoute | undefined,
    fault: CallFault | undefined,
    seconds: number,
  ): void {
    const reason = fault?.reason ?? "";
    const known = reason !== "NO_CLASS" && reason !== "NO_ROUTES";
    const ofClass = this.#calls
      .get(known ? (route?.namespace ?? "") : "")
      .get(known ? cls : "unknown");
    const isListed = fn === "" || route?.functions.has(fn) !== false;
    const ofFunction = ofClass.get(known && isListed && reason !== "NO_FUNCTION" ? fn : "unknown");
    ofFunction.get(method).add(fault?.code ?? GrpcCode.ok, seconds);
  }
}

function refusals(registry: Registry): GatewayMetrics["refusals"] {
  return new Counter({
    name: "oaas_gateway_refusals_total",
    help: "Calls refused for their credential, by a rule or by a rate limit",
    labelNames: ["namespace", "class", "reason"],
    registers: [registry],
  });
}

function restRequests(registry: Registry): Endings {
  return new Endings({
    counter: { name: "http_requests_total", help: "REST requests answered" },
    histogram: {
      name: "http_request_duration_seconds",
      help: "Time from the head of a REST request to its response",
    },
    labels: ["method", "route"],
    how: "status",
    buckets: SECONDS,
    registry,
  });
}

function grpcCalls(registry: Registry): Endings {
  return new Endings({
    counter: { name: "grpc_server_handled_total", help: "gRPC calls answered" },
    histogram: { name: "grpc_server_handling_seconds", help: "Duration of a gRPC call" },
    labels: ["path"],
    how: "code",
    buckets: SECONDS,
    registry,
  });
}

function innerCalls(registry: Registry): Endings {
  return new Endings({
    counter: {
      name: "oaas_gateway_calls_total",
      help: "Calls of the data service and of functions, by class",
    },
    histogram: {
      name: "oaas_gateway_call_duration_seconds",
      help: "Time of a call from routing to its last reply",
    },
    labels: ["class", "function", "method", "namespace"],
    how: "code",
    buckets: SECONDS,
    registry,
  });
}

const METHOD_NAMES: ReadonlyMap<number, string> = new Map(
  MethodSchema.values.map((value) => [value.number, value.localName]),
);

const METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "PUT", "POST", "DELETE", "PATCH"]);

function boundedMethod(method: string): string {
  return METHODS.has(method) ? method : "other";
}
