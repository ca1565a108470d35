// Takes a snapshot every three seconds and keeps the newest three.
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

import { assert } from "#api/base/index.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { ID } from "#test/conformance/mds/volume-bed.ts";

import type { Expected } from "./ledger.ts";
import type { Subject } from "./subject.ts";
import type { Check } from "./verify.ts";

/** The time between two requests for a snapshot. */
export const SNAPSHOT_INTERVAL_MS = 3_000;
/** How many snapshots are kept. */
export const SNAPSHOTS_KEPT = 3;

interface Kept {
  readonly id: string;
  readonly layer: string;
  /** The last version that was written before the snapshot was requested. */
  readonly requestedAtVersion: number;
  readonly expected: Expected;
}

/** Takes and deletes the snapshots. One that takes longer than the interval delays the next. */
export class Rotation {
  readyCount = 0;
  readonly #subject: Subject;
  readonly #kept: Kept[] = [];
  readonly #running: Promise<void>;
  #isStopped = false;

  constructor(subject: Subject) {
    this.#subject = subject;
    this.#running = this.#run();
  }

  /** Returns checks of the kept snapshots, for the blocks written since the oldest of them. */
  async stop(): Promise<readonly Check[]> {
    this.#isStopped = true;
    await this.#running;
    const since = this.#kept[0]?.requestedAtVersion ?? Infinity;
    const written = [...this.#subject.ledger.acknowledged];
    const blocks = written.filter(([, version]) => version > since).map(([block]) => block);
    return this.#kept.map(({ layer, expected }) => ({ layer, expected, blocks }));
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) await Promise.all([this.#rotate(), delay(SNAPSHOT_INTERVAL_MS)]);
  }

  async #rotate(): Promise<void> {
    const { bed, ledger } = this.#subject;
    const id = randomUUID();
    const [oldest, requestedAtVersion] = [new Map(ledger.acknowledged), ledger.lastVersion];
    await bed.store.change(ID, { kind: "request-snapshot", snapshot: { id, name: id } });
    while (snapshotOf(bed.spec(), id)?.state !== "Ready") {
      if (this.#isStopped) return;
      await delay(20);
    }
    const layer = snapshotOf(bed.spec(), id)?.layer;
    assert(layer !== undefined, "a ready snapshot has a layer");
    const expected = { oldest, newest: ledger.lastVersion };
    this.#kept.push({ id, layer, requestedAtVersion, expected });
    this.readyCount += 1;
    const expired = this.#kept.length > SNAPSHOTS_KEPT ? this.#kept.shift() : undefined;
    if (expired !== undefined)
      await bed.store.change(ID, { kind: "delete-snapshot", id: expired.id });
  }
}
