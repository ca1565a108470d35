import { InFlight } from "#api/base/index.ts";
import type { OpenStep } from "#api/workload/oaas/calls/attempts.ts";
import { EFFECT_BYTES_MAX } from "#api/workload/oaas/calls/write-limits.ts";
import type { ExclusiveToken, HeldToken } from "#workloads/core/grid/call-metadata/index.ts";
import { renderExclusiveToken } from "#workloads/core/grid/call-metadata/index.ts";
import { keyOfId } from "#workloads/core/grid/invocations/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";

import type { Member } from "../../member/member.ts";
import type { CallNotes } from "../call-notes.ts";
import type { Pipeline } from "../pipeline.ts";
import { StagedCall } from "./staged.ts";

/** A call without a key stores no result, so it may write as much as its partition accepts. */
const UNKEYED_BYTES_MAX = 64 * 1024 * 1024;

/** The attempt of a durable function, while the function runs. */
export interface RunningAttempt {
  readonly id: string;
  /** The number of the attempt, starting at 1. */
  readonly number: number;
  /**
   * Whether the function is a method, whose runner is notified of a cancellation and reports back.
   */
  readonly isCancellable: boolean;
  readonly isCancelled: boolean;
  /** See `restoreFence`. */
  readonly isVoid?: () => boolean;
  /** Authorizes the requests of a workflow's attempt, which has no token. */
  readonly secret?: string | undefined;
  /** Called at a cancellation, a notice, and the end of the function. Each removes itself. */
  readonly polls: Set<() => void>;
  /** The steps that the attempt waits for. Each report of its runner replaces them. */
  open?: readonly OpenStep[] | undefined;
  /** Tells the runner to abort. Once its running steps have ended, the call ends as cancelled. */
  cancel(done: () => void): void;
  /** Aborts the steps of a method if another leader or partition has taken the call over. */
  abandonIfStale(): void;
}

interface StagingCall {
  readonly collection: { readonly name: string };
  readonly shard: { readonly partition: number };
  readonly id?: string | undefined;
  readonly object: string | undefined;
}

/** The state that a running function accesses with its staged token. */
export interface Stage {
  readonly token: ExclusiveToken;
  /** The token as the function gets it. */
  readonly tokenText: string;
  readonly staged: StagedCall;
  /** Present for a run on proposed state. */
  readonly pipeline?: Pipeline | undefined;
  /** The running attempt of a durable function, which may record steps. */
  readonly attempt?: RunningAttempt | undefined;
  /** The call's notes. Only an ordinary method under call format 2 has them. */
  readonly notes?: CallNotes | undefined;
  /** Makes the token stale. The staged writes stay readable. */
  readonly close: () => void;
}

/** The stages of the exclusive calls that run on this member, and its running workflows. */
export class Stages {
  readonly #mayGrow: () => boolean;
  /** Stages by class and object. After a move within this member, the target's run takes over. */
  readonly #open = new Map<string, InFlight<string, Stage>>();
  /** The attempts of workflows, by `workflowName`. */
  readonly #workflows = new InFlight<string, RunningAttempt>();

  constructor(member: Pick<Member, "mayGrow">) {
    this.#mayGrow = () => member.mayGrow;
  }

  /** Whether no stage is open. Workflows have none. */
  get isEmpty(): boolean {
    return [...this.#open.values()].every(({ size }) => size === 0);
  }

  /** Routes the reads and writes that carry this token to a layer over `reader`. */
  open(
    { collection, shard, id, object = "" }: StagingCall,
    {
      token,
      reader,
      pipeline,
      attempt,
      notes,
    }: Pick<Stage, "token" | "pipeline" | "attempt" | "notes"> & { readonly reader: RecordReader },
  ): Stage {
    const cls = collection.name;
    const open = this.#open.get(cls) ?? new InFlight<string, Stage>();
    // A full disk refuses a keyed call before it starts, but lets a call that has started finish.
    const limits =
      id === undefined
        ? { bytesMax: UNKEYED_BYTES_MAX, mayGrow: this.#mayGrow }
        : { bytesMax: EFFECT_BYTES_MAX };
    const staged = new StagedCall({ partition: shard.partition, reader }, limits);
    const { term, sequence } = token;
    const tokenText = renderExclusiveToken({ term, sequence, cls, object, staged: true });
    const close = (): void => {
      if (open.get(object) === stage) open.delete(object);
    };
    const stage: Stage = { token, tokenText, staged, pipeline, attempt, notes, close };
    open.set(object, stage);
    this.#open.set(cls, open);
    return stage;
  }

  /** The stage of this token, while its function runs. */
  find({ cls, object, term, sequence }: HeldToken): Stage | undefined {
    const stage = this.#open.get(cls)?.get(object);
    return stage?.token.term === term && stage.token.sequence === sequence ? stage : undefined;
  }

  /** Registers the attempt of a workflow, until the returned function is called. */
  openWorkflow({ collection, object = "" }: StagingCall, attempt: RunningAttempt): () => void {
    const name = workflowName(collection.name, object, attempt.id);
    this.#workflows.set(name, attempt);
    return () => {
      if (this.#workflows.get(name) === attempt) this.#workflows.delete(name);
    };
  }

  /** The running attempt of the durable call with this id or key. */
  findAttempt(cls: string, object: string, id: string): RunningAttempt | undefined {
    const attempt = this.#open.get(cls)?.get(object)?.attempt;
    return attempt?.id === id ? attempt : this.#workflows.get(workflowName(cls, object, id));
  }

  /** Stops the durable attempts that can no longer record their steps or result. */
  abandonStale(): void {
    for (const open of this.#open.values()) {
      for (const { attempt } of open.values()) attempt?.abandonIfStale();
    }
    for (const attempt of this.#workflows.values()) attempt.abandonIfStale();
  }
}

function workflowName(cls: string, object: string, id: string): string {
  return `${cls} ${keyOfId(id)} ${object}`;
}
