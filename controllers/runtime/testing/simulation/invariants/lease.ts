import type { Lease } from "kubernetes-types/coordination/v1.js";

import { KINDS } from "../../../kinds/builtin.ts";
import { isOwnWrite } from "../process.ts";
import type { Invariant } from "../types.ts";
import { SIM_LEASE, type SimWorld } from "../world.ts";

/**
 * Only the holder of the Lease writes, and only within the renew deadline, so a process that was
 * frozen, cut off or replaced sends no more writes. Two processes never lead at once.
 */
export const leaseHolderWrites: Invariant<SimWorld> = {
  name: "lease",
  source: "no write after lease loss, lease holder unique",
  begin(world, violated) {
    world.witnesses.push((process, request) => {
      // A restored Lease may name a former leader, which the current leader cannot detect from its
      // clock.
      if (!isOwnWrite(request) || world.isJustRestored) return;
      const stored = world.server.storage.get(KINDS.Lease, SIM_LEASE);
      const spec = stored?.object["spec"] as Lease["spec"];
      const what = `${process.identity} sent ${request.method} ${request.path}`;
      if (spec?.holderIdentity !== process.identity) {
        const holder = spec?.holderIdentity ?? "";
        violated(`${what} while ${holder === "" ? "nobody" : holder} held the lease`);
        return;
      }
      // The renewal is written by the process's own clock.
      const agoMs = process.nowMs() - Date.parse(spec.renewTime ?? "");
      if (agoMs > world.renewDeadlineMs) violated(`${what} ${agoMs} ms after its last renewal`);
      const leading = world.alive.filter((one) => one.manager?.isLeading === true);
      if (leading.length > 1) {
        violated(`${leading.map(({ identity }) => identity).join(" and ")} lead at once`);
      }
    });
    return undefined;
  },
};
