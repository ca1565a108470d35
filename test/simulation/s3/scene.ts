// The interface through which the gateways and the judge see the simulated world.
import type { IndexBatch, IndexEntry, IndexOutcome } from "#workloads/s3/index/port.ts";
import type { MemoryIndex } from "#workloads/s3/testing/memory-index.ts";
import type { MemoryDisks, SegmentCall } from "#workloads/s3/testing/memory-segments.ts";

import type { SimTime } from "../volume/sim-time.ts";
import type { History } from "./history.ts";

/** Which part of a gateway sends a batch. */
export type Sender = "store" | "sweeper" | "journal";

/** The probability of each small fault, per call. */
export interface Weather {
  readonly slow: number;
  readonly refused: number;
  readonly unknown: number;
  readonly disk: number;
  /** The probability of a long wait between the sweeper's read and its next action. */
  readonly stall?: number;
}

/** `World` implements and describes these members. */
export interface Scene {
  readonly time: SimTime;
  readonly wallMs: number;
  readonly index: MemoryIndex;
  readonly disks: MemoryDisks;
  readonly history: History;
  readonly contents: ReadonlyMap<string, string>;
  readonly weather: Weather;
  readonly feedDownUntilMs: number;
  readonly hasBackups: boolean;
  readonly backup:
    | { readonly startMs: number; readonly entries: readonly IndexEntry[] }
    | undefined;
  note(line: () => string): void;
  count(name: string): void;
  violate(invariant: string, what: string): void;
  commit(gateway: string, sender: Sender, batch: IndexBatch): IndexOutcome;
  beforeSegmentCall(gateway: string, call: SegmentCall): void;
}
