// Starts, kills and restarts a simulated program, and collects its log.
import { errorReasons, type Logger } from "#api/base/index.ts";

import type { Disk } from "../machine/disk.ts";
import { machine } from "../machine/globals.ts";
import { Process } from "../machine/kernel.ts";

/** A program that can be killed and started again. */
export class Pod {
  readonly disk: Disk | undefined;
  /** The pod's current or most recent process. */
  process: Process;
  readonly #main: () => Promise<unknown>;

  /** Starts the program. */
  constructor(name: string, main: () => Promise<unknown>, disk?: Disk) {
    this.disk = disk;
    this.#main = main;
    this.process = this.#spawn(name);
  }

  /** Starts the program, unless it is running. */
  start(): void {
    if (!this.process.isAlive) this.process = this.#spawn(this.process.name);
  }

  /** Kills the program like a power failure, except that its peers see the connections close. */
  kill(): void {
    this.process.isAlive = false;
    machine().network.disconnect(this.process);
    this.disk?.crash();
  }

  #spawn(name: string): Process {
    const { kernel } = machine();
    const process = new Process(name);
    kernel.at(kernel.nowMs, process, () => void this.#main().catch(kernel.onCrash));
    return process;
  }
}

/** A logger that gives `note` the warnings and errors of all pods, or drops them without one. */
export function loggerOf(note: ((line: string) => void) | undefined): Logger {
  const plain = (_key: string, value: unknown): unknown => {
    if (value instanceof Error) return errorReasons(value);
    return typeof value === "bigint" ? String(value) : value;
  };
  const write: Logger["warn"] = (message, fields = {}) =>
    note?.(`(${machine().kernel.current.name}) ${message} ${JSON.stringify(fields, plain)}`);
  const drop = (): void => undefined;
  const log: Logger = { debug: drop, info: drop, warn: write, error: write, child: () => log };
  return log;
}
