// The reverts of a map as a message of rawstor.v1. Clients only pass them between the map and the
// targets, so the progress and the last refusal are left out.
import type { MessageInitShape } from "@bufbuild/protobuf";

import type { Revert, Reverts, RevertsSchema } from "#api/gen/rawstor-mds_pb.ts";
import type { MapRevert, MapReverts, RevertState } from "#api/rawstor/v1alpha1/index.ts";

/** Converts the reverts of a map to their message. */
export function revertsMessage(reverts: MapReverts): MessageInitShape<typeof RevertsSchema> {
  const requests = [...reverts.requests];
  if (reverts.last === undefined) return { requests };
  const { id, state, snapshotId, safetyId, failure = "" } = reverts.last;
  const beganEpoch = BigInt(reverts.last.beganEpoch ?? 0);
  const endedEpoch = BigInt(reverts.last.endedEpoch ?? 0);
  return { requests, last: { id, state, snapshotId, safetyId, beganEpoch, endedEpoch, failure } };
}

/** Converts the message to the reverts of a map. */
export function parseReverts({ requests, last }: Reverts): MapReverts {
  return last === undefined ? { requests } : { requests, last: parseRevert(last) };
}

function parseRevert(message: Revert): MapRevert {
  const { id, snapshotId, safetyId, beganEpoch, endedEpoch, failure } = message;
  return {
    id,
    // The schema of RawstorMap admits no other state.
    state: message.state as RevertState,
    snapshotId,
    safetyId,
    ...(beganEpoch === 0n ? {} : { beganEpoch: Number(beganEpoch) }),
    ...(endedEpoch === 0n ? {} : { endedEpoch: Number(endedEpoch) }),
    ...(failure === "" ? {} : { failure }),
  };
}
