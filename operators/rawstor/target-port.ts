import type { Clock, Logger } from "#api/base/index.ts";
import { ANNOTATIONS, FIELD_MANAGERS, LABELS } from "#api/meta/index.ts";
import type { OstStatus } from "#api/workload/rawstor/ost.ts";
import type {
  CloseDisk,
  DropClaim,
  OpenDisk,
  OstSeen,
  ProtectPod,
} from "#controllers/ost-target/plan/plan.ts";
import { isDiskFull } from "#controllers/ost-target/plan/plan.ts";
import type { TargetPort } from "#controllers/ost-target/port.ts";
import type { CancelTimer, Client, ExactObject, Timers } from "#controllers/runtime/index.ts";
import {
  deleteExactly,
  isStatus,
  KINDS,
  sleep,
  systemClock,
  systemTimers,
} from "#controllers/runtime/index.ts";

import type { TargetTls } from "./target-http.ts";
import { askTarget, OstOrderError, REQUEST_TIMEOUT_MS, tellTarget } from "./target-http.ts";

const POLL_MS = 2_000;
/**
 * How long the first status of a program is awaited, which is long enough for the request to
 * succeed or fail. A new leader would otherwise report targets as down that it has not polled yet.
 */
const FIRST_ANSWER_MS = REQUEST_TIMEOUT_MS + 500;
/** Changes of only the counters wake a target at most this often. */
const COUNTS_MS = 30_000;
/** How long a deleted pod is remembered. By then a dead watch has been replaced by a new list. */
const RESTARTED_MS = 120_000;

interface Polled {
  readonly url: string;
  seen: OstSeen;
  /** The status that last woke the target or that a pass read; `toldAtMs` is the last wake. */
  told: OstSeen;
  toldAtMs: number;
  stopped: boolean;
  isAsking: boolean;
  /** True if the poll in flight may already be outdated, so that another must follow at once. */
  isAskedAgain: boolean;
  /** Cancels the timer of the next poll. */
  cancel: CancelTimer;
}

/** The clock, timers and HTTP calls of the port, which tests replace. */
export interface TargetWorld {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Asks a program for its status; never rejects. */
  readonly ask: (url: string) => Promise<OstSeen>;
  /** Sends an order to the program behind a status URL; rejects if it was not carried out. */
  readonly tell: (url: string, order: CloseDisk | OpenDisk) => Promise<void>;
}

/** The real dependencies of the port: the system clock, and HTTP requests to the ost programs. */
export function realTargetWorld(tls: TargetTls): TargetWorld {
  const tell: TargetWorld["tell"] = (url, order) => tellTarget(url, order, tls);
  return { clock: systemClock, timers: systemTimers, ask: askTarget, tell };
}

/**
 * The OstTarget controller's port: polls every target's program for its status, orders it to accept
 * or refuse new objects, and deletes pods. Polling goes directly to the pods; only changes reach
 * the API server.
 */
export class OperatorTargetPort implements TargetPort {
  readonly #client: Client;
  readonly #log: Logger;
  readonly #world: TargetWorld;
  readonly #polled = new Map<string, Polled>();
  /** The pods that this port deleted, by name. A pod is gone long before its entry expires. */
  readonly #restarted = new Map<string, { readonly uid: string; readonly atMs: number }>();
  #wake: ((name: string) => void) | undefined;

  constructor(client: Client, log: Logger, world: TargetWorld) {
    this.#client = client;
    this.#log = log;
    this.#world = world;
  }

