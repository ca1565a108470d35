// Reports a function that the gateway refuses to call, whatever the health of its pods.

import { REASONS } from "#api/meta/index.ts";
import type { FunctionStatus } from "#api/oaas/v1alpha1/index.ts";

import type { FunctionPlan } from "../plan/observed.ts";
import type { WorkloadHealth } from "./workload.ts";

interface Judged {
  readonly status: FunctionStatus;
  readonly health: WorkloadHealth | undefined;
}

/** Reports a function as Down if its URL is refused. The URL stays, so callers learn the reason. */
export function withUrlRefusal(judged: Judged, { urlRefusal: message }: FunctionPlan): Judged {
  if (message === undefined) return judged;
  const reason = REASONS.FunctionUrlRefused;
  const { ready = 0, replicas = 0 } = judged.health ?? {};
  const trouble = { reason, message, failing: true, stalled: true } as const;
  return {
    status: { ...judged.status, condition: "Down", ready: false, reason, message },
    health: { ready, replicas, settled: false, trouble },
  };
}
