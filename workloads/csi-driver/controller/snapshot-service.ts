// The calls of the Controller service that are about snapshots.
import { create } from "@bufbuild/protobuf";
import { timestampFromDate } from "@bufbuild/protobuf/wkt";

import type { Controller } from "#api/gen/csi_pb.ts";
import {
  CreateSnapshotResponseSchema,
  DeleteSnapshotResponseSchema,
  ListSnapshotsResponseSchema,
} from "#api/gen/csi_pb.ts";
import { GrpcFailure, status, type ServiceHandlers } from "#workloads/platform/grpc/index.ts";
import type { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";

import { invalid, required } from "../refusals.ts";
import { parseTargetObject } from "../source.ts";
import { parseSnapshotId } from "./snapshot-entries.ts";
import type { KnownSnapshot, Snapshots } from "./volumes.ts";

/** Added by the snapshotter with --extra-create-metadata. */
const METADATA = "csi.storage.k8s.io/";
const CONTENT_NAME = `${METADATA}volumesnapshotcontent/name`;

/** Creates the handlers of the CSI snapshot calls. */
export function snapshotService(
  snapshots: Snapshots,
  serial: KeyedSerialQueue,
): Partial<ServiceHandlers<typeof Controller>> {
  return {
    createSnapshot: async (request) => {
      const name = required(request.name, "name");
      const volumeId = required(request.sourceVolumeId, "source_volume_id");
      const other = Object.keys(request.parameters).find((key) => !key.startsWith(METADATA));
      if (other !== undefined) {
        throw invalid(`parameters.${other} is unknown; a VolumeSnapshotClass has no parameters`);
      }
      if (parseTargetObject(volumeId) !== undefined) {
        const fix = "use a StorageClass without location";
        throw invalid(`source_volume_id: objects of a published target have no snapshots: ${fix}`);
      }
      const wanted = { name, volumeId, content: request.parameters[CONTENT_NAME] };
      const made = await serial.run(`snapshot ${name}`, () => snapshots.create(wanted));
      return create(CreateSnapshotResponseSchema, { snapshot: shown(made) });
    },
    deleteSnapshot: async ({ snapshotId }) => {
      await snapshots.remove(required(snapshotId, "snapshot_id"));
      return create(DeleteSnapshotResponseSchema);
    },
    listSnapshots: async ({ snapshotId, sourceVolumeId, maxEntries, startingToken }) => {
      if (maxEntries < 0) throw invalid("max_entries is negative");
      if (startingToken !== "" && parseSnapshotId(startingToken) === undefined) {
        const text = `starting_token: "${startingToken}" is not the next_token of a page`;
        throw new GrpcFailure(status.ABORTED, "NO_TOKEN", text);
      }
      const all = await snapshots.list({
        snapshotId: snapshotId || undefined,
        volumeId: sourceVolumeId || undefined,
      });
      // The page token is the id of the last snapshot of the previous page. It stays valid after
      // that snapshot is deleted.
      const rest = all.filter((one) => one.snapshotId > startingToken);
      const entries = rest.slice(0, maxEntries || undefined);
      return create(ListSnapshotsResponseSchema, {
        entries: entries.map((snapshot) => ({ snapshot: shown(snapshot) })),
        nextToken: entries.length < rest.length ? (entries.at(-1)?.snapshotId ?? "") : "",
      });
    },
  };
}

function shown({ snapshotId, volumeId, sizeBytes, createdAt, isReady }: KnownSnapshot) {
  return {
    snapshotId,
    sourceVolumeId: volumeId,
    sizeBytes: BigInt(sizeBytes),
    creationTime: timestampFromDate(createdAt),
    readyToUse: isReady,
  };
}
