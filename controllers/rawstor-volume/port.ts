// The RawstorVolume controller's port for changing maps. Maps are changed by compare-and-swap
// instead of server-side apply, because mds changes them too.
import type { VolumeCall } from "./plan/plan.ts";

/** Creates, changes and deletes maps. The operator implements it. */
export interface VolumePort {
  /** Makes the call; harmless to repeat. Rejects if the map does not allow it. */
  change(call: VolumeCall, signal: AbortSignal): Promise<void>;
}
