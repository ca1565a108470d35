// The notes that an ordinary method stores at its own partition for the next run of the same call,
// on any runner: the refusals that no target can seal, and its effects before it gave way.
import { cutText } from "#api/base/index.ts";
import { countOf, parseFields, textOf } from "#api/workload/oaas/calls/json-fields.ts";
import { detailsOfText } from "#api/workload/older-texts.ts";
import { GrpcCode } from "#api/workload/reasons.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import type { MethodCall } from "../method-call.ts";
import type { Run } from "../run.ts";
import { Journal } from "../steps/journal.ts";

const MESSAGE_LENGTH_MAX = 500;

/** The notes of one call. A failure to add one abandons the run. */
export class Notes {
  readonly journal: Journal;

  constructor({ world, ref, call }: MethodCall, run: Run, stored: ReadonlyMap<string, Uint8Array>) {
    // The member numbers the notes, so they are stored one at a time.
    let last: Promise<unknown> = Promise.resolve();
    const store = async (name: string, bytes: Uint8Array): Promise<void> => {
      await (last = last.then(() => world.recordStep(ref, call.id ?? "", name, bytes, run.signal)));
    };
    this.journal = new Journal(run, stored, store, call);
  }

  /** The refusal of this key that an earlier run has reacted to, if there is one. */
  refusalOf(key: string): GrpcFailure | undefined {
    const fields = parseFields(this.journal.get(key)?.json);
    if (fields === undefined) return undefined;
    const status = countOf(fields["status"]) ?? GrpcCode.unknown;
    const [code = "", message = ""] = [textOf(fields["code"]), textOf(fields["message"])];
    return new GrpcFailure(status, code, message, { details: detailsOfText(code, message) });
  }

  /** Stores a refusal, so that every later run gets it again. Resolves when it is durable. */
  addRefusal(key: string, { status, code, message }: GrpcFailure): Promise<void> {
    const json = JSON.stringify({ status, code, message: cutText(message, MESSAGE_LENGTH_MAX) });
    return this.journal.add(key, "a refused call", { kind: "handled", note: "", json });
  }
}
