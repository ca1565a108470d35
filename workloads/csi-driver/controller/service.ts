// The Controller service of CSI, which creates, clones, grows, lists and deletes volumes. It does
// not attach volumes to nodes: opening a volume on a new node fences the old node, so the kubelet's
// calls are sufficient.
import { create } from "@bufbuild/protobuf";

import type { CapacityRange, Controller, CreateVolumeRequest } from "#api/gen/csi_pb.ts";
import {
  ControllerExpandVolumeResponseSchema,
  ControllerGetCapabilitiesResponseSchema,
  ControllerServiceCapability_RPC_Type as Capability,
  CreateVolumeResponseSchema,
  DeleteVolumeResponseSchema,
  GetCapacityResponseSchema,
  ListVolumesResponseSchema,
  ValidateVolumeCapabilitiesResponseSchema,
} from "#api/gen/csi_pb.ts";
import { CSI_TOPOLOGY } from "#api/workload/rawstor/csi.ts";
import { GrpcFailure, status, type ServiceHandlers } from "#workloads/platform/grpc/index.ts";
import type { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";

import { XFS_BYTES_MIN } from "../node/file-system.ts";
import { invalid, notFound, required, requiredUsage, usageOf } from "../refusals.ts";
import { snapshotService } from "./snapshot-service.ts";
import type { ContentSource, KnownVolume, Volumes } from "./volumes.ts";

const MIB = 1 << 20;
const GIB = 1 << 30;

const CAPABILITIES = [
  Capability.CREATE_DELETE_VOLUME,
  Capability.GET_CAPACITY,
  Capability.LIST_VOLUMES,
  Capability.SINGLE_NODE_MULTI_WRITER,
];

const WITH_SNAPSHOTS = [
  Capability.CREATE_DELETE_SNAPSHOT,
  Capability.LIST_SNAPSHOTS,
  Capability.CLONE_VOLUME,
];

function capabilitiesOf({ canGrow, snapshots }: Volumes): readonly Capability[] {
  return [
    ...CAPABILITIES,
    ...(canGrow ? [Capability.EXPAND_VOLUME] : []),
    ...(snapshots === undefined ? [] : WITH_SNAPSHOTS),
  ];
}

/** Builds the handlers of the supported Controller methods. */
export function controllerService(
  volumes: Volumes,
  serial: KeyedSerialQueue,
): Partial<ServiceHandlers<typeof Controller>> {
  return {
    ...(volumes.snapshots && snapshotService(volumes.snapshots, serial)),
    createVolume: async (request) => {
      const name = required(request.name, "name");
      const volume = await serial.run(name, () => createVolume(volumes, request));
      const { volumeContentSource: contentSource } = request;
      return create(CreateVolumeResponseSchema, {
        volume: { ...shown(volume), ...(contentSource && { contentSource }) },
      });
    },
    deleteVolume: async ({ volumeId }) => {
      await serial.run(required(volumeId, "volume_id"), () => volumes.remove(volumeId));
      return create(DeleteVolumeResponseSchema);
    },
    controllerExpandVolume: async ({ volumeId, capacityRange }) => {
      required(volumeId, "volume_id");
      const wanted = sizeOf(required(capacityRange, "capacity_range"));
      const size = await serial.run(volumeId, () => volumes.grow(volumeId, wanted));
      const grown = { capacityBytes: BigInt(size), nodeExpansionRequired: true };
      return create(ControllerExpandVolumeResponseSchema, grown);
    },
    validateVolumeCapabilities: async (request) => {
      const { volumeId, volumeCapabilities, volumeContext, parameters } = request;
      required(volumeId, "volume_id");
      if (volumeCapabilities.length === 0) throw invalid("volume_capabilities is missing");
      if ((await volumes.get(volumeId)) === undefined) throw notFound(`no volume ${volumeId}`);
      const message = volumeCapabilities.map(usageOf).find((usage) => typeof usage === "string");
      const confirmed = { volumeContext, volumeCapabilities, parameters };
      return create(
        ValidateVolumeCapabilitiesResponseSchema,
        message === undefined ? { confirmed } : { message },
      );
    },
    listVolumes: async ({ maxEntries, startingToken }) =>
      page(await volumes.list(), maxEntries, startingToken),
    getCapacity: async ({ parameters }) => {
      const { totalBytes, largestBytes } = await volumes.capacity(parameters);
      return create(GetCapacityResponseSchema, {
        availableCapacity: BigInt(totalBytes),
        maximumVolumeSize: BigInt(largestBytes),
      });
    },
    controllerGetCapabilities: () =>
      Promise.resolve(
        create(ControllerGetCapabilitiesResponseSchema, {
          capabilities: capabilitiesOf(volumes).map((type) => ({
            type: { case: "rpc" as const, value: { type } },
          })),
        }),
      ),
  };
}

async function createVolume(volumes: Volumes, request: CreateVolumeRequest): Promise<KnownVolume> {
  const { name, parameters, volumeCapabilities, capacityRange } = request;
  if (volumeCapabilities.length === 0) throw invalid("volume_capabilities is missing");
  const usages = volumeCapabilities.map(requiredUsage);
  const source = sourceOf(request);
  if (source !== undefined) {
    const limitBytes = Number(capacityRange?.limitBytes ?? 0n) || undefined;
    const sizeBytes = sizeOf(capacityRange, MIB);
    const fileSystem = usages.find((usage) => usage.kind === "mount")?.type;
    return await volumes.create({ name, sizeBytes, limitBytes, parameters, source, fileSystem });
  }
  const sizeBytes = sizeOf(capacityRange);
  const isXfs = usages.some((usage) => usage.kind === "mount" && usage.type === "xfs");
  if (isXfs && sizeBytes < XFS_BYTES_MIN) {
    const text =
      `capacity_range: XFS needs at least ${XFS_BYTES_MIN / MIB}Mi, not ${sizeBytes / MIB}Mi: ` +
      "request more storage, or use a StorageClass with ext4";
    throw new GrpcFailure(status.OUT_OF_RANGE, "TOO_SMALL", text);
  }
  return await volumes.create({ name, sizeBytes, parameters });
}

function sourceOf({ volumeContentSource }: CreateVolumeRequest): ContentSource | undefined {
  if (volumeContentSource === undefined) return undefined;
  const { type } = volumeContentSource;
  if (type.case === undefined) throw invalid("volume_content_source names no snapshot or volume");
  const [id, field] =
    type.case === "snapshot"
      ? [type.value.snapshotId, "snapshot_id"]
      : [type.value.volumeId, "volume_id"];
  return { kind: type.case, id: required(id, `volume_content_source.${type.case}.${field}`) };
}

/** Computes the size in whole MiB. Returns `defaultBytes` if the range gives no minimum size. */
function sizeOf(range: CapacityRange | undefined, defaultBytes = GIB): number {
  const least = Number(range?.requiredBytes ?? 0n);
  const most = Number(range?.limitBytes ?? 0n);
  if (least < 0 || most < 0) throw invalid("capacity_range is negative");
  const wanted = Math.ceil((least || Math.min(defaultBytes, most || Infinity)) / MIB) * MIB;
  if (most === 0 || wanted <= most) return wanted;
  const text = `capacity_range: sizes are whole MiB, and none is within the limit of ${most}`;
  throw new GrpcFailure(status.OUT_OF_RANGE, "NO_SIZE", text);
}

/** Pods with the volume run only on nodes that have the driver. */
function shown({ volumeId, sizeBytes, context }: KnownVolume) {
  return {
    volumeId,
    capacityBytes: BigInt(sizeBytes),
    volumeContext: { ...context },
    accessibleTopology: [{ segments: CSI_TOPOLOGY }],
  };
}

/** The page token is the id of the last volume of the previous page. */
function page(all: readonly KnownVolume[], maxEntries: number, token: string) {
  if (maxEntries < 0) throw invalid("max_entries is negative");
  const at = token === "" ? 0 : all.findIndex(({ volumeId }) => volumeId === token) + 1;
  if (token !== "" && at === 0) {
    throw new GrpcFailure(status.ABORTED, "NO_TOKEN", `starting_token: no volume ${token}`);
  }
  const entries = all.slice(at, maxEntries === 0 ? undefined : at + maxEntries);
  const isLast = at + entries.length >= all.length;
  return create(ListVolumesResponseSchema, {
    entries: entries.map((volume) => ({ volume: shown(volume) })),
    nextToken: isLast ? "" : (entries.at(-1)?.volumeId ?? ""),
  });
}
