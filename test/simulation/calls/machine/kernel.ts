// Virtual time for several simulated processes in one real one. Each task belongs to a process, and
// the promises that it resolves settle before the next task starts. Processes share no promise, so
// `current` names the owner of all code that runs.
import { AsyncResource } from "node:async_hooks";

import type { Rng } from "#api/base/index.ts";

const realImmediate = setImmediate;
/** Tasks per turn of the real event loop. Node drains the microtasks after each of them. */
const BATCH = 128;
/** The limit of tasks per seed. A seed with more is in a busy loop. */
const TASKS_MAX = 2_000_000;

/** One run of a simulated program, from its start to its end. */
export class Process {
  readonly name: string;
  /** Set to false by a kill, after which none of the process's tasks runs. */
  isAlive = true;
  /** The process's tasks wait until this time, as under SIGSTOP. */
  pausedUntilMs = 0;
  /** The end of the computation that the process has begun, and the length of all of them. */
  busyUntilMs = 0;
  activeMs = 0;
  /** How far the process's system clock is ahead. */
  clockErrorMs = 0;
  /**
   * The process's packets wait until `untilMs`, except those from and to the processes that
   * `reaches` accepts.
   */
  isolation: { readonly untilMs: number; reaches(peer: Process): boolean } | undefined;
  /** Set by a fault that waits for a certain packet of the process. */
  beforeSend: ((peer: Process) => void) | undefined;

  constructor(name: string) {
    this.name = name;
  }
}

/** Scheduled work. Unsetting `run` cancels it. */
export interface Task {
  atMs: number;
  order: number;
  readonly owner: Process;
  run: (() => void) | undefined;
}

/** The scheduler of one seed. */
export class Kernel {
  readonly rng: Rng;
  /** Runs the clients and the faults, and is never killed. */
  readonly director = new Process("director");
  current = this.director;
  nowMs = 0;
  tasks = 0;
  /** When all packets that were sent so far have arrived. Sockets raise it. */
  quietAtMs = 0;
  /** Receives the exceptions of tasks, and unhandled rejections. */
  readonly onCrash: (cause: unknown) => void;
  /** A binary heap, the earliest task first. */
  readonly #heap: Task[] = [];
  #order = 0;

  constructor(rng: Rng, onCrash: (cause: unknown) => void) {
    this.rng = rng;
    this.onCrash = onCrash;
  }

  /** Schedules work. Tasks of equal time run in the order of these calls. */
  at(atMs: number, owner: Process, run: () => void): Task {
    const task = { atMs, order: this.#order++, owner, run };
    this.#push(task);
    return task;
  }

  /** Schedules work for the current process. */
  after(ms: number, run: () => void): Task {
    return this.at(this.nowMs + ms, this.current, run);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  /** The time of the current process, which is ahead while it computes. */
  get ownMs(): number {
    return Math.max(this.nowMs, this.current.busyUntilMs);
  }

  /** Keeps the thread of the current process busy. */
  compute(ms: number): void {
    const { current } = this;
    current.busyUntilMs = this.ownMs + ms;
    current.activeMs += ms;
    current.pausedUntilMs = Math.max(current.pausedUntilMs, current.busyUntilMs);
  }

  /** A random number in the range. */
  between(from: number, to: number): number {
    return from + this.rng.next() * (to - from);
  }

  /** Lets time pass in which no process runs. Only the director's timers are postponed. */
  skip(ms: number): void {
    this.nowMs += ms;
    for (const task of this.#heap.splice(0)) {
      if (task.owner === this.director) task.atMs += ms;
      this.#push(task);
    }
  }

  /** Runs tasks until `main`, which runs in the director, has settled. */
  run(main: () => Promise<void>): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    let isOver = false;
    this.after(0, () => {
      void main()
        .finally(() => (isOver = true))
        .then(resolve, reject);
    });
    const step = (): void => {
      if (!isOver) this.#step();
    };
    const turn = (): void => {
      if (isOver) return;
      if (this.tasks > TASKS_MAX || this.#heap.length === 0) {
        reject(new Error(`no end after ${this.tasks} tasks, the last in ${this.current.name}`));
        return;
      }
      for (let count = 0; count < BATCH; count += 1) realImmediate(step);
      realImmediate(turn);
    };
    turn();
    return promise;
  }

  #step(): void {
    for (let task = this.#pop(); task !== undefined; task = this.#pop()) {
      const { owner, run } = task;
      if (run === undefined || !owner.isAlive) continue;
      if (owner.pausedUntilMs > task.atMs) {
        task.atMs = owner.pausedUntilMs;
        this.#push(task);
        continue;
      }
      this.nowMs = Math.max(this.nowMs, task.atMs);
      this.current = owner;
      this.tasks += 1;
      try {
        run();
      } catch (cause: unknown) {
        this.onCrash(cause);
      }
      return;
    }
  }

  #push(task: Task): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const parent = heap[(at - 1) >> 1];
      if (parent === undefined || !isEarlier(task, parent)) break;
      heap[at] = parent;
      at = (at - 1) >> 1;
    }
    heap[at] = task;
  }

  #pop(): Task | undefined {
    const heap = this.#heap;
    const first = heap[0];
    const last = heap.pop();
    if (last === undefined || last === first) return first;
    let at = 0;
    for (let next = 1; next < heap.length; next = 2 * at + 1) {
      if (next + 1 < heap.length && isEarlier(heap[next + 1] ?? last, heap[next] ?? last))
        next += 1;
      const child = heap[next] ?? last;
      if (!isEarlier(child, last)) break;
      heap[at] = child;
      at = next;
    }
    heap[at] = last;
    return first;
  }
}

function isEarlier(a: Task, b: Task): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

/**
 * The handle that `setTimeout`, `setInterval` and `setImmediate` return. It keeps the async
 * context.
 */
export class Timer extends AsyncResource {
  readonly #kernel: Kernel;
  readonly #ms: number;
  readonly #fire: () => void;
  #task: Task;

  constructor(kernel: Kernel, ms: number, run: () => void, repeats = false) {
    super("Timer");
    this.#kernel = kernel;
    this.#ms = ms;
    this.#fire = () => {
      if (repeats) this.refresh();
      this.runInAsyncScope(run);
    };
    this.#task = kernel.after(ms, this.#fire);
  }

  refresh(): this {
    this.close();
    this.#task = this.#kernel.after(this.#ms, this.#fire);
    return this;
  }

  close(): void {
    this.#task.run = undefined;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}
