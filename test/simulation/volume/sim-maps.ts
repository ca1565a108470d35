// The map of the volume and the service in front of it, which is slow, away, or loses its answers.
import type { MapCopy, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type {
  HolderChange,
  MapChange,
  MapOutcome,
} from "#api/workload/rawstor/volume/volume-map.ts";
import { changeMap } from "#api/workload/rawstor/volume/volume-map.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";
import type { ChangeAnswer, MapService, VolumeView } from "#workloads/rawstor/volume/ports.ts";

import type { SimClient } from "./sim-target.ts";
import type { SimTime } from "./sim-time.ts";

/** The authoritative map of the volume. */
export class SimMaps {
  spec: RawstorMapSpec;
  /** No client can reach the service before this time. */
  awayUntilMs = 0;
  /** Ignores the seen epoch, as an mds of an earlier release does. */
  ignoresSeenEpoch = false;
  /** Refuses to leave out a forgotten copy, as an mds of an earlier release does. */
  refusesForgotten = false;
  /** A new watch reports once at its start, as the stream of mds does. */
  reportsAtOnce = false;
  readonly cut = new Set<string>();
  /** The number of requests to leave out a copy that are on their way to the service. */
  leaveOutsInFlight = 0;
  /** The error that the status shows. Each report of a client replaces it. */
  trouble: string | undefined;
  /** Called after each change of the map. */
  onChange: (before: RawstorMapSpec) => void = () => undefined;
  /** Called with a copy as it was before a client left it out. */
  onLeftOut: (copy: MapCopy) => void = () => undefined;
  /** Called with each error that a client reports for the status. */
  onTrouble: (trouble: string) => void = () => undefined;
  /** Called with each number of rebuilt bytes that a client reports for the status. */
  onProgress: (doneBytes: number) => void = () => undefined;
  readonly #time: SimTime;
  readonly #dice: Dice;
  /** Maps of the past, for backups. */
  readonly #past: RawstorMapSpec[] = [];
  readonly #watchers = new Set<() => void>();
  readonly #nodes: Readonly<Record<string, string>>;

  constructor(
    spec: RawstorMapSpec,
    nodes: Readonly<Record<string, string>>,
    parts: { readonly time: SimTime; readonly dice: Dice },
  ) {
    this.spec = spec;
    this.#nodes = nodes;
    this.#time = parts.time;
    this.#dice = parts.dice;
  }

  /** Changes the map as the operator and mds do. */
  change(change: MapChange): MapOutcome {
    const outcome = changeMap(this.spec, change);
    if (outcome.kind === "changed") {
      const before = this.spec;
      this.#past.push(before);
      this.spec = outcome.spec;
      this.onChange(before);
      const left = change.kind === "leave-out" ? change.target : undefined;
      for (const copy of before.copies) if (copy.target === left) this.onLeftOut(copy);
      for (const tell of this.#watchers) this.#time.after(5, tell);
    }
    return outcome;
  }

  /** The cluster's store is restored from a backup; false if the drawn one is new or not usable. */
  restore(isUsable: (old: RawstorMapSpec) => boolean = () => true): boolean {
    const old = this.#dice.pick([...this.#past.slice(-8), this.spec]);
    if (old === this.spec || !isUsable(old)) return false;
    this.spec = old;
    return true;
  }

  /** Returns the map service as one client sees it. */
  serviceFor(client: SimClient): MapService {
    const call = async <T>(act: () => T, isLeaveOut = false): Promise<T> => {
      if (isLeaveOut) this.leaveOutsInFlight += 1;
      await this.#time.sleep(this.#dice.int(1, 5));
      if (isLeaveOut) this.leaveOutsInFlight -= 1;
      this.#assertHeard(client);
      const answer = act();
      await this.#time.sleep(this.#dice.int(1, 5));
      if (client.isDead) return new Promise(() => undefined);
      // The change was applied, but its answer is lost.
      if (this.#dice.chance(0.02)) throw new Error("the answer was lost");
      this.#assertHeard(client);
      return answer;
    };
    return {
      get: () => call(() => this.#view()),
      change: (change) => call(() => this.#answer(change), change.kind === "leave-out"),
      report: (work) =>
        call(() => {
          this.trouble = work?.trouble;
          if (work?.trouble !== undefined) this.onTrouble(work.trouble);
          if (work?.doneBytes !== undefined) this.onProgress(work.doneBytes);
        }),
      watch: (changed) => {
        const tell = (): void => {
          if (!client.isDead) changed();
        };
        this.#watchers.add(tell);
        if (this.reportsAtOnce) this.#time.after(5, tell);
        return () => this.#watchers.delete(tell);
      },
      close: () => undefined,
    };
  }

  #assertHeard({ node }: SimClient): void {
    if (this.#time.nowMs < this.awayUntilMs || this.cut.has(node)) throw new Error("mds is away");
  }

  #view(): VolumeView {
    return { spec: this.spec, nodes: this.#nodes };
  }

  #answer(sent: HolderChange): ChangeAnswer {
    const isForgotten =
      sent.kind === "leave-out" && !this.spec.copies.some(({ target }) => target === sent.target);
    if (this.refusesForgotten && isForgotten && this.spec.lease?.holder === sent.holder) {
      return { kind: "refused", reason: "NoCopy", message: "there is no such copy" };
    }
    const change = this.ignoresSeenEpoch ? { ...sent, seenEpoch: this.spec.epoch } : sent;
    const outcome = this.change(change.kind === "correct" ? addressed(change) : change);
    if (outcome.kind !== "refused") return { kind: "ok", view: this.#view() };
    const { reason, message } = outcome;
    return { kind: "refused", reason, message };
  }
}

/** Targets store no addresses. The simulation uses their names as addresses. */
function addressed(change: Extract<HolderChange, { kind: "correct" }>): HolderChange {
  const copies = change.copies.map((copy) => ({ ...copy, address: copy.target }));
  return { ...change, copies };
}
