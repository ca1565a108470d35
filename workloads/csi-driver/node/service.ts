// The Node service of CSI: from a volume to a mounted file system or a block device in a pod. Calls
// may be repeated at any point; each looks at what is there and does the rest.
import { mkdir, rm, rmdir, stat, statfs, writeFile } from "node:fs/promises";
import { dirname } from "node:path";

import { create } from "@bufbuild/protobuf";

import type {
  Node,
  NodeExpandVolumeRequest,
  NodeGetVolumeStatsRequest,
  NodeGetVolumeStatsResponse,
  NodePublishVolumeRequest,
  NodeStageVolumeRequest,
  NodeUnpublishVolumeRequest,
  NodeUnstageVolumeRequest,
} from "#api/gen/csi_pb.ts";
import {
  NodeExpandVolumeResponseSchema,
  NodeGetCapabilitiesResponseSchema,
  NodeGetInfoResponseSchema,
  NodeGetVolumeStatsResponseSchema,
  NodePublishVolumeResponseSchema,
  NodeServiceCapability_RPC_Type as Capability,
  NodeStageVolumeResponseSchema,
  NodeUnpublishVolumeResponseSchema,
  NodeUnstageVolumeResponseSchema,
  VolumeUsage_Unit as Unit,
} from "#api/gen/csi_pb.ts";
import { CSI_TOPOLOGY } from "#api/workload/csi.ts";
import type { ServiceHandlers } from "#workloads/platform/grpc/index.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import { bindMount, blockingCall, unmount } from "#workloads/platform/kernel/index.ts";

import { notFound, notNow, required, requiredUsage } from "../refusals.ts";
import type { SerialCalls } from "../serial-calls.ts";
import type { FileSystem } from "./file-system.ts";
import { FILE_SYSTEMS } from "./file-system.ts";
import { mountAt, otherMounts } from "./mount-table.ts";
import { growFileSystem, mountVolume, unmountVolume } from "./mount-volume.ts";
import type { NodeVolumes } from "./volumes.ts";

/** What the service needs. */
export interface NodeServiceOptions {
  /** Kubernetes' name of this node. */
  readonly nodeName: string;
  readonly volumes: NodeVolumes;
  readonly serial: SerialCalls;
}

const CAPABILITIES = [
  Capability.STAGE_UNSTAGE_VOLUME,
  Capability.EXPAND_VOLUME,
  Capability.GET_VOLUME_STATS,
  Capability.SINGLE_NODE_MULTI_WRITER,
];

/** The handlers of what is served. */
export function nodeService(options: NodeServiceOptions): Partial<ServiceHandlers<typeof Node>> {
  const { volumes, serial, nodeName } = options;
  return {
    nodeStageVolume: async (request) => {
      await serial.take(required(request.volumeId, "volume_id"), () => stage(volumes, request));
      return create(NodeStageVolumeResponseSchema);
    },
    nodeUnstageVolume: async (request) => {
      await serial.take(required(request.volumeId, "volume_id"), () => unstage(volumes, request));
      return create(NodeUnstageVolumeResponseSchema);
    },
    nodePublishVolume: async (request) => {
      await serial.take(required(request.volumeId, "volume_id"), () => publish(volumes, request));
      return create(NodePublishVolumeResponseSchema);
    },
    nodeUnpublishVolume: async (request) => {
      await serial.take(required(request.volumeId, "volume_id"), () => unpublish(request));
      return create(NodeUnpublishVolumeResponseSchema);
    },
    nodeExpandVolume: async (request) => {
      const id = required(request.volumeId, "volume_id");
      const size = await serial.take(id, () => expand(volumes, request));
      return create(NodeExpandVolumeResponseSchema, { capacityBytes: BigInt(size) });
    },
    nodeGetVolumeStats: (request) => stats(volumes, request),
    nodeGetCapabilities: () =>
      Promise.resolve(
        create(NodeGetCapabilitiesResponseSchema, {
          capabilities: CAPABILITIES.map((type) => ({
            type: { case: "rpc" as const, value: { type } },
          })),
        }),
      ),
    nodeGetInfo: () =>
      Promise.resolve(
        create(NodeGetInfoResponseSchema, {
          nodeId: nodeName,
          accessibleTopology: { segments: CSI_TOPOLOGY },
        }),
      ),
  };
}

