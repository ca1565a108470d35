// The result of evaluating the goals of one function or of the class's data.

import type { CallFigures, PodFigures } from "./figures.ts";
import type { Goals, Verdict } from "./judge.ts";
import type { PodState, ReplicaDecision } from "./replicas.ts";
import type { Sizing } from "./sizing.ts";

/** The metrics and verdicts of one function or of the class's data. */
export interface Measurement {
  readonly name: string;
  readonly goals: Goals;
  /** The call metrics; undefined if there are no fresh ones. */
  readonly seen: CallFigures | undefined;
  /** The total resource usage of the `readyPods` ready pods. */
  readonly usage: PodFigures;
  readonly readyPods: number;
  /** Of the data only: the CPU usage of its busiest pod. */
  readonly busiestMillicores?: number;
  /** One verdict per goal, the worst first; empty without call metrics. */
  readonly verdicts: readonly Verdict[];
  /** The state of the pods; absent for the data and for functions without a Deployment. */
  readonly state?: PodState;
  /** The scaling decision; absent for the data and for functions without a Deployment. */
  readonly decision?: ReplicaDecision;
  /** True if the operator applies `decision`; otherwise it is only a recommendation. */
  readonly isEnforced: boolean;
  /** The capacity; absent for the data and for functions without a throughput goal. */
  readonly sizing?: Sizing | undefined;
}
