// The finalizer of a hand-written ClassRuntime or OdgmCollection that says Delete.
import { ANNOTATIONS, REASONS } from "#api/meta/index.ts";
import type { DataWrite, StampedData, Stored } from "#controllers/objects/index.ts";
import {
  erasurePollMs,
  keptDataEvents,
  parentOf,
  planErasure,
} from "#controllers/objects/index.ts";
import type { Finalizer, Reader } from "#controllers/runtime/index.ts";

import type { ErasurePort } from "./port.ts";

const ERASURE_TIMEOUT_MS = 10 * 60 * 1000;

/** A ClassRuntime or an OdgmCollection. */
type Holder = Stored & { readonly spec: { readonly deletionPolicy?: string } };

/** The policy of a child is not the user's word, so it never erases. */
function saysDelete(object: Holder): boolean {
  return object.spec.deletionPolicy === "Delete" && parentOf(object) === undefined;
}

/** The stamped data of an object that is being deleted; nothing for any other. */
export async function observeEnding(
  { metadata }: Stored,
  reader: Reader,
  port: ErasurePort,
): Promise<readonly StampedData[]> {
  const { namespace = "", uid = "", deletionTimestamp } = metadata ?? {};
  return deletionTimestamp === undefined ? [] : await port.observe(namespace, uid, reader);
}

/** The finalizer. `toCall` makes a call of the controller from a write. */
export function erasingFinalizer<
  Observed extends { readonly stamped?: readonly StampedData[] },
  Call,
>(
  name: string,
  objectOf: (observed: Observed) => Holder,
  toCall: (write: DataWrite, observed: Observed) => Call,
): Finalizer<Observed, Call, unknown> {
  return {
    name,
    needed: (observed) => saysDelete(objectOf(observed)),
    finalize(observed, now) {
      const object = objectOf(observed);
      const root = { object, condemns: () => saysDelete(object) };
      const { stamped = [] } = observed;
      const erasure = planErasure(root, stamped);
      const { writes, progress: message } = erasure;
      if (message === undefined) return { kind: "done", events: keptDataEvents(object, stamped) };
      const calls = writes.map((write) => toCall(write, observed));
      const reason = REASONS.Deleting;
      return {
        kind: "waiting",
        reason,
        message,
        calls,
        requeueAfterMs: erasurePollMs(erasure, now),
      };
    },
    timeoutMs: ERASURE_TIMEOUT_MS,
    escapeAnnotation: ANNOTATIONS.abandonOaas,
  };
}
