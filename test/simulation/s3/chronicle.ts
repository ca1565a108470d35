import { crc32 } from "node:zlib";

import { PREFIX } from "#workloads/core/s3/layout/entries.ts";
import { RECOVERED, RECOVERED_KEY, WRITER, WRITER_KEY } from "#workloads/s3/journal/state.ts";

import type { Scene } from "./scene.ts";
import { SKEW_MS } from "./tuning.ts";

/** The most that a recovery may lose while gateways, index and disks have been healthy. */
const LOSS_MS = 5000;
const COMPARED = [
  PREFIX.object,
  PREFIX.version,
  PREFIX.stack,
  PREFIX.partOwner,
  PREFIX.part,
  PREFIX.upload,
  PREFIX.uploadToken,
  PREFIX.bucket,
  PREFIX.liveBucket,
  PREFIX.usage,
];

/** A content that the index has had. */
interface State {
  readonly sum: number;
  readonly history: string;
  readonly sequence: number;
  /** When the next state has replaced it. */
  untilMs: number;
}

/** Remembers every state of the index and every promise of the journal, and judges recoveries. */
export class Chronicle {
  /** Set while a starved journal lets segments be deleted, until it makes its next promise. */
  isStarved = false;
  readonly #world: Scene;
  readonly #states: State[] = [];
  /** The last state that the journal has reported as recoverable. */
  #promised = -1;
  /** The time that the next recovery must reach. */
  #dueMs = -Infinity;

  constructor(world: Scene) {
    this.#world = world;
  }

  /** Whether the journal has ever reported a checkpoint. */
  get hasPromise(): boolean {
    return this.#promised >= 0;
  }

  /** `before` has the previous value of each key that a batch has changed. */
  committed(before: ReadonlyMap<string, Uint8Array | undefined>): void {
    let change = 0;
    for (const [key, old] of before) {
      change += digestOf(key, this.#world.index.getNow(key)) - digestOf(key, old);
    }
    if (change !== 0 || this.#states.length === 0) {
      this.#add((this.#states.at(-1)?.sum ?? 0) + change);
    }
    const value = before.has(WRITER_KEY) ? this.#world.index.getNow(WRITER_KEY) : undefined;
    if (value !== undefined) this.#published(value);
  }

  /** Called when the index is lost. */
  lost(wasHealthy: boolean): void {
    this.#dueMs = wasHealthy ? this.#world.wallMs - LOSS_MS : -Infinity;
  }

  /** Called when a backup or a recovery has filled the index. */
  filled(): void {
    this.#add(this.#digest());
  }

  /** The index must be exactly an earlier state, as new as was promised and as is reported. */
  judgeRecovery(): void {
    const world = this.#world;
    const digest = this.#digest();
    const at = this.#states.findLastIndex((state) => state.sum === digest);
    const { reachedMs } = RECOVERED.decode(world.index.getNow(RECOVERED_KEY) ?? new Uint8Array());
    const { untilMs = Infinity } = this.#states[at] ?? {};
    if (at < 0) world.violate("recovery", "the recovered index has never existed");
    else if (at < this.#promised) world.violate("recovery", "a journaled change is lost");
    if (reachedMs - SKEW_MS / 2 > untilMs) {
      world.violate("recovery", `a change from ${reachedMs - untilMs} ms before the time is lost`);
    }
    if (reachedMs < this.#dueMs) {
      world.violate("recovery", `the last ${this.#dueMs + LOSS_MS - reachedMs} ms are lost`);
    }
  }

  #published(value: Uint8Array): void {
    const { position, brokenAt, isStarved, problem } = WRITER.decode(value).state;
    if (position.history !== this.#world.index.head.history) return;
    if (isStarved === true) this.isStarved = true;
    if (brokenAt !== undefined) return;
    if (problem === undefined) this.isStarved = false;
    this.#promised = this.#states.findLastIndex(
      ({ history, sequence }) => history === position.history && sequence <= position.sequence,
    );
  }

  #add(digest: number): void {
    const last = this.#states.at(-1);
    if (last !== undefined) last.untilMs = this.#world.wallMs;
    this.#states.push({ sum: digest, ...this.#world.index.head, untilMs: Infinity });
  }

  #digest(): number {
    const entries = this.#world.index.entries();
    return entries.reduce((sum, { key, value }) => sum + digestOf(key, value), 0);
  }
}

function digestOf(key: string, value: Uint8Array | undefined): number {
  const counts = value !== undefined && COMPARED.some((prefix) => key.startsWith(prefix));
  return counts ? crc32(value, crc32(key)) : 0;
}
