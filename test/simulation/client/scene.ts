// What all parts of one seed share: virtual time, dice, the faults in force, and the findings.
import type { Rng } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";

import { Kernel, type Task } from "../calls/machine/kernel.ts";

/** The faults that last for a while. */
export const SPELLS = [
  ...["outage", "black-hole", "lost-requests", "lost-answers", "delays", "busy"],
  ...["bad-method", "no-method", "token-throws", "token-hangs", "token-slow"],
] as const;

/** One of {@link SPELLS}. */
export type Spell = (typeof SPELLS)[number];

/** The state of one seed that belongs to no single part. */
export class Scene {
  readonly kernel: Kernel;
  readonly trace: string[] = [];
  readonly faults: Record<string, number> = {};
  /** The first violation of each invariant. */
  readonly violations = new Map<string, string>();
  /** The end of each lasting fault. */
  readonly untilMs = new Map<Spell, number>();
  /** The client's timers that have neither fired nor been cleared. */
  readonly timers = new Map<number, Task>();

  constructor(seed: number) {
    this.kernel = new Kernel(seededRng(seed), (cause) => this.fail("crash", String(cause)));
  }

  get nowMs(): number {
    return this.kernel.nowMs;
  }

  has(spell: Spell): boolean {
    return this.nowMs < (this.untilMs.get(spell) ?? 0);
  }

  note(text: string): void {
    this.trace.push(`${(this.nowMs / 1_000).toFixed(3).padStart(9)} ${text}`);
  }

  count(fault: string, detail = ""): void {
    this.faults[fault] = (this.faults[fault] ?? 0) + 1;
    this.note(`FAULT ${fault} ${detail}`);
  }

  fail(invariant: string, text: string): void {
    if (this.violations.has(invariant)) return;
    this.violations.set(invariant, `${text} (at ${(this.nowMs / 1_000).toFixed(3)} s)`);
    this.note(`VIOLATION ${invariant}: ${text}`);
  }
}

/** Random choices. */
export class Dice {
  readonly #rng: Rng;

  constructor(rng: Rng) {
    this.#rng = rng;
  }

  chance(share: number): boolean {
    return this.#rng.next() < share;
  }

  /** A whole number from `from` up to, but without, `to`. */
  between(from: number, to: number): number {
    return Math.floor(from + this.#rng.next() * (to - from));
  }

  pick<T>(choices: readonly [T, ...T[]]): T {
    return choices[this.between(0, choices.length)] ?? choices[0];
  }
}

/** Directs the timers, clocks and randomness of this process to a scene, for good. */
export function enter(scene: Scene): void {
  const { kernel, timers } = scene;
  let lastId = 0;
  const schedule = (id: number, run: () => void, ms: number, repeats: boolean): number => {
    const fire = (): void => {
      if (repeats) schedule(id, run, ms, true);
      else timers.delete(id);
      run();
    };
    // As in Node.js, a timer that is too long fires at once.
    timers.set(id, kernel.after(ms >= 1 && ms < 2 ** 31 ? Math.ceil(ms) : 1, fire));
    return id;
  };
  const clear = (id = 0): void => {
    const task = timers.get(id);
    if (task !== undefined) task.run = undefined;
    timers.delete(id);
  };
  Object.assign(globalThis, {
    setTimeout: (run: () => void, ms = 0) => schedule(++lastId, run, ms, false),
    setInterval: (run: () => void, ms = 0) => schedule(++lastId, run, ms, true),
    clearTimeout: clear,
    clearInterval: clear,
  });
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    kernel.after(ms, () => controller.abort(new DOMException("timed out", "TimeoutError")));
    return controller.signal;
  };
  performance.now = Date.now = () => kernel.nowMs;
  Math.random = () => kernel.rng.next();
  const getRandomValues = (bytes: Uint8Array): Uint8Array => {
    bytes.set(kernel.rng.bytes(bytes.length));
    return bytes;
  };
  Object.assign(crypto, { getRandomValues });
  Object.assign(console, { warn: (text: string) => scene.note(`warning: ${text}`) });
  process.removeAllListeners("unhandledRejection").on("unhandledRejection", kernel.onCrash);
}
