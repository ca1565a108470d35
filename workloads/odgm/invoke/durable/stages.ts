import { EFFECT_BYTES_MAX } from "#api/workload/write-limits.ts";
import type { ExclusiveToken, HeldToken } from "#workloads/core/grid/demand/index.ts";
import { renderExclusiveToken } from "#workloads/core/grid/demand/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";

import type { Member } from "../../member/member.ts";
import type { Pipeline } from "../pipeline.ts";
import type { DurableAttempt } from "./durable-attempt.ts";
import type { LedCall } from "./durable-call.ts";
import { StagedCall } from "./staged.ts";

/** A call without a key stores no result, so it may write as much as its partition accepts. */
const UNKEYED_BYTES_MAX = 64 * 1024 * 1024;

/** What a running function reaches with its staged token. */
export interface Stage {
  readonly token: ExclusiveToken;
  /** The token as the function gets it. */
  readonly tokenText: string;
  readonly staged: StagedCall;
  /** Present for a run on proposed state. */
  readonly pipeline?: Pipeline | undefined;
  /** Present for a durable function, which may record steps. */
  readonly attempt?: DurableAttempt | undefined;
  /** Makes the token stale. The staged writes stay readable. */
  readonly close: () => void;
}

/** The stages of the exclusive calls that run on this member. */
export class Stages {
  readonly #mayGrow: () => boolean;
  /** By class and object. After a move within this member, the run at the target takes the entry. */
  readonly #open = new Map<string, Stage>();

  constructor(member: Pick<Member, "mayGrow">) {
    this.#mayGrow = () => member.mayGrow;
  }

  /** Routes the reads and writes that carry this token to a layer over `reader`. */
  open(
    { collection, shard, id, object = "" }: LedCall,
    {
      token,
      reader,
      pipeline,
      attempt,
    }: Pick<Stage, "token" | "pipeline" | "attempt"> & { readonly reader: RecordReader },
  ): Stage {
    const cls = collection.name;
    const name = `${cls}/${object}`;
    // A full disk refuses a call with a key before it starts, and lets one that has started end.
    const limits =
      id === undefined
        ? { bytesMax: UNKEYED_BYTES_MAX, mayGrow: this.#mayGrow }
        : { bytesMax: EFFECT_BYTES_MAX };
    const staged = new StagedCall({ partition: shard.partition, reader }, limits);
    const { term, sequence } = token;
    const tokenText = renderExclusiveToken({ term, sequence, cls, object, staged: true });
    const close = (): void => {
      if (this.#open.get(name) === stage) this.#open.delete(name);
    };
    const stage: Stage = { token, tokenText, staged, pipeline, attempt, close };
    this.#open.set(name, stage);
    return stage;
  }

  /** The stage of this token, while its function runs. */
  find({ cls, object, term, sequence }: HeldToken): Stage | undefined {
    const stage = this.#open.get(`${cls}/${object}`);
    return stage?.token.term === term && stage.token.sequence === sequence ? stage : undefined;
  }

  /** The durable attempt whose function runs on this object. */
  attemptOn(cls: string, object: string): DurableAttempt | undefined {
    return this.#open.get(`${cls}/${object}`)?.attempt;
  }

  /** Stops the durable attempts that can record nothing any more. */
  abandonStale(): void {
    for (const { attempt } of this.#open.values()) attempt?.abandonIfStale();
  }
}
