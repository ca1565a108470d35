// The storage interfaces that a node's volumes need: their data, and their attachments at mds.
import type { AttachRequest } from "#api/workload/rawstor/volume/volume-attachment.ts";
import type {
  BlockDevice,
  NodeAttachments,
  OpenedVolume,
  VolumeKeys,
} from "#workloads/rawstor/index.ts";

/** The CSI context of a volume. */
export type VolumeContext = Readonly<Record<string, string>>;

/** The data of a volume. An object on a single target has no attachment. */
export type VolumeDevice = BlockDevice &
  Partial<
    Pick<OpenedVolume, "health" | "attachmentNumber" | "sectorBytes" | "dataKey" | "suspendLimits">
  >;

/**
 * Opens the data of a volume. Returns undefined if there is no such volume. Rejects with
 * RawstorError.
 */
export type OpenVolume = (
  volumeId: string,
  context: VolumeContext,
  attach: AttachRequest,
  keys?: VolumeKeys,
  /** Called before each snapshot to write back the volume's data from the kernel's cache. */
  beforeSnapshot?: () => Promise<void>,
) => Promise<VolumeDevice | undefined>;

/** The attachments of this node, by the volumes' ids in mds. */
export type Attachments = Pick<NodeAttachments, "list" | "detach" | "fail">;
