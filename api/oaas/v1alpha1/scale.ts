// The number of pods of a function, or of the code of a class.

import type { Int32, Ratio } from "../../meta/index.ts";

/**
 * Number of pods and how it changes.
 *
 * @x-kubernetes-validations [
 *   {
 *     rule: "!has(self.max) || (has(self.min) ? self.min : 1) <= self.max",
 *     message: "min (default 1) must not be above max",
 *     fieldPath: ".min",
 *   },
 *   {
 *     rule: "!has(self.idleSeconds) || (has(self.min) && self.min == 0)",
 *     message: "idleSeconds applies to scaling to zero: set min to 0, or remove idleSeconds",
 *     fieldPath: ".idleSeconds",
 *   },
 * ]
 */
export interface Scale {
  /**
   * Fewest pods. With 0, an idle function has no pods and the next call starts one. Default by the
   * template.
   *
   * @maximum 1000
   */
  readonly min?: Int32;
  /**
   * Time without calls after which a function with min 0 loses its pods. Default 300.
   *
   * @minimum 10
   * @maximum 86400
   */
  readonly idleSeconds?: Int32;
  /**
   * Most pods; above min, the template may add an autoscaler.
   *
   * @minimum 1
   * @maximum 1000
   */
  readonly max?: Int32;
  /**
   * Calls in flight per pod at which pods are added, up to max (default 10). Excludes
   * targetCpuUtilization.
   *
   * @minimum 1
   */
  readonly concurrency?: Int32;
  /** Share of requested CPU at which pods are added, such as "0.8". */
  readonly targetCpuUtilization?: Ratio;
}
