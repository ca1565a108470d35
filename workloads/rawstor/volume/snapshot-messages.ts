// Snapshot entries and their changes as messages of rawstor.v1, for mds and for its clients.
import type { MessageInitShape } from "@bufbuild/protobuf";

import type {
  ChangeVolumeRequest,
  ChangeVolumeRequestSchema,
  Reverts,
  RevertsSchema,
  Snapshot,
  SnapshotSchema,
} from "#api/gen/rawstor-mds_pb.ts";
import type { MapSnapshot, RawstorMapSpec, SnapshotState } from "#api/rawstor/v1alpha1/index.ts";
import type {
  SnapshotChange,
  SnapshotHolderChange,
} from "#api/workload/rawstor/volume/volume-snapshots.ts";

import { parseReverts, revertsMessage } from "./revert-messages.ts";

type SnapshotFields = Pick<RawstorMapSpec, "features" | "snapshots" | "reverts">;

/** The `change` of a ChangeVolumeRequest that is being built. */
export type ChangeMessage = NonNullable<
  Exclude<MessageInitShape<typeof ChangeVolumeRequestSchema>, ChangeVolumeRequest>["change"]
>;

/** The features and snapshots of a map, as fields of a VolumeMap or NewerMap. */
export function snapshotMessages({ features = [], snapshots = [], reverts }: SnapshotFields): {
  reverts?: MessageInitShape<typeof RevertsSchema>;
  features: string[];
  snapshots: MessageInitShape<typeof SnapshotSchema>[];
} {
  return {
    ...(reverts === undefined ? {} : { reverts: revertsMessage(reverts) }),
    features: [...features],
    snapshots: snapshots.map((one) => ({
      id: one.id,
      name: one.name,
      owner: one.owner ?? "",
      namespaces: [...(one.namespaces ?? [])],
      readers: [...(one.readers ?? [])],
      deleteWhenRead: one.deleteWhenRead ?? false,
      state: one.state,
      layer: one.layer ?? "",
      sizeBytes: BigInt(one.sizeBytes ?? 0),
      time: one.time ?? "",
      epoch: BigInt(one.epoch ?? 0),
      failure: one.failure ?? "",
    })),
  };
}

/** The features and snapshots of a VolumeMap or NewerMap, as fields of a map. */
export function parseSnapshots(message: {
  readonly features: readonly string[];
  readonly snapshots: readonly Snapshot[];
  readonly reverts?: Reverts | undefined;
}): SnapshotFields {
  const { features, snapshots, reverts } = message;
  return {
    ...(reverts === undefined ? {} : { reverts: parseReverts(reverts) }),
    ...(features.length === 0 ? {} : { features }),
    ...(snapshots.length === 0 ? {} : { snapshots: snapshots.map(parseSnapshot) }),
  };
}

function parseSnapshot(message: Snapshot): MapSnapshot {
  const { id, name, owner, namespaces, readers, deleteWhenRead, layer, time, failure } = message;
  const taken = { layer, sizeBytes: Number(message.sizeBytes), time, epoch: Number(message.epoch) };
  return {
    id,
    name,
    ...(owner === "" ? {} : { owner }),
    ...(namespaces.length === 0 ? {} : { namespaces }),
    ...(readers.length === 0 ? {} : { readers }),
    ...(deleteWhenRead ? { deleteWhenRead } : {}),
    // The schema of RawstorMap admits no other state.
    state: message.state as SnapshotState,
    ...(layer === "" ? {} : taken),
    ...(failure === "" ? {} : { failure }),
  };
}

/** A change of snapshots as the `change` of a ChangeVolumeRequest. */
export function snapshotChangeMessage(
  change: SnapshotChange | SnapshotHolderChange,
): ChangeMessage {
  switch (change.kind) {
    case "request-snapshot": {
      const { id, name, owner = "", namespaces = [] } = change.snapshot;
      return { case: "requestSnapshot", value: { id, name, owner, namespaces: [...namespaces] } };
    }
    case "delete-snapshot":
      return { case: "deleteSnapshot", value: change.id };
    case "take-snapshot": {
      const { id, layer, time, isFollower: follower = false } = change;
      const sizeBytes = BigInt(change.sizeBytes);
      const value = { id, layer, targets: [...change.targets], sizeBytes, time, follower };
      return { case: "takeSnapshot", value };
    }
    case "fail-snapshot": {
      const { id, message, isLost: lost = false } = change;
      return { case: "failSnapshot", value: { id, message, lost } };
    }
    case "drop-snapshot":
      return { case: "dropSnapshot", value: { id: change.id, layer: change.layer ?? "" } };
  }
}

/** The change of snapshots that a ChangeVolumeRequest asks for. */
export function parseSnapshotChange(
  holder: string,
  change: Extract<ChangeVolumeRequest["change"], { case: `${string}Snapshot` }>,
): SnapshotChange | SnapshotHolderChange {
  switch (change.case) {
    case "requestSnapshot": {
      const { id, name, owner, namespaces } = change.value;
      return { kind: "request-snapshot", snapshot: { id, name, owner, namespaces } };
    }
    case "deleteSnapshot":
      return { kind: "delete-snapshot", id: change.value };
    case "takeSnapshot": {
      const { id, layer, targets, time, follower: isFollower } = change.value;
      const sizeBytes = Number(change.value.sizeBytes);
      return { kind: "take-snapshot", holder, id, layer, targets, sizeBytes, time, isFollower };
    }
    case "failSnapshot": {
      const { id, message, lost: isLost } = change.value;
      return { kind: "fail-snapshot", holder, id, message, isLost };
    }
    case "dropSnapshot": {
      const { id, layer } = change.value;
      return { kind: "drop-snapshot", holder, id, ...(layer === "" ? {} : { layer }) };
    }
  }
}