  seen(name: string, statusUrl: string | undefined): OstSeen | Promise<OstSeen> {
    const present = this.#polled.get(name);
    if (present !== undefined && present.url === statusUrl) {
      present.told = present.seen;
      return present.seen;
    }
    if (present !== undefined) stop(present);
    this.#polled.delete(name);
    if (statusUrl === undefined) return { kind: "absent" };
    const unknown: OstSeen = { kind: "unreachable", message: "not asked yet" };
    const fresh: Polled = {
      url: statusUrl,
      seen: unknown,
      told: unknown,
      toldAtMs: 0,
      stopped: false,
      isAsking: false,
      isAskedAgain: false,
      cancel: () => undefined,
    };
    this.#polled.set(name, fresh);
    const first = this.#poll(name, fresh);
    return firstOf(this.#world.timers, first, FIRST_ANSWER_MS).then(() => fresh.seen);
  }

  async mountFailure(
    { namespace, uid }: { readonly namespace: string; readonly uid: string },
    volume: string,
  ): Promise<string | undefined> {
    const fieldSelector = `regarding.uid=${uid},reason=FailedMount`;
    const items = await this.#client.list(KINDS.Event, { namespace, fieldSelector });
    const timeOf = (event: (typeof items)[number]): string =>
      event.series?.lastObservedTime ?? event.deprecatedLastTimestamp ?? event.eventTime ?? "";
    return items
      .filter(({ note = "" }) => note.includes(`failed for volume "${volume}"`))
      .sort((a, b) => timeOf(a).localeCompare(timeOf(b)))
      .at(-1)?.note;
  }

  start(wake: (name: string) => void): () => void {
    this.#forgetAll();
    this.#wake = wake;
    return () => {
      this.#wake = undefined;
      this.#forgetAll();
    };
  }

  restarted({ name, uid }: { readonly name: string; readonly uid: string }): boolean {
    this.#forgetRestarts();
    const known = this.#restarted.get(name);
    if (known?.uid === uid) return true;
    // A successor exists, so forget the deletion. A pod restored from a backup then counts as live.
    this.#restarted.delete(name);
    return false;
  }

  async restartPod(pod: ExactObject): Promise<void> {
    const outcome = await deleteExactly(this.#client, KINDS.Pod, pod);
    // After a conflict the pod may still exist, so do not record it as deleted.
    if (outcome !== "going") return;
    this.#restarted.delete(pod.name);
    this.#restarted.set(pod.name, { uid: pod.uid, atMs: this.#world.clock.monotonicMs() });
  }

  async dropClaim({ namespace, name, resourceVersion }: DropClaim): Promise<void> {
    await this.#client.delete(
      KINDS.PersistentVolumeClaim,
      { namespace, name },
      { resourceVersion },
    );
  }

  async protectPod(call: ProtectPod): Promise<void> {
    const { namespace, name, uid, isProtected, isVacated, vacatedPods } = call;
    const annotations = { [ANNOTATIONS.vacatedPods]: vacatedPods };
    const labels = { [LABELS.lastCopy]: String(isProtected), [LABELS.vacated]: String(isVacated) };
    const metadata = { namespace, name, labels, annotations };
    const pod = { apiVersion: "v1", kind: "Pod", metadata };
    try {
      await this.#client.apply(KINDS.Pod, pod, {
        fieldManager: FIELD_MANAGERS.ostTarget,
        expect: { uid },
      });
    } catch (cause: unknown) {
      // The pod is gone, and its successor wakes the target. A 409 may be transient, so retry it.
      if (!isStatus(cause, 422)) throw cause;
    }
  }

  async turnDisk(order: CloseDisk | OpenDisk): Promise<void> {
    const polled = this.#polled.get(order.target);
    if (polled === undefined) throw new OstOrderError(`${order.target} is not served`);
    await this.#world.tell(polled.url, order);
    if (polled.isAsking) {
      polled.isAskedAgain = true;
      return;
    }
    polled.cancel();
    void this.#poll(order.target, polled);
  }

  #forgetRestarts(): void {
    const sinceMs = this.#world.clock.monotonicMs() - RESTARTED_MS;
    for (const [name, { atMs }] of this.#restarted) {
      if (atMs > sinceMs) return;
      this.#restarted.delete(name);
    }
  }

  #forgetAll(): void {
    for (const polled of this.#polled.values()) stop(polled);
    this.#polled.clear();
  }

  async #poll(name: string, polled: Polled): Promise<void> {
    if (polled.stopped) return;
    const { clock, timers, ask } = this.#world;
    polled.isAsking = true;
    polled.seen = await ask(polled.url);
    polled.isAsking = false;
    if (polled.stopped) return;
    const nowMs = clock.monotonicMs();
    const word = changeBetween(polled.told, polled.seen);
    if (word === "much" || (word === "counts" && nowMs - polled.toldAtMs >= COUNTS_MS)) {
      polled.told = polled.seen;
      polled.toldAtMs = nowMs;
      this.#log.debug("target changed", { target: name, seen: polled.seen.kind });
      this.#wake?.(name);
    }
    // A pass may still poll after its term has ended. Schedule no further poll without a listener.
    if (this.#wake === undefined) return;
    const delayMs = polled.isAskedAgain ? 0 : POLL_MS;
    polled.isAskedAgain = false;
    polled.cancel = timers.schedule(delayMs, () => void this.#poll(name, polled));
  }
}

function stop(polled: Polled): void {
  polled.stopped = true;
  polled.cancel();
}

/** Resolves when `answer` does, or after `limitMs` at the latest. */
async function firstOf(timers: Timers, answer: Promise<void>, limitMs: number): Promise<void> {
  const limit = new AbortController();
  const { signal } = limit;
  const waited = sleep(timers, limitMs, signal);
  await Promise.race([answer, waited]);
  limit.abort();
}

/**
 * Changes of free space below this share of the capacity are ignored; others may share the disk.
 */
const AVAILABLE_SHARE = 0.01;

/** Classifies a status change. `counts`: only figures that move with every write differ. */
export function changeBetween(before: OstSeen, after: OstSeen): "none" | "counts" | "much" {
  if (before.kind !== "known" || after.kind !== "known") {
    return JSON.stringify(before) === JSON.stringify(after) ? "none" : "much";
  }
  const bare = (status: OstStatus): string =>
    JSON.stringify({
      ...status,
      usedBytes: 0,
      availableBytes: 0,
      freeBytes: 0,
      objects: status.objects === 0,
    });
  if (bare(before.status) !== bare(after.status)) return "much";
  if (isDiskFull(before.status) !== isDiskFull(after.status)) return "much";
  const { usedBytes, objects, availableBytes, freeBytes = 0, capacityBytes } = after.status;
  const moved = Math.max(
    Math.abs(availableBytes - before.status.availableBytes),
    Math.abs(freeBytes - (before.status.freeBytes ?? 0)),
  );
  const same = usedBytes === before.status.usedBytes && objects === before.status.objects;
  return same && moved < capacityBytes * AVAILABLE_SHARE ? "none" : "counts";
}
