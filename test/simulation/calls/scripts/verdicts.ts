// Compares the checks after a deploy with the attempts that follow them.
import { AsyncLocalStorage } from "node:async_hooks";

import { assert } from "#api/base/index.ts";
import { parseAttemptReport, REPORT_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import type { FunctionHandler, FunctionHandlers } from "#workloads/sdk/serve.ts";

import type { Product } from "../cluster/product.ts";
import type { Argument } from "../program/interpreter.ts";
import type { ScriptPlan } from "./script.ts";

/** A request to run a workflow. */
interface Replay {
  readonly path: string;
  readonly version: number;
  readonly isCheck: boolean;
  readonly acceptsCode: boolean;
  /** Set by the runner's answer, unless that is another failure. */
  parks?: boolean;
  /** The readonly calls of a check that have no answer. `checkedRead` counts them. */
  openReads: number;
}

const current = new AsyncLocalStorage<Replay>();

/** Whether the calling workflow is only being checked. */
export function isChecked(): boolean {
  return current.getStore()?.isCheck === true;
}

/** Awaits a readonly call of a check. A new one never settles, because the check ends there. */
export async function checkedRead<T>(read: Promise<T>): Promise<T> {
  const check = current.getStore();
  assert(check !== undefined, "a check runs");
  check.openReads += 1;
  const value = await read;
  check.openReads -= 1;
  return value;
}

/** The answers of all runners to checks and attempts of workflows. */
export class Verdicts {
  /** In the order of their starts. */
  readonly #replays: Replay[] = [];

  /** The same handlers, whose answers are noted. */
  watch(product: Product, handlers: FunctionHandlers, version: number): FunctionHandlers {
    const { flow: handler } = handlers;
    if (handler === undefined) return handlers;
    const flow: FunctionHandler = async (call) => {
      const { path } = JSON.parse(Buffer.from(call.payload).toString()) as Argument;
      const { isCheck = false, acceptsCode = false } = call.terms ?? {};
      const replay: Replay = { path, version, isCheck, acceptsCode, openReads: 0 };
      this.#replays.push(replay);
      try {
        const answer = await current.run(replay, handler, call);
        replay.parks = false;
        return answer;
      } catch (cause: unknown) {
        const headers = cause instanceof product.FunctionError ? cause.answer.headers : undefined;
        const report = parseAttemptReport(headers?.[REPORT_HEADER]);
        if (report?.isCodeChanged === true) replay.parks = true;
        else if (isCheck && report !== undefined) replay.parks = false;
        throw cause;
      }
    };
    return { ...handlers, flow };
  }

  /** How many of these calls the version parks; undefined until it has answered for all. */
  mismatchesOf(paths: readonly string[], version: number): number | undefined {
    const latest = paths.map(
      (path) => this.#of(path, version).findLast(({ parks }) => parks !== undefined)?.parks,
    );
    return latest.includes(undefined) ? undefined : latest.filter(Boolean).length;
  }

  /** After a deploy at rest, a check sees the same records as the first attempt, and must agree. */
  violationsOf({ deploys }: ScriptPlan): readonly string[] {
    return this.#replays.flatMap((check) => {
      const { path, version, parks } = check;
      if (parks === undefined || deploys[version - 1]?.when !== "rest") return [];
      // A check sees nothing after a new readonly call, and no task after the open wait.
      const comesLater = ["reuse name", "move step into call"].includes(deploys[0]?.edit ?? "");
      if (!parks && (check.openReads > 0 || comesLater)) return [];
      const all = this.#of(path, version);
      const attempt = all.find(({ isCheck }) => !isCheck);
      if (attempt?.parks !== !parks || attempt.acceptsCode) return [];
      if (all.indexOf(attempt) < all.indexOf(check)) return [];
      const what = parks ? "was reported, and went on" : "was not reported, and was parked";
      return [`checks: ${path} on version ${version} ${what}`];
    });
  }

  #of(path: string, version: number): readonly Replay[] {
    return this.#replays.filter((one) => one.path === path && one.version === version);
  }
}
