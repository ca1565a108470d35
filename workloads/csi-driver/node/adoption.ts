// Takes over one block device that the keeper holds. Reads and writes wait meanwhile, for as long
// as mds or the copies are unreachable; they fail only if the volume has been taken from this node,
// or if every copy may have lost unflushed writes.
import { closeSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage } from "#api/base/index.ts";
import { detachLoop, takeDescriptor } from "#workloads/platform/kernel/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import { Attachment, type AttachmentOptions } from "../device/attachment.ts";
import type { KeeperClient } from "../keeper/client.ts";
import type { Held } from "../keeper/held.ts";
import type { OpenVolume, VolumeDevice } from "./source-ports.ts";

const RETRY_MS = 1000;

/** A volume whose block device this process serves. */
export interface Served {
  readonly kind: "served";
  readonly held: Held;
  readonly device: VolumeDevice;
  readonly attachment: Attachment;
}

/** A volume whose block device has ended, while pods may still have it mounted. */
export interface Lost {
  readonly kind: "lost";
  readonly held: Held;
  readonly reason: string;
}

/** The dependencies of an adoption. */
export interface AdoptionParts {
  readonly keeper: KeeperClient;
  readonly open: OpenVolume;
  readonly settings: AttachmentOptions;
  /** Whether the driver is shutting down. */
  readonly isStopped: () => boolean;
}

/**
 * Adopts a held device. Returns undefined if the driver ends first; the keeper then holds the
 * device for the next driver.
 */
export async function adopt(held: Held, parts: AdoptionParts): Promise<Served | Lost | undefined> {
  const { keeper, settings } = parts;
  const { name, path, isIdle = false } = held;
  let fuse: number | undefined;
  let known = held;
  let reason = held.failure ?? "the volume no longer exists";
  try {
    fuse = takeDescriptor(held.pid, held.fd);
    const device = held.failure === undefined ? await reopen(held, parts) : undefined;
    if (parts.isStopped()) {
      await device?.close();
      return undefined;
    }
    if (device !== undefined) {
      known = { ...held, pid: process.pid, fd: fuse, isIdle: false, ...numberOf(device) };
      // If the keeper is being replaced, the new keeper gets the descriptor later.
      await keeper.hold(known).catch(() => undefined);
      const attachment = await Attachment.adopt(device, { fuse, path, name, isIdle }, settings);
      if (attachment !== undefined) {
        settings.log.info("took over", { path });
        return { kind: "served", held: known, device, attachment };
      }
      reason = "the block device did not survive the restart of the driver";
    }
  } catch (cause: unknown) {
    reason = `the restarted driver cannot resume the volume: ${errorMessage(cause)}`;
  }
  settings.log.error("cannot take over", { path, reason });
  // Closing the last descriptor ends the FUSE file system.
  if (fuse !== undefined) closeSync(fuse);
  try {
    await keeper.drop(name);
    // This must follow the drop: while the keeper holds the connection, detaching would wait for an
    // answer.
    await detachLoop(path, name);
  } catch (cause: unknown) {
    settings.log.warn("cannot free the block device", { path, error: errorMessage(cause) });
  }
  return { kind: "lost", held: known, reason };
}

/** The number of the device's attachment, as the keeper stores it. */
export function numberOf({ attachmentNumber }: VolumeDevice): Pick<Held, "attachmentNumber"> {
  return attachmentNumber === undefined ? {} : { attachmentNumber };
}

async function reopen(held: Held, parts: AdoptionParts): Promise<VolumeDevice | undefined> {
  const { volumeId, context, attachmentNumber: number, dataKey } = held;
  while (!parts.isStopped()) {
    try {
      const attach = number === undefined ? {} : { number };
      return await parts.open(volumeId, context, { kind: "resume", ...attach }, { dataKey });
    } catch (cause: unknown) {
      const code = cause instanceof RawstorError ? cause.code : undefined;
      if (code === "RAWSTOR_FENCED" || code === "RAWSTOR_IN_DOUBT") throw cause;
      parts.settings.log.warn("cannot open yet", { error: errorMessage(cause) });
      await delay(RETRY_MS);
    }
  }
  return undefined;
}
