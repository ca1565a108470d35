// What the RawstorVolume controller needs beside server-side apply: maps are changed by
// compare-and-swap, because mds changes them, too.
import type { VolumeCall } from "./plan/plan.ts";

/** The port; the operator implements it. */
export interface VolumePort {
  /** Makes the call; harmless to repeat. Rejects if the map does not allow it. */
  change(call: VolumeCall, signal: AbortSignal): Promise<void>;
}
