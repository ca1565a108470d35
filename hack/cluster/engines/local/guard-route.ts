// Keeps packets for a cluster's addresses on this machine. While the bridge is absent they would
// follow the default route, so each slot's /16 gets an `unreachable` route that stays after `down`.
// The cluster's own routes are more specific and win over it.
import { errorMessage } from "#api/base/index.ts";
import { check } from "../../run.ts";
import type { LocalContext } from "./context.ts";
import { cidrsOverlap, SLOT_COUNT, slotNetwork } from "./layout.ts";

/** Identifies our routes, and lets a user's route to the same /16 win. */
const METRIC = "2147483647";
/** A route with a shorter prefix counts as a default route, such as the 0.0.0.0/1 of a VPN. */
const NETWORK_BITS_MIN = 8;

/**
 * Adds the guard route of `slot`. A guard would hide part of a wider network of the host, such as a
 * VPN's 10.0.0.0/8, so guards inside such a network are removed and not added. Never throws: a
 * cluster works without its guard, and a failure is printed as a warning.
 */
export async function guardSlot(
  { runner, say }: Pick<LocalContext, "runner" | "say">,
  slot: number,
): Promise<void> {
  try {
    const { stdout } = await check(runner, ["ip", "-4", "route", "show", "table", "all"]);
    const routes = stdout.split("\n");
    const wider = routes.map((route) => route.split(" ")[0] ?? "").filter(isWiderNetwork);
    for (let each = 0; each < SLOT_COUNT; each += 1) {
      const cidr = `${slotNetwork(each)}.0.0/16`;
      const guard = ["unreachable", cidr, "metric", METRIC];
      const exists = routes.some(
        (route) => route.startsWith(`unreachable ${cidr} `) && route.includes(`metric ${METRIC}`),
      );
      const isInsideWider = wider.some((network) => cidrsOverlap(network, cidr));
      if (isInsideWider && exists) await check(runner, ["ip", "route", "del", ...guard]);
      if (!isInsideWider && !exists && each === slot) {
        await check(runner, ["ip", "route", "replace", ...guard]);
      }
    }
  } catch (cause) {
    const risk = `packets for ${slotNetwork(slot)}.0.0/16 may leave this machine`;
    say(`warning: ${risk} while the cluster is down: ${errorMessage(cause)}`);
  }
}

function isWiderNetwork(destination: string): boolean {
  const bits = Number(/^[\d.]+\/(\d+)$/.exec(destination)?.[1]);
  return bits >= NETWORK_BITS_MIN && bits < 16;
}
