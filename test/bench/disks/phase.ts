// Definitions that all phases of the disk benchmark share.
import type { Verified } from "./verify.ts";

/** The benchmark's settings, taken from the command line. */
export interface Settings {
  readonly sizeBytes: number;
  /** How long a recovery is awaited. Absent: the phase's own limit. */
  readonly timeoutMs: number | undefined;
}

/** A measured figure together with its target. */
export interface Result extends Verified {
  readonly aim: string;
  readonly isMet: boolean;
  readonly figures: Readonly<Record<string, unknown>>;
}

/** Runs one phase. It need not stop its processes, which end with the phase's own process. */
export type Phase = (settings: Settings) => Promise<readonly Result[]>;
