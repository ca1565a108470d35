// Takes the lease of a volume at mds, and with it the attachment if the client asks for one.
import type { MapRefusal } from "#api/workload/volume-map.ts";

import type { RawstorErrorCode } from "../errors.ts";
import { RawstorError } from "../errors.ts";
import type { MembershipOptions } from "./membership.ts";
import type { ChangeAnswer, VolumeView } from "./ports.ts";
import { pause } from "./ports.ts";

const RETRY_MS = 500;
/** Refusals that waiting does not end. */
const FINAL: Partial<Record<MapRefusal | "Missing", RawstorErrorCode>> = {
  Missing: "RAWSTOR_NOT_FOUND",
  InUse: "RAWSTOR_BUSY",
  Attached: "RAWSTOR_BUSY",
  Fenced: "RAWSTOR_FENCED",
};

/** The map with this client's lease. Tries until `deadlineAtMs`, then throws the last cause. */
export async function takeLease(
  options: MembershipOptions,
  deadlineAtMs: number,
): Promise<VolumeView> {
  const { isBackground, time } = options;
  for (;;) {
    let why = "the map service does not answer";
    try {
      const answer = await ask(options);
      if (answer.kind === "ok") return answer.view;
      // A repair yields to the client that was faster.
      const code =
        isBackground && answer.reason === "Stale" ? "RAWSTOR_BUSY" : FINAL[answer.reason];
      if (code !== undefined) throw new RawstorError(code, answer.message);
      why = answer.message;
    } catch (cause: unknown) {
      if (cause instanceof RawstorError || time.nowMs() >= deadlineAtMs) throw cause;
    }
    if (time.nowMs() >= deadlineAtMs) throw new RawstorError("RAWSTOR_UNREACHABLE", why);
    await pause(time, RETRY_MS);
  }
}

/** The request names the epoch that it saw, so that it does nothing if it arrives late. */
async function ask(options: MembershipOptions): Promise<ChangeAnswer> {
  const { maps, holder, node, isBackground, attach } = options;
  const { lease, epoch = 0 } = (await maps.get())?.spec ?? {};
  // An older mds knows no attachments and would hand over the lease.
  if (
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
    seenEpoch: Math.max(1, epoch),
  } as const;
  return await maps.change(attach === undefined ? change : { ...change, attach });
}
