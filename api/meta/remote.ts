// The values that pure planners exchange with the port to other clusters
// (controllers/runtime/remote).

import type { ObjectMeta } from "kubernetes-types/meta/v1.js";

/** Why a namespace of another cluster can be neither read nor written now. */
export interface RemoteProblem {
  /** `Pending` while the first answer is awaited, which is no failure. Otherwise any reason. */
  readonly reason: string;
  readonly message: string;
}

/** One write to another cluster. */
export interface RemoteWrite {
  /** `Apply` is a forced server-side apply. `Delete` needs only the object's kind and name. */
  readonly op: "Apply" | "Delete";
  readonly cluster: string;
  readonly object: {
    readonly apiVersion: string;
    readonly kind: string;
    readonly metadata: ObjectMeta;
  };
  /**
   * UID of the observed object, as a precondition. Undefined if none was observed: `Apply` then
   * only creates, so that it never overwrites an object that the caches do not show.
   */
  readonly uid: string | undefined;
  /** For `Delete`: the observed version. A newer one stays, and its event starts another pass. */
  readonly resourceVersion?: string | undefined;
}
