// Acquires a volume's lease from mds, which makes this client the only writer and starts a new
// epoch. If the client asks for it, the same request attaches the volume to the client's node.
import { VOLUME_FEATURES } from "#api/workload/rawstor/volume/volume-features.ts";
import type { MapRefusal } from "#api/workload/rawstor/volume/volume-map.ts";
import { isLaterStripe } from "#api/workload/rawstor/volume/volume-stripes.ts";

import { RawstorError, type RawstorErrorCode } from "../errors.ts";
import type { MembershipOptions } from "./membership.ts";
import { pause, type ChangeAnswer, type VolumeView } from "./ports.ts";

const RETRY_MS = 500;
/** The refusals of mds that are not retried, and the error code that each one is reported as. */
const PERMANENT_REFUSALS: Partial<Record<MapRefusal | "Missing", RawstorErrorCode>> = {
  Missing: "RAWSTOR_NOT_FOUND",
  InUse: "RAWSTOR_BUSY",
  Attached: "RAWSTOR_BUSY",
  Fenced: "RAWSTOR_FENCED",
  Unsupported: "RAWSTOR_REFUSED",
};

/**
 * Acquires the lease and returns the volume map that records it. Retries temporary failures until
 * `deadlineAtMs`, then throws the last error.
 */
export async function takeLease(
  options: MembershipOptions,
  deadlineAtMs: number,
): Promise<VolumeView> {
  const { isBackground, time } = options;
  for (;;) {
    let why = "the map service does not answer";
    try {
      const answer = await requestLease(options);
      if (answer.kind === "ok") return answer.view;
      // A background repair gives up if another client changed the map first.
      const code =
        isBackground && answer.reason === "Stale"
          ? "RAWSTOR_BUSY"
          : PERMANENT_REFUSALS[answer.reason];
      if (code !== undefined) throw new RawstorError(code, answer.message);
      why = answer.message;
    } catch (cause: unknown) {
      if (cause instanceof RawstorError || time.nowMs() >= deadlineAtMs) throw cause;
    }
    if (time.nowMs() >= deadlineAtMs) throw new RawstorError("RAWSTOR_UNREACHABLE", why);
    await pause(time, RETRY_MS);
  }
}

/**
 * Makes one attempt to acquire the lease. The request carries the epoch that was just read, so that
 * mds refuses it if it is delayed until another client has opened the volume.
 */
async function requestLease(options: MembershipOptions): Promise<ChangeAnswer> {
  const { maps, holder, node, isBackground, attach } = options;
  const spec = (await maps.get())?.spec;
  const { lease, epoch = 0 } = spec ?? {};
  if (spec !== undefined && options.checkMap !== undefined) await options.checkMap(spec);
  // Refuse a volume that another node is using. An older mds does not check attachments and would
  // hand over the lease. For a later stripe, the attachment of stripe 0 has decided already.
  if (
    !isLaterStripe(spec ?? {}) &&
    attach !== undefined &&
    lease !== undefined &&
    lease.background !== true &&
    lease.node !== node
  ) {
    const reason = attach.kind === "new" ? "Attached" : "Fenced";
    return { kind: "refused", reason, message: `the volume is in use on node ${lease.node}` };
  }
  const change = {
    kind: "open",
    holder,
    node,
    isBackground,
    features: VOLUME_FEATURES,
    seenEpoch: Math.max(1, epoch),
  } as const;
  return await maps.change(attach === undefined ? change : { ...change, attach });
}
