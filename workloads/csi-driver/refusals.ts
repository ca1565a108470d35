// The failures of CSI calls, with the codes of the specification, and checks that all calls share.
import type { VolumeCapability } from "#api/gen/csi_pb.ts";
import { VolumeCapability_AccessMode_Mode as Mode } from "#api/gen/csi_pb.ts";
import { FILE_SYSTEMS, type FileSystem } from "./node/file-system.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";

/** The failure for a missing or invalid field, which the message names. */
export function invalid(message: string): GrpcFailure {
  return new GrpcFailure(status.INVALID_ARGUMENT, "INVALID", message);
}

/** The failure for an unknown volume, node or path. */
export function notFound(message: string): GrpcFailure {
  return new GrpcFailure(status.NOT_FOUND, "NOT_FOUND", message);
}

/** The failure for a call whose precondition does not hold yet. */
export function notNow(message: string): GrpcFailure {
  return new GrpcFailure(status.FAILED_PRECONDITION, "NOT_NOW", message);
}

/** The failure for storage that does not answer now. The call may be retried. */
export function unavailable(message: string): GrpcFailure {
  return new GrpcFailure(status.UNAVAILABLE, "UNAVAILABLE", message);
}

/** The value of a field; throws INVALID_ARGUMENT if it is empty. */
export function required<T>(value: T | undefined, field: string): T & {} {
  if (value === undefined || value === null || value === "") throw invalid(`${field} is missing`);
  return value;
}

/** The file system of a StorageClass that names none. */
export const DEFAULT_FILE_SYSTEM: FileSystem = "ext4";

/** How a volume is to be used. */
export type Usage = {
  /** Whether only one pod may use the volume (ReadWriteOncePod). */
  readonly isExclusive: boolean;
} & (
  | { readonly kind: "block" }
  | { readonly kind: "mount"; readonly type: FileSystem; readonly flags: readonly string[] }
);

const MODES: readonly Mode[] = [
  Mode.SINGLE_NODE_WRITER,
  Mode.SINGLE_NODE_READER_ONLY,
  Mode.SINGLE_NODE_SINGLE_WRITER,
  Mode.SINGLE_NODE_MULTI_WRITER,
];

/** The usage that a capability requests, or a message if it is not supported. */
export function usageOf(capability: VolumeCapability | undefined): Usage | string {
  const mode = capability?.accessMode?.mode;
  if (mode === undefined || mode === Mode.UNKNOWN) return "access_mode is missing";
  if (!MODES.includes(mode)) return "a volume is used on one node at a time: want ReadWriteOnce";
  const { accessType } = capability ?? {};
  const isExclusive = mode === Mode.SINGLE_NODE_SINGLE_WRITER;
  if (accessType?.case === "block") return { kind: "block", isExclusive };
  if (accessType?.case !== "mount") return "access_type is missing";
  const wanted = accessType.value.fsType || DEFAULT_FILE_SYSTEM;
  const type = FILE_SYSTEMS.find((one) => one === wanted);
  if (type === undefined) return `fs_type ${wanted} is none of ${FILE_SYSTEMS.join(", ")}`;
  const { mountFlags } = accessType.value;
  const flags = mode === Mode.SINGLE_NODE_READER_ONLY ? [...mountFlags, "ro"] : mountFlags;
  return { kind: "mount", isExclusive, type, flags };
}

/** Like {@link usageOf}, but throws INVALID_ARGUMENT for an unsupported capability. */
export function requiredUsage(capability: VolumeCapability | undefined): Usage {
  const usage = usageOf(required(capability, "volume_capability"));
  if (typeof usage === "string") throw invalid(`volume_capability: ${usage}`);
  return usage;
}
