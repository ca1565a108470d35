// Implements grpc.health.v1.Health, which reports whether the server or one of its services is
// ready for calls.
import { create } from "@bufbuild/protobuf";

import {
  Health,
  HealthCheckResponse_ServingStatus as Serving,
  HealthCheckResponseSchema,
} from "#api/gen/grpc-health_pb.ts";

import { GrpcFailure } from "./failure.ts";
import type { GrpcServices } from "./call.ts";
import { addService } from "./typed.ts";
import { status } from "./status.ts";

const WATCH_MS = 1000;

/** The served services, and a readiness test that is called at every check. */
export interface HealthServiceOptions {
  /** Full names of services; the empty name (the whole server) is always known. */
  readonly services: readonly string[];
  readonly isServing: () => boolean;
}

/**
 * Adds the service. For an unknown name, Check answers NOT_FOUND and Watch answers SERVICE_UNKNOWN.
 */
export function addHealthService(services: GrpcServices, options: HealthServiceOptions): void {
  const known = new Set(["", ...options.services]);
  const now = (): Serving => (options.isServing() ? Serving.SERVING : Serving.NOT_SERVING);
  addService(services, Health, {
    check: ({ service }) => {
      if (known.has(service)) {
        return Promise.resolve(create(HealthCheckResponseSchema, { status: now() }));
      }
      return Promise.reject(
        new GrpcFailure(status.NOT_FOUND, "NO_SERVICE", `no service "${service}" here`),
      );
    },
    watch: async function* ({ service }, { signal }) {
      let told: Serving | undefined;
      while (!signal.aborted) {
        const state = known.has(service) ? now() : Serving.SERVICE_UNKNOWN;
        if (state !== told) yield create(HealthCheckResponseSchema, { status: state });
        told = state;
        await pause(signal);
      }
    },
  });
}

function pause(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, WATCH_MS);
    signal.addEventListener("abort", end, { once: true });
  });
}
