// Stages and unstages a volume: its attachment to this node, its block device, and the one mount
// from which the pods get theirs (docs/design/handover.md).
import { errorMessage } from "#api/base/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import type { Attachment } from "../device/attachment.ts";
import type { Usage } from "../refusals.ts";
import { notFound, notNow, unavailable } from "../refusals.ts";
import type { Served } from "./adoption.ts";
import { otherMounts } from "./mount-table.ts";
import { mountVolume, unmountVolume } from "./mount-volume.ts";
import type { VolumeContext } from "./source-ports.ts";
import type { NodeVolumes } from "./volumes.ts";
import { isAnswering, writeBack } from "./write-back.ts";

const ADVICE =
  "This pod starts once that node has unmounted it. " +
  "Give a Deployment `strategy: Recreate`: its rolling update waits for its own old pod";

/** What to stage, and where. */
export interface Staging {
  readonly volumeId: string;
  readonly context: VolumeContext;
  readonly path: string;
  readonly usage: Usage;
}

/**
 * The block device of a volume that is staged and works. A failed one is replaced; pods that have
 * it keep their errors. Throws FAILED_PRECONDITION while another node has the volume.
 */
export async function stage(volumes: NodeVolumes, staging: Staging): Promise<Attachment> {
  const { volumeId, path, usage } = staging;
  const known = await volumes.find(volumeId);
  const isFailed = (await volumes.health(volumeId))?.kind === "failed";
  const working = known?.kind === "served" && !isFailed ? known : undefined;
  if (isFailed) await remove(volumes, volumeId, path);
  const { attachment } = working ?? (await attach(volumes, staging));
  if (usage.kind === "block") return attachment;
  try {
    await mountVolume(attachment, path, usage);
  } catch (cause: unknown) {
    // The kubelet does not unstage after a refusal, even if an earlier call made the device.
    const isUnused = working === undefined || (await otherMounts(attachment.path, [])).length === 0;
    if (isUnused) await remove(volumes, volumeId, path);
    throw cause;
  }
  return attachment;
}

/**
 * Writes back, unmounts and detaches. While the copies do not answer it throws UNAVAILABLE and
 * changes nothing, so the cached data is written when they return. If the write-back fails, the
 * volume is unstaged all the same, and the error is thrown afterwards.
 */
export async function unstage(volumes: NodeVolumes, volumeId: string, path: string): Promise<void> {
  const known = await volumes.find(volumeId);
  const health = await volumes.health(volumeId);
  if (known?.kind !== "served" || health?.kind === "failed") {
    await remove(volumes, volumeId, path);
    return;
  }
  if (!(await isAnswering(known, volumes.patienceMs))) {
    const now = await volumes.health(volumeId);
    const why = now?.kind === "waiting" ? now.reason : "its copies do not answer";
    throw unavailable(`${volumeId} stays mounted until its data can be written: ${why}`);
  }
  const errors: unknown[] = [];
  await writeBack(known).catch((cause: unknown) => errors.push(cause));
  await volumes.detach(volumeId, async (attachment) => {
    await unmountVolume(attachment, path);
    await known.device.flush().catch((cause: unknown) => errors.push(cause));
  });
  if (errors.length === 0) return;
  const message = `${volumeId} is unstaged, but cached writes may be lost`;
  throw new Error(`${message}: ${errorMessage(errors[0])}`, { cause: errors[0] });
}

async function attach(volumes: NodeVolumes, { volumeId, context }: Staging): Promise<Served> {
  try {
    const served = await volumes.attach(volumeId, context);
    if (served === undefined) throw notFound(`there is no volume ${volumeId}`);
    return served;
  } catch (cause: unknown) {
    const isElsewhere = cause instanceof RawstorError && cause.code === "RAWSTOR_BUSY";
    throw isElsewhere ? notNow(`${cause.message}. ${ADVICE}`) : cause;
  }
}

/** Ends a mount that has nothing to write back, also if it is busy. */
function remove(volumes: NodeVolumes, volumeId: string, path: string): Promise<void> {
  return volumes.detach(volumeId, (attachment) =>
    unmountVolume(attachment, path, { detach: true }),
  );
}