async function stage(volumes: NodeVolumes, request: NodeStageVolumeRequest): Promise<void> {
  const target = required(request.stagingTargetPath, "staging_target_path");
  const usage = requiredUsage(request.volumeCapability);
  const wasAttached = (await volumes.find(request.volumeId)) !== undefined;
  const context = { ...request.volumeContext, ...request.publishContext };
  const attachment = await volumes.attach(request.volumeId, context);
  if (attachment === undefined) throw notFound(`there is no volume ${request.volumeId}`);
  if (usage.kind === "block") return;
  try {
    await mountVolume(attachment, target, usage);
  } catch (cause: unknown) {
    if (!wasAttached) await volumes.detach(request.volumeId);
    throw cause;
  }
}

async function unstage(volumes: NodeVolumes, request: NodeUnstageVolumeRequest): Promise<void> {
  const target = required(request.stagingTargetPath, "staging_target_path");
  await unmountVolume(await volumes.find(request.volumeId), target);
  await volumes.detach(request.volumeId);
}

async function publish(volumes: NodeVolumes, request: NodePublishVolumeRequest): Promise<void> {
  const target = required(request.targetPath, "target_path");
  const staged = required(request.stagingTargetPath, "staging_target_path");
  const usage = requiredUsage(request.volumeCapability);
  const attachment = await volumes.find(request.volumeId);
  if (attachment === undefined) throw notNow(`${request.volumeId} is not staged on this node`);
  if ((await mountAt(target)) !== undefined) return;
  // Else the pod would write to the node's own disk.
  if (usage.kind === "mount" && (await mountAt(staged))?.source !== attachment.path) {
    throw notNow(`${request.volumeId} is not mounted at ${staged}`);
  }
  const [other] = usage.isExclusive ? await otherMounts(attachment.path, [staged, target]) : [];
  if (other !== undefined) throw notNow(`another pod has the volume, at ${other}`);
  const source = usage.kind === "block" ? attachment.path : staged;
  if (usage.kind === "block") {
    await mkdir(dirname(target), { recursive: true });
    await writeFile(target, "", { flag: "a" });
  } else {
    await mkdir(target, { recursive: true });
  }
  await bindMount(source, target, { readOnly: request.readonly });
}

async function unpublish(request: NodeUnpublishVolumeRequest): Promise<void> {
  const target = required(request.targetPath, "target_path");
  if ((await mountAt(target)) !== undefined) await unmount(target);
  const found = await stat(target).catch(ignoreMissing);
  // Never recursive: should it still be mounted, the data is behind it.
  if (found?.isDirectory() === true) await rmdir(target);
  else await rm(target, { force: true });
}

async function expand(volumes: NodeVolumes, request: NodeExpandVolumeRequest): Promise<number> {
  const path = required(request.volumePath, "volume_path");
  const attachment = await volumes.find(request.volumeId);
  if (attachment === undefined) throw notFound(`${request.volumeId} is not on this node`);
  const size = await attachment.grow();
  const wanted = Number(request.capacityRange?.requiredBytes ?? 0n);
  if (size < wanted) {
    const text = `the volume has ${String(size)} bytes so far, not ${String(wanted)}`;
    throw new GrpcFailure(status.UNAVAILABLE, "NOT_GROWN", text);
  }
  const mounted = await mountAt(path);
  const type = FILE_SYSTEMS.find((one): one is FileSystem => one === mounted?.type);
  if (type !== undefined) await growFileSystem(attachment, path, type);
  return size;
}

async function stats(
  volumes: NodeVolumes,
  request: NodeGetVolumeStatsRequest,
): Promise<NodeGetVolumeStatsResponse> {
  const id = required(request.volumeId, "volume_id");
  const path = required(request.volumePath, "volume_path");
  const attachment = await volumes.find(id);
  const found = await blockingCall(() => stat(path)).catch(ignoreMissing);
  if (attachment === undefined || found === undefined) throw notFound(`${id} is not at ${path}`);
  if (!found.isDirectory()) {
    const total = BigInt(attachment.sizeBytes);
    return create(NodeGetVolumeStatsResponseSchema, { usage: [{ total, unit: Unit.BYTES }] });
  }
  const { blocks, bfree, bavail, bsize, files, ffree } = await blockingCall(() =>
    statfs(path, { bigint: true }),
  );
  return create(NodeGetVolumeStatsResponseSchema, {
    usage: [
      {
        unit: Unit.BYTES,
        total: blocks * bsize,
        available: bavail * bsize,
        used: (blocks - bfree) * bsize,
      },
      { unit: Unit.INODES, total: files, available: ffree, used: files - ffree },
    ],
  });
}

function ignoreMissing(cause: unknown): undefined {
  if ((cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
  throw cause;
}
