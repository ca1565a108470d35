// Opens a volume by its id, with the address of mds and nothing else.
import { randomUUID } from "node:crypto";

import type { AttachRequest } from "#api/workload/volume-attachment.ts";
import { parseObjectId } from "#workloads/core/rawstor/ost/index.ts";

import type { RemoteDevice } from "../block-device.ts";
import type { TargetAddress } from "../connection.ts";
import { RawstorError } from "../errors.ts";
import { systemTime } from "../system-time.ts";
import { connectVolumeTarget } from "../volume-target.ts";
import { MdsClient } from "./mds-client.ts";
import { dialMds } from "./mds-dial.ts";
import type { Connect } from "./ports.ts";
import { openRedundantVolume } from "./redundant-volume.ts";

/** Which volume, and for which client. */
export interface OpenVolumeOptions {
  /** host:port of mds; in a cluster `MDS_ADDRESS` of api/workload/mds.ts. */
  readonly mds: string;
  readonly volumeId: string;
  /** Name of the node that the client runs on: copies there are read first. */
  readonly node: string;
  /** A ServiceAccount's token for mds, read again for each call; absent: mds asks for none. */
  readonly tokenFile?: string;
  /**
   * Folder with the certificates for mds ({@link mdsTls}), read again when they change; absent or
   * empty: clear text.
   */
  readonly tlsFolder?: string;
  /** Time limit of opening; one minute if not given. */
  readonly timeoutMs?: number;
  /**
   * Time limit of a request. With Infinity it waits as long as a copy can return. Defaults to
   * `timeoutMs` if that is given, else to Infinity.
   */
  readonly requestTimeoutMs?: number;
  /** Bytes per second that copies are filled with; 100 MB if not given. */
  readonly rebuildBytesPerSecond?: number;
  /**
   * Attaches the volume to the node, so that no other node can open it until
   * `NodeAttachments.detach`; closing the device does not detach it. Absent: it is not attached.
   */
  readonly attach?: AttachRequest;
  /** Not if a client of another node has the volume: what is cached on this node is old then. */
  readonly isResumed?: boolean;
}

/** A volume that {@link openVolume} has opened. */
export interface OpenedVolume extends RemoteDevice {
  /** To resume or detach with; undefined without an attachment, as with an older mds. */
  readonly attachmentNumber: number | undefined;
}

export { systemTime };

/** How long a target that does not answer is asked before the volume goes on without it. */
export const RETRY_FOR_MS = 5_000;
const TIMEOUTS = { connectMs: 2_000, requestMs: 5_000 };

/**
 * Takes the volume: a client that has it gets RAWSTOR_FENCED from then on. Rejects with
 * RawstorError: RAWSTOR_NOT_FOUND if there is no such volume, RAWSTOR_UNREACHABLE if its last
 * current copy is away, RAWSTOR_BUSY if it is attached to another node, RAWSTOR_FENCED if the
 * attachment to resume has ended, RAWSTOR_IN_DOUBT if its unflushed writes may be lost.
 */
export async function openVolume(options: OpenVolumeOptions): Promise<OpenedVolume> {
  const { mds, volumeId, node, timeoutMs = 60_000 } = options;
  const volume = parseObjectId(volumeId);
  if (volume === undefined) {
    throw new RawstorError("RAWSTOR_REFUSED", `volumeId: ${volumeId} is no UUID`);
  }
  const holder = randomUUID();
  const dial = await dialMds(mds, options.tlsFolder);
  const about = { volumeId: volume, holder, onClose: () => dial.close() };
  const maps = new MdsClient({ ...dial.target, ...about, ...tokenOf(options) });
  try {
    if (options.isResumed === true) await assertNotTaken(maps, node);
    return await openRedundantVolume({
      maps,
      connect: connectWith(() => maps.key),
      time: systemTime,
      volume,
      holder,
      node,
      isBackground: false,
      ...(options.attach === undefined ? {} : { attach: options.attach }),
      retryForMs: RETRY_FOR_MS,
      timeoutMs,
      requestTimeoutMs: options.requestTimeoutMs ?? options.timeoutMs ?? Infinity,
      rebuildBytesPerSecond: options.rebuildBytesPerSecond ?? 100_000_000,
    });
  } catch (cause: unknown) {
    maps.close();
    throw cause;
  }
}

/** Rejects with RAWSTOR_FENCED if a client of another node has the volume. */
async function assertNotTaken(maps: MdsClient, node: string): Promise<void> {
  const lease = (await maps.get())?.spec.lease;
  if (lease === undefined || lease.background === true || lease.node === node) return;
  throw new RawstorError("RAWSTOR_FENCED", `a client on node ${lease.node} has taken the volume`);
}

/** Connects to targets over TCP with the volume's key. */
export function connectWith(keyOf: () => Uint8Array): Connect {
  return ({ address, volume, client, epoch }) =>
    connectVolumeTarget({
      address: parseAddress(address),
      volume,
      key: keyOf(),
      client,
      epoch,
      timeouts: TIMEOUTS,
    });
}

/** `host:port`, an IPv6 address in brackets. */
export function parseAddress(address: string): TargetAddress {
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[(.*)\]$/, "$1");
  return { host, port: Number(address.slice(colon + 1)) };
}

function tokenOf({ tokenFile }: OpenVolumeOptions): { readonly tokenFile?: string } {
  return tokenFile === undefined ? {} : { tokenFile };
}
