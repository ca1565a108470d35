// Determines where a volume's data is from its CSI id and context.
import { MDS_ADDRESS, MDS_TLS_FOLDER, MDS_TOKEN_FILE } from "#api/workload/rawstor/mds.ts";
import type { AttachRequest } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { parseObjectId, type ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import type {
  NodeAttachmentsOptions,
  TargetAddress,
  VolumeKeys,
} from "#workloads/rawstor/index.ts";
import { openTargetDevice, openVolume, RawstorError, Unlocker } from "#workloads/rawstor/index.ts";

import type { VolumeDevice } from "./node/source-ports.ts";

/** `ost://IP:PORT`, as upstream writes it. */
const LOCATION = /^ost:\/\/([^/:\s]+|\[[0-9a-f:]+\]):(\d{1,5})$/;
/**
 * The retries for opening an object outlast a restart of the target. Later requests wait without a
 * limit.
 */
const RETRY = { attempts: 100, delayMinMs: 50, delayMaxMs: 2000 };

/** The timeout for opening a replicated volume. The kubelet gives up after two minutes. */
const OPEN_MS = 60_000;
/** Key of a volume's context with the name of its RawstorMap, the volume's id in mds. */
export const VOLUME_ID_KEY = "volumeId";

/** Parses the address in a location. Returns undefined if the text is not a location. */
export function parseLocation(text: string): TargetAddress | undefined {
  const [, host = "", port = ""] = LOCATION.exec(text) ?? [];
  if (host === "" || Number(port) > 65_535) return undefined;
  return { host: host.replace(/^\[|\]$/g, ""), port: Number(port) };
}

/** An object on one target. */
export interface TargetObject {
  readonly location: string;
  readonly address: TargetAddress;
  readonly id: ObjectId;
}

/** The object that a volume id names as `ost://IP:PORT/UUID`; undefined if it is another volume. */
export function parseTargetObject(volumeId: string): TargetObject | undefined {
  const at = volumeId.lastIndexOf("/");
  const location = volumeId.slice(0, at);
  const address = parseLocation(location);
  const id = parseObjectId(volumeId.slice(at + 1));
  return address === undefined || id === undefined ? undefined : { location, address, id };
}

/** How a node of a cluster reaches mds. */
export function mdsOfCluster(node: string): NodeAttachmentsOptions {
  return { mds: MDS_ADDRESS, node, tokenFile: MDS_TOKEN_FILE, tlsFolder: MDS_TLS_FOLDER };
}

/**
 * Opens a volume and attaches it to the node; returns undefined if no volume has this id. Its
 * requests wait as long as a copy may come back. Rejects with RawstorError.
 */
export async function openSource(
  volumeId: string,
  context: Readonly<Record<string, string>>,
  options: NodeAttachmentsOptions & {
    readonly attach: AttachRequest;
    readonly keys?: VolumeKeys;
    readonly beforeSnapshot?: (() => Promise<void>) | undefined;
  },
): Promise<VolumeDevice | undefined> {
  const object = parseTargetObject(volumeId);
  const { [VOLUME_ID_KEY]: mapId } = context;
  try {
    if (object !== undefined) {
      await new Unlocker(options.keys).check(undefined);
      const { address, id } = object;
      return await openTargetDevice({ address, id, retry: RETRY, requestAttempts: Infinity });
    }
    if (mapId === undefined) return undefined;
    const limits = { timeoutMs: OPEN_MS, requestTimeoutMs: Infinity };
    return await openVolume({ ...options, ...limits, volumeId: mapId });
  } catch (cause: unknown) {
    if (cause instanceof RawstorError && cause.code === "RAWSTOR_NOT_FOUND") return undefined;
    throw cause;
  }
}
