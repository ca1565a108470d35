// The folder in which a run keeps its data, so that a later run can continue with single phases.
// It holds one loaded class at a time: the stores of the members, a backup, and `state.json`.
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

import type { Ranges } from "./ledger.ts";
import type { Population } from "./objects.ts";

/** The only entry that the benchmark creates in the folder of the user, and all that it deletes. */
const OWN_FOLDER = "oaas-scale";
const BLOCK_BYTES = 512;

/** The shard type and partitions that the class has, or is on its way to. */
export interface Layout {
  readonly shardType: "Basic" | "Raft";
  readonly partitions: number;
}

/** Describes the data that is kept between runs. */
export interface KeptState {
  readonly population: Population;
  layout: Layout;
  /** Three ports for each member. Generations name them, so they must not change. */
  readonly ports: readonly number[];
  /** The counters when the benchmark last ended; absent: all are 0. */
  counters?: Ranges;
  /** The counters that the backup can hold; absent: there is no backup. */
  backup?: Ranges;
}

/** A folder of kept data, which only one run at a time may use. */
export class Kept {
  readonly #root: string;

  constructor(folder: string) {
    this.#root = join(folder, OWN_FOLDER);
  }

  /** Returns the path of a file or folder inside the kept folder. */
  at(name: string): string {
    return join(this.#root, name);
  }

  /** Removes all data. */
  clear(): void {
    rmSync(this.#root, { recursive: true, force: true });
    mkdirSync(this.#root, { recursive: true });
  }

  /**
   * Reads the state and deletes its file, because the first call outdates it. So the data of a run
   * that was killed before {@link save} is not used again. Undefined if there is no state.
   */
  take(objects: number): KeptState | undefined {
    const path = this.at("state.json");
    if (!existsSync(path)) return undefined;
    const state = JSON.parse(readFileSync(path, "utf8")) as KeptState;
    const kept = state.population.objects;
    if (kept !== objects) {
      throw new Error(`${this.#root} holds ${kept} objects: pass --objects ${kept}, or run load`);
    }
    rmSync(path);
    return state;
  }

  save(state: KeptState): void {
    writeFileSync(this.at("state.json"), JSON.stringify(state));
  }

  /** The space that its files take on the disk. */
  diskBytes(): number {
    return diskBytesOf(this.#root);
  }
}

function diskBytesOf(path: string): number {
  try {
    const stats = statSync(path);
    if (!stats.isDirectory()) return stats.blocks * BLOCK_BYTES;
    return readdirSync(path).reduce((sum, name) => sum + diskBytesOf(join(path, name)), 0);
  } catch (cause: unknown) {
    // The programs delete files while they are counted.
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return 0;
    throw cause;
  }
}
