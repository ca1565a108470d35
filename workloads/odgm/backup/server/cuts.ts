// The cuts in which a member takes part. A Job can die at any time, so each cut ends by itself.
import type { CancelTimer } from "#api/base/index.ts";
import type {
  CutRequest,
  ExportCutRequest,
  ExportPart,
  KeepCutRequest,
  PinCutRequest,
} from "#api/gen/oaas-backup_pb.ts";

import { refuse } from "../../base/errors.ts";
import { nodeTimers } from "../../base/timers.ts";
import type { Member } from "../../member/member.ts";
import { Cut, pinLost } from "./cut.ts";

/** How long a pin outlives the last word of its Job, before and after its confirmation. */
const UNCONFIRMED_MS = 15_000;
const CONFIRMED_MS = 300_000;
const LOOK_MS = 500;
/** The most cuts of one collection. */
const CUTS_MAX = 8;
/** A full disk should still get its backup, so it keeps pins that take at most this share of it. */
const FULL_DISK_SHARE = 0.01;

type CutName = Pick<CutRequest, "collection" | "cut">;

interface Kept {
  readonly cut: Cut;
  readonly collection: string;
  readonly stopLooking: CancelTimer;
  /** A monotonic time, which `keep` extends. */
  untilMs: number;
}

/** Implements the methods of `oaas.Backup` for cuts. They throw refusals. */
export class Cuts {
  readonly #member: Member;
  readonly #kept = new Map<string, Kept>();

  constructor(member: Member) {
    this.#member = member;
  }

  /** Asking the quorums also wakes idle groups, and exposes leaders that were replaced. */
  async prepare(collection: string): Promise<number[]> {
    const led = this.#member
      .collection(collection)
      .ownShards.filter(
        ({ lead, slots }) => lead.kind === "here" && slots?.ledger.incoming.length === 0,
      );
    const confirmed = await Promise.all(led.map(async ({ hold }) => await hold?.confirm()));
    return led.filter((_, at) => confirmed[at] === true).map(({ partition }) => partition);
  }

  async pin(request: PinCutRequest): Promise<void> {
    const { collection } = request;
    const others = [...this.#kept.values()].filter((one) => one.collection === collection);
    if (others.length >= CUTS_MAX || this.#kept.has(keyOf(request))) {
      throw refuse("OVERLOADED", `${others.length} backups of ${collection} are running`);
    }
    const kept: Kept = {
      cut: new Cut(this.#member, request),
      collection,
      untilMs: performance.now() + UNCONFIRMED_MS,
      stopLooking: nodeTimers.every(LOOK_MS, () => {
        if (performance.now() > kept.untilMs || this.#lacksRoom()) this.release(request);
      }),
    };
    this.#kept.set(keyOf(request), kept);
    await this.#orRelease(request, kept.cut.pin());
  }

  async confirm(request: CutName): Promise<void> {
    await this.#orRelease(request, this.#find(request).cut.confirm());
    this.keep({ ...request, copied: [] });
  }

  async *export(request: ExportCutRequest): AsyncGenerator<ExportPart> {
    yield* this.#find(request).cut.export(request.partition);
  }

  keep(request: CutName & Pick<KeepCutRequest, "copied">): void {
    const kept = this.#find(request);
    kept.untilMs = performance.now() + CONFIRMED_MS;
    for (const partition of request.copied) kept.cut.forget(partition);
  }

  release(name: CutName): void {
    const kept = this.#kept.get(keyOf(name));
    this.#kept.delete(keyOf(name));
    kept?.stopLooking();
    kept?.cut.release();
  }

  #find(name: CutName): Kept {
    const kept = this.#kept.get(keyOf(name));
    if (kept === undefined) throw pinLost();
    return kept;
  }

  async #orRelease(name: CutName, step: Promise<void>): Promise<void> {
    try {
      await step;
    } catch (cause: unknown) {
      this.release(name);
      throw cause;
    }
  }

  #lacksRoom(): boolean {
    const { mayGrow, diskUsage } = this.#member;
    if (mayGrow) return false;
    const bytes = [...this.#kept.values()].reduce((sum, { cut }) => sum + cut.preservedBytes, 0);
    return bytes > diskUsage.capacityBytes * FULL_DISK_SHARE;
  }
}

function keyOf({ collection, cut }: CutName): string {
  return `${collection}/${cut}`;
}
