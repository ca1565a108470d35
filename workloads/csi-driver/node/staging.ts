// Stages and unstages a volume: its attachment to this node, its block device, and the one mount
// from which the pods get theirs (docs/design/volumes.md).
import { errorMessage } from "#api/base/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import type { Attachment } from "../device/attachment.ts";
import { notFound, notNow, unavailable, type Usage } from "../refusals.ts";
import type { Served } from "./adoption.ts";
import { otherMounts } from "./mount-table.ts";
import { mountVolume, unmountVolume } from "./mount-volume.ts";
import type { VolumeContext } from "./source-ports.ts";
import type { NodeVolumes } from "./volumes.ts";
import { isAnswering, writeBack } from "./write-back.ts";

const ADVICE =
  "This pod starts once that node has unmounted it. " +
  "Give a Deployment `strategy: Recreate`: its rolling update waits for its own old pod";

const KEY_ADVICE =
  "The PersistentVolume must name it as nodeStageSecretRef. If it does, delete the claim's pods " +
  "on this node, so that the kubelet stages the volume again";

/** A request to stage a volume at a path. */
export interface Staging {
  readonly volumeId: string;
  readonly context: VolumeContext;
  readonly path: string;
  readonly usage: Usage;
  /** The node-stage Secret, or the node-publish Secret when NodePublish stages again. */
  readonly secret?: Readonly<Record<string, string>>;
}

/**
 * Stages a volume and returns its working block device. A failed device is replaced; pods that
 * still use it keep getting errors. Throws FAILED_PRECONDITION while another node has the volume.
 */
export async function stage(volumes: NodeVolumes, staging: Staging): Promise<Attachment> {
  try {
    return await stageWorking(volumes, staging);
  } finally {
    volumes.touch(staging.volumeId);
  }
}

async function stageWorking(volumes: NodeVolumes, staging: Staging): Promise<Attachment> {
  const { volumeId, path, usage } = staging;
  const known = await volumes.find(volumeId);
  const health = await volumes.health(volumeId);
  const working = known?.kind === "served" && health?.kind !== "failed" ? known : undefined;
  if (known !== undefined && health?.kind === "failed") {
    if (!(await volumes.announceFailure(known, health.reason))) throw unreported(volumeId);
    await remove(volumes, volumeId, path, health.reason);
  }
  const { attachment } = working ?? (await attach(volumes, staging, known?.held.dataKey));
  if (usage.kind === "block") return attachment;
  try {
    await mountVolume(attachment, path, usage);
  } catch (cause: unknown) {
    // The kubelet does not unstage after a refusal, even if an earlier call made the device.
    const isUnused = working === undefined || (await otherMounts(attachment.path, [])).length === 0;
    const [dead] = await volumes.deadMounts(volumeId);
    if (isUnused) await remove(volumes, volumeId, path, dead?.reason);
    throw cause;
  }
  return attachment;
}

/**
 * Writes back, unmounts and detaches. While the copies do not answer it throws UNAVAILABLE and
 * changes nothing, so the cached data is written when they return. If the mount has failed or the
 * write-back fails, that is reported, the volume is unstaged, and the error is thrown afterwards.
 */
export async function unstage(volumes: NodeVolumes, volumeId: string, path: string): Promise<void> {
  const known = await volumes.find(volumeId);
  if (known === undefined) {
    await remove(volumes, volumeId, path);
    return;
  }
  const health = await volumes.health(volumeId);
  let failure = health?.kind === "failed" ? health.reason : undefined;
  if (known.kind === "served") failure ??= await writeBackAndUnmount(volumes, known, path);
  if (failure === undefined) return;
  if (!(await volumes.announceFailure(known, failure))) throw unreported(volumeId);
  await remove(volumes, volumeId, path);
  throw new Error(`${volumeId} is unstaged, but cached writes may be lost: ${failure}`);
}

/** Detaches the volume, or returns why its data could not be written. */
async function writeBackAndUnmount(
  volumes: NodeVolumes,
  served: Served,
  path: string,
): Promise<string | undefined> {
  const { volumeId } = served.held;
  if (!(await isAnswering(served, volumes.patienceMs))) {
    const now = await volumes.health(volumeId);
    const why = now?.kind === "waiting" ? now.reason : "its copies do not answer";
    throw unavailable(`${volumeId} stays mounted until its data can be written: ${why}`);
  }
  let failure: string | undefined;
  const fail = (cause: unknown): never => {
    failure = `the write-back failed: ${errorMessage(cause)}`;
    throw cause;
  };
  try {
    await writeBack(served).catch(fail);
    await volumes.detach(volumeId, async (attachment) => {
      await unmountVolume(attachment, path);
      await served.device.flush().catch(fail);
    });
  } catch (cause: unknown) {
    if (failure === undefined) throw cause;
  }
  return failure;
}

function unreported(volumeId: string): Error {
  return unavailable(`the mount of ${volumeId} has failed, and stays until mds has recorded that`);
}

/** `dataKey` is that of a failed mount, because NodePublish does not get the node-stage Secret. */
async function attach(
  volumes: NodeVolumes,
  { volumeId, context, path, secret }: Staging,
  dataKey: string | undefined,
): Promise<Served> {
  try {
    const served = await volumes.attach(volumeId, context, path, { secret, dataKey });
    if (served === undefined) {
      const advice = "check volumeAttributes.volumeId of its PersistentVolume";
      throw notFound(`there is no volume ${volumeId}: ${advice}`);
    }
    return served;
  } catch (cause: unknown) {
    if (cause instanceof RawstorError && cause.code === "RAWSTOR_KEY") {
      const hasSecret = Object.keys(secret ?? {}).length > 0;
      throw notNow(hasSecret ? cause.message : `${cause.message}. ${KEY_ADVICE}`);
    }
    const isElsewhere = cause instanceof RawstorError && cause.code === "RAWSTOR_BUSY";
    throw isElsewhere ? notNow(`${cause.message}. ${ADVICE}`) : cause;
  }
}

/**
 * Removes a mount that has nothing to write back, even if it is busy. `failure` has the same
 * meaning as for `detach`.
 */
function remove(
  volumes: NodeVolumes,
  volumeId: string,
  path: string,
  failure?: string,
): Promise<void> {
  return volumes.detach(
    volumeId,
    (attachment) => unmountVolume(attachment, path, { detach: true }),
    failure,
  );
}
