// Notes that a run of an ordinary method leaves for the next run of the same call, such as a
// refusal on which it has acted. Runners read and write notes through oaas.Steps.
//
// The call itself may have no record, so each note of a keyed call is stored as the result of a key
// of its own. It expires, moves and is backed up like the result of the call.
import { fromBinary } from "@bufbuild/protobuf";

import { StepSchema } from "#api/gen/oaas-steps_pb.ts";
import type { AttemptTerms } from "#api/workload/oaas/calls/attempts.ts";
import { STEPS_BYTES_MAX, STEPS_MAX } from "#api/workload/oaas/calls/durable.ts";
import type {
  InvocationHead,
  InvocationOutcome,
  RecordedStep,
} from "#workloads/core/grid/invocations/index.ts";
import { copyHead, findInvocation } from "#workloads/core/grid/invocations/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { refuse, toFailure } from "../base/errors.ts";
import { memberClock } from "../base/member-clock.ts";
import type { ShardInvocations } from "../shards/invocations.ts";

type Head = InvocationHead & { readonly id: string };

/** The notes of one call. */
export class CallNotes {
  readonly #invocations: ShardInvocations;
  readonly #head: Head | undefined;
  /** The notes in memory. `list` appends the stored notes to them. */
  readonly #notes: RecordedStep[] = [];

  /** Without `head` the call has no key. It can rerun only here, so its notes stay in memory. */
  constructor(invocations: ShardInvocations, head: Head | undefined) {
    this.#invocations = invocations;
    this.#head = head;
  }

  /** Tells the next run whether notes exist. */
  get term(): AttemptTerms["notes"] {
    return this.list().length === 0 ? "none" : "some";
  }

  /** The notes, the oldest first. */
  list(): readonly RecordedStep[] {
    for (let note = this.#readNext(); note; note = this.#readNext()) this.#notes.push(note);
    return this.#notes;
  }

  /**
   * Adds a note, and calls `done` when a note of this name is durable. The first note of a name is
   * kept.
   */
  add(note: RecordedStep, done: (failure?: GrpcFailure) => void): void {
    const notes = this.list();
    const bytes = [...notes, note].reduce((sum, { result }) => sum + result.byteLength, 0);
    if (notes.some(({ name }) => name === note.name)) done();
    else if (notes.length >= STEPS_MAX || bytes > STEPS_BYTES_MAX) {
      const text = `a method may go on after at most ${STEPS_MAX} refused calls`;
      done(refuse("INVALID_REQUEST", `${text}, whose notes have ${STEPS_BYTES_MAX} bytes in all`));
    } else if (this.#head === undefined) {
      this.#notes.push({ name: note.name, result: new Uint8Array(note.result) });
      done();
    } else this.#store(this.#head, note, done);
  }

  #store(head: Head, note: RecordedStep, done: (failure?: GrpcFailure) => void): void {
    const result = {
      kind: "answered" as const,
      response: encoded(StepSchema, note),
    };
    const command = { ...copyHead(head), kind: "seal" as const, id: this.#nextId(head), result };
    const failureOf = (outcome: InvocationOutcome | GrpcFailure): GrpcFailure | undefined => {
      if (outcome instanceof GrpcFailure) return outcome;
      try {
        const isStored = this.list().some(({ name }) => name === note.name);
        return isStored
          ? undefined
          : refuse("TOKEN_STALE", "another run of the call has left a note");
      } catch (cause: unknown) {
        return toFailure(cause);
      }
    };
    this.#invocations.run({ command, place: head.object }, (outcome) => done(failureOf(outcome)));
  }

  #readNext(): RecordedStep | undefined {
    if (this.#head === undefined) return undefined;
    const id = this.#nextId(this.#head);
    const result = findInvocation(this.#invocations.reader, id, memberClock.nowMs())?.result;
    return result?.kind === "answered"
      ? fromBinary(StepSchema, new Uint8Array(result.response))
      : undefined;
  }

  #nextId(head: Head): string {
    return noteIdOf(head, this.#notes.length);
  }
}

/** The id of a call's note. Its space keeps it apart from callers' keys, which have none. */
export function noteIdOf(
  { id, fingerprint }: Pick<Head, "id" | "fingerprint">,
  number: number,
): string {
  return `note.${number}.${fingerprint} ${id}`;
}
