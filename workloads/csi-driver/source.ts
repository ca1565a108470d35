// Where the data of a volume is, from what CSI carries of it.
import { MDS_ADDRESS, MDS_TLS_FOLDER, MDS_TOKEN_FILE } from "#api/workload/mds.ts";
import type { ObjectId } from "#workloads/core/ost/index.ts";
import { parseObjectId } from "#workloads/core/ost/index.ts";
import type { BlockDevice, TargetAddress } from "#workloads/rawstor/index.ts";
import { openTargetDevice, openVolume, RawstorError } from "#workloads/rawstor/index.ts";

/** `ost://IP:PORT`, as upstream writes it. */
const LOCATION = /^ost:\/\/([^/:\s]+|\[[0-9a-f:]+\]):(\d{1,5})$/;
/** Outlast a restart of the target; the limit of a request ends it earlier. */
const RETRY = { attempts: 100, delayMinMs: 50, delayMaxMs: 2000 };

/** Requests of a volume with copies, and its opening. The kubelet gives up after two minutes. */
const OPEN_MS = 60_000;
/** Key of a volume's context with the name of its RawstorMap, the volume's id in mds. */
export const VOLUME_ID_KEY = "volumeId";

/** The address in a location; undefined if it is none. */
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

/** What the node adds to a volume's own id and context. */
export interface SourceOptions {
  /** Kubernetes' name of this node: copies there are read first. */
  readonly node: string;
  /** The volume was in use on this node, and still is. */
  readonly isResumed?: boolean;
}

/**
 * Opens a volume, and takes it from a client that has it elsewhere; undefined if there is none of
 * this id. Rejects with RawstorError.
 */
export async function openSource(
  volumeId: string,
  context: Readonly<Record<string, string>>,
  { node, isResumed = false }: SourceOptions,
): Promise<BlockDevice | undefined> {
  const object = parseTargetObject(volumeId);
  const { [VOLUME_ID_KEY]: mapId } = context;
  try {
    if (object !== undefined) {
      return await openTargetDevice({ address: object.address, id: object.id, retry: RETRY });
    }
    if (mapId === undefined) return undefined;
    return await openVolume({
      mds: MDS_ADDRESS,
      volumeId: mapId,
      node,
      tokenFile: MDS_TOKEN_FILE,
      tlsFolder: MDS_TLS_FOLDER,
      timeoutMs: OPEN_MS,
      isResumed,
    });
  } catch (cause: unknown) {
    if (cause instanceof RawstorError && cause.code === "RAWSTOR_NOT_FOUND") return undefined;
    throw cause;
  }
}
