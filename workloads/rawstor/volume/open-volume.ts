// Opens a volume, given only its id and the address of mds.
import { randomUUID } from "node:crypto";

import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { isImmutable } from "#api/workload/rawstor/volume/immutable-volume.ts";
import type { AttachRequest } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { parseObjectId, type ObjectId } from "#workloads/core/rawstor/ost/index.ts";

import type { RemoteDevice } from "../block-device.ts";
import type { TargetAddress } from "../connection.ts";
import { Unlocker, type VolumeKeys } from "../encryption/unlock.ts";
import { RawstorError } from "../errors.ts";
import { openStripes } from "../stripes/open-stripes.ts";
import { systemTime } from "../system-time.ts";
import { connectVolumeTarget } from "../volume-target.ts";
import { withClientLayers, type EncryptionFacts } from "./client-layers.ts";
import { exportRecordOf, type ExportRecord } from "./export-record.ts";
import { MdsClient } from "./mds-client.ts";
import { dialMds } from "./mds-dial.ts";
import type { Connect } from "./ports.ts";
import type { RedundantVolumeOptions } from "./redundant-volume.ts";

/** The volume to open, and the client that opens it. */
export interface OpenVolumeOptions {
  /** host:port of mds; in a cluster `MDS_ADDRESS` of api/workload/rawstor/mds.ts. */
  readonly mds: string;
  readonly volumeId: string;
  /** The name of the node that the client runs on. Copies on that node are read first. */
  readonly node: string;
  /**
   * The file with a ServiceAccount's token for mds, which is read again for each call. It is absent
   * if mds asks for none.
   */
  readonly tokenFile?: string;
  /**
   * The folder with the certificates for mds ({@link mdsTls}), which are reread when they change.
   * If it is absent or empty, the connection is clear text.
   */
  readonly tlsFolder?: string;
  /** Time limit of opening; one minute if not given. */
  readonly timeoutMs?: number;
  /**
   * Time limit of a request. With Infinity it waits as long as a copy can return. Defaults to
   * `timeoutMs` if that is given, else to Infinity.
   */
  readonly requestTimeoutMs?: number;
  /** The rate limit of each stripe's rebuilds, unless the volume has one; 100 MB/s if not given. */
  readonly rebuildBytesPerSecond?: number;
  /**
   * Attaches the volume to the node, so that no other node can open it until
   * `NodeAttachments.detach`; closing the device does not detach it. If absent, the volume is not
   * attached.
   */
  readonly attach?: AttachRequest;
  /** If set, opening fails if another node's client has the volume, as our cache is then stale. */
  readonly isResumed?: boolean;
  /**
   * Writes back the data cached above the volume, before each snapshot. The snapshot waits for it
   * at most 30 seconds, and is tried again later if it rejects.
   */
  readonly beforeSnapshot?: (() => Promise<void>) | undefined;
  /** Required for an encrypted volume, and refused for a plain one. */
  readonly keys?: VolumeKeys;
}

/** A volume that {@link openVolume} has opened. */
export interface OpenedVolume extends RemoteDevice, EncryptionFacts {
  /**
   * The number with which to resume or detach; undefined without an attachment, as with an older
   * mds.
   */
  readonly attachmentNumber: number | undefined;
  readonly exportRecord: ExportRecord;
  /** Suspends the limits of `qos` until the returned function is called once. */
  suspendLimits(): () => void;
}

export { systemTime };

/** How long an unresponsive target is retried before the volume continues without it. */
export const RETRY_FOR_MS = 5_000;
/** The time limits of a connection to a target. */
export const TIMEOUTS = { connectMs: 2_000, requestMs: 5_000 };
const NO_BLOCK_DEVICE = "the volume has mode Immutable and is no block device: use mode Mutable";

/**
 * Takes the volume over: any previous client gets RAWSTOR_FENCED from then on. Rejects with
 * RawstorError: RAWSTOR_NOT_FOUND if there is no such volume, RAWSTOR_UNREACHABLE if its last
 * current copy is unreachable, RAWSTOR_BUSY if it is attached to another node, RAWSTOR_FENCED if
 * the attachment to resume has ended, RAWSTOR_IN_DOUBT if its unflushed writes may be lost,
 * RAWSTOR_KEY if `keys` do not fit the volume.
 */
export async function openVolume(options: OpenVolumeOptions): Promise<OpenedVolume> {
  const volumeId = objectIdOf(options.volumeId);
  const dial = await dialMds(options.mds, options.tlsFolder);
  const holder = randomUUID();
  // The map services of all stripes share the certificates, which the last one closes.
  const users = new Set<MdsClient>();
  const mapsOf = (id: string): MdsClient => {
    const onClose = (): void => {
      if (users.delete(maps) && users.size === 0) dial.close();
    };
    const about = { volumeId: id, holder, onClose };
    const maps: MdsClient = new MdsClient({ ...dial.target, ...about, ...tokenOf(options) });
    users.add(maps);
    return maps;
  };
  const first = mapsOf(volumeId);
  const unlocker = new Unlocker(options.keys);
  try {
    if (options.isResumed === true) await assertNotTaken(first, options.node);
    const opened = await openStripes({
      volumeId,
      beforeSnapshot: options.beforeSnapshot,
      optionsOf: (id) => {
        const maps = id === volumeId ? first : mapsOf(id);
        const stripe = stripeOptionsOf(options, { maps, volume: objectIdOf(id), holder });
        if (id !== volumeId) return stripe;
        const checkMap = async (spec: RawstorMapSpec): Promise<void> => {
          if (isImmutable(spec)) throw new RawstorError("RAWSTOR_REFUSED", NO_BLOCK_DEVICE);
          await unlocker.check(spec.encryption);
        };
        return { ...stripe, checkMap };
      },
    });
    const exportRecord = exportRecordOf(opened.stripes);
    return Object.assign(await withClientLayers(opened, unlocker), { exportRecord });
  } catch (cause: unknown) {
    first.close();
    throw cause;
  }
}

/** Parses a volume id. Throws RAWSTOR_REFUSED unless it is a UUID. */
export function objectIdOf(volumeId: string): ObjectId {
  const id = parseObjectId(volumeId);
  if (id !== undefined) return id;
  throw new RawstorError("RAWSTOR_REFUSED", `volumeId: ${volumeId} is no UUID`);
}

function stripeOptionsOf(
  options: OpenVolumeOptions,
  stripe: { readonly maps: MdsClient; readonly volume: ObjectId; readonly holder: string },
): RedundantVolumeOptions {
  return {
    ...stripe,
    connect: connectWith(() => stripe.maps.key),
    time: systemTime,
    node: options.node,
    isBackground: false,
    ...(options.attach === undefined ? {} : { attach: options.attach }),
    retryForMs: RETRY_FOR_MS,
    timeoutMs: options.timeoutMs ?? 60_000,
    requestTimeoutMs: options.requestTimeoutMs ?? options.timeoutMs ?? Infinity,
    rebuildBytesPerSecond: options.rebuildBytesPerSecond ?? 100_000_000,
  };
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

/** Parses `host:port`, where an IPv6 address is in brackets. */
export function parseAddress(address: string): TargetAddress {
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[(.*)\]$/, "$1");
  return { host, port: Number(address.slice(colon + 1)) };
}

function tokenOf({ tokenFile }: OpenVolumeOptions): { readonly tokenFile?: string } {
  return tokenFile === undefined ? {} : { tokenFile };
}
