// Stored calls of Internal and Private functions in a class without rules. A caller that may not
// call the function can list and cancel them and retry failed ones, so that an operator can clear
// them. It cannot read their values or run them early. In a class with rules, the rules decide.
import type { StoredCall } from "#api/gen/oaas-calls_pb.ts";
import { mayCall } from "#workloads/core/grid/call-metadata/index.ts";

import { refuse } from "../base/errors.ts";
import { callerIn } from "../invoke/function-call.ts";
import { isProtected } from "../meta/class-settings.ts";
import type { Inquiry } from "./at-leader.ts";
import type { Listed } from "../invoke/call-ids.ts";

/** Checks one caller's access. It knows only the functions of the classes that are served here. */
export class ClosedCalls {
  readonly #inquiry: Inquiry;
  /**
   * Whether these restrictions apply. False for a class with rules, and without certificates, where
   * callers cannot be identified.
   */
  readonly #applies: boolean;
  readonly #caller: string | undefined;

  constructor(inquiry: Inquiry) {
    const { callers } = inquiry.host;
    this.#inquiry = inquiry;
    this.#applies = callers !== undefined && !isProtected(inquiry.collection.spec);
    this.#caller = callers && callerIn(callers, inquiry.call.headers);
  }

  /** Removes the values that the caller may not see. `found` is needed for a call in full. */
  hideValues(call: StoredCall, found?: Listed): void {
    // The argument of a trigger on a function's end is the result of that function.
    const source = found !== undefined && "stored" in found ? found.stored.event.fn : undefined;
    if (source !== undefined && this.#whyClosed("", source) !== undefined) delete call.argument;
    const why = this.#whyClosed(call.targetClsId, call.fnId);
    if (why === undefined) return;
    delete call.argument;
    delete call.replay;
    for (const step of call.steps) delete step.result;
    if (call.lastError !== undefined) call.lastError.message = `hidden, because ${why}`;
  }

  /**
   * Throws ACCESS_DENIED if a retry would run the call of an Internal or Private function early.
   */
  checkRetry({ state, targetClsId, fnId }: StoredCall): void {
    const why = state === "waiting" ? this.#whyClosed(targetClsId, fnId) : undefined;
    if (why !== undefined) throw refuse("ACCESS_DENIED", `the call cannot be run early: ${why}`);
  }

  /** `target` is empty for the class that stores the call. */
  #whyClosed(target: string, fn: string): string | undefined {
    if (!this.#applies) return undefined;
    const { host, collection } = this.#inquiry;
    const cls = target === "" ? collection.name : target;
    const served = host.member.collections.find(({ name }) => name === cls);
    const access = served?.functions.find(fn)?.access ?? "";
    if (mayCall(access, cls, this.#caller)) return undefined;
    return `function "${fn}" is ${access} and its package has no rules`;
  }
}
