// Builds probes. Our probes check only the process, never a quorum or a dependency, because a
// restart fixes neither. Every field is written explicitly, because drift in a field that the API
// server has defaulted would not be corrected.
import type { Probe } from "kubernetes-types/core/v1.js";

/** The check that a probe makes: an HTTP path, the gRPC health service, or a TCP connection. */
export type ProbeTarget =
  | { readonly kind: "http"; readonly path: string; readonly port: number | string }
  | { readonly kind: "grpc"; readonly port: number; readonly service?: string | undefined }
  | { readonly kind: "tcp"; readonly port: number | string };

/** The timing of a probe. Absent fields take Kubernetes' own defaults. */
export interface ProbePace {
  readonly initialDelaySeconds?: number | undefined;
  readonly periodSeconds?: number | undefined;
  readonly timeoutSeconds?: number | undefined;
  readonly failureThreshold?: number | undefined;
}

/**
 * Timing of liveness probes. A process is restarted only after a minute without an answer, and an
 * answer may take five seconds: on a busy node a healthy process often needs more than one.
 */
export const LIVENESS_PACE = { periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 } as const;

/** Builds a probe with all of its fields set. */
export function probe(target: ProbeTarget, pace: ProbePace = {}): Probe {
  return {
    ...action(target),
    ...(pace.initialDelaySeconds === undefined
      ? {}
      : { initialDelaySeconds: pace.initialDelaySeconds }),
    failureThreshold: pace.failureThreshold ?? 3,
    periodSeconds: pace.periodSeconds ?? 10,
    successThreshold: 1,
    timeoutSeconds: pace.timeoutSeconds ?? 1,
  };
}

function action(target: ProbeTarget): Probe {
  switch (target.kind) {
    case "http":
      return { httpGet: { path: target.path, port: target.port, scheme: "HTTP" } };
    case "grpc":
      return { grpc: { port: target.port, service: target.service ?? "" } };
    case "tcp":
      return { tcpSocket: { port: target.port } };
  }
}
