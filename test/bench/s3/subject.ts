// A store that is measured, with the bucket and the key that both stores have.

/** The only bucket. */
export const BUCKET = "bench";
/** The region that requests are signed for. */
export const REGION = "rawstor";
/** The only key, in the form that Garage demands. */
export const KEY = { id: `GK${"0".repeat(24)}`, secret: "1".repeat(64) };

/** A store that serves on loopback. */
export interface Subject {
  readonly port: number;
  /** The processes of each part, whose CPU time is reported. */
  readonly pids: Readonly<Record<string, readonly number[]>>;
}

/** Registers a step that runs at the end, also after a failure. The last one runs first. */
export type Defer = (step: () => Promise<unknown>) => void;
