// The condition RelayReachable, and its effect on Ready. No controller reads either, so a failed
// probe neither stops nor moves a class.

import { conditions as types, REASONS, type ConditionDraft } from "#api/meta/index.ts";
import type { ProbeOutcome } from "#api/workload/oaas/programs/relay-probe.ts";

import type { ObservedRelay } from "../plan/site.ts";

type Verdict = Omit<ConditionDraft, "type">;

/** The most clusters that a message names. */
const NAMES_MAX = 4;
const SET_ADDRESS = "set it to the external host:port of the Service relay in that cluster";

/** Cause and fix of each failure. The first that any cluster has found is reported. */
const FAILURES: readonly (readonly [ProbeOutcome, reason: string, text: string])[] = [
  [
    "other-cluster",
    REASONS.ConfigError,
    `it leads to the relay of another cluster; ${SET_ADDRESS}`,
  ],
  [
    "proxy-protocol",
    REASONS.ConfigError,
    "the load balancer sends the PROXY protocol; turn that off",
  ],
  [
    "tls",
    REASONS.ConfigError,
    `a TLS server answers; turn off TLS termination at the load balancer, or ${SET_ADDRESS}`,
  ],
  ["not-relay", REASONS.ConfigError, `another program answers; ${SET_ADDRESS}`],
  ["unresolved", REASONS.Unreachable, `its name does not resolve; check DNS, or ${SET_ADDRESS}`],
  [
    "refused",
    REASONS.Unreachable,
    "the connection is refused; check the port, and that the relay runs (chart: relay.enabled)",
  ],
  [
    "silent",
    REASONS.Unreachable,
    "there is no answer; check that the load balancer is not internal, and that its source " +
      "ranges, firewalls and egress rules admit the connection",
  ],
  [
    "closed",
    REASONS.Unreachable,
    "the connection closes without an answer; check that the load balancer has healthy targets, " +
      "and that the relay runs the release of its operator",
  ],
  [
    "unconfigured",
    REASONS.Pending,
    "the relay has no list yet; it gets one within two minutes if its operator runs with --sites",
  ],
];

/**
 * Adds RelayReachable to an Environment's conditions. A Ready that was True becomes False if a
 * probe has failed, and for another cluster also until the first probe has ended. A missing address
 * is only mentioned, because classes that stay within one cluster need no relay.
 */
export function withRelay(
  conditions: readonly ConditionDraft[],
  relay: ObservedRelay | undefined,
  { isRemote }: { readonly isRemote: boolean },
): readonly ConditionDraft[] {
  if (relay === undefined) return conditions;
  const verdict = verdictOf(relay);
  const isUnready = verdict.status === "False" || (isRemote && relay.probes.length === 0);
  const judged = conditions.map((one): ConditionDraft => {
    if (one.type !== types.READY || one.status !== "True") return one;
    if (relay.address === "") return { ...one, message: `${one.message}; ${verdict.message}` };
    return isUnready ? { ...one, ...verdict, status: "False" } : one;
  });
  return [...judged, { type: types.RELAY_REACHABLE, ...verdict }];
}

function verdictOf({ address, probes, answersProbes }: ObservedRelay): Verdict {
  if (address === "") {
    const message = `spec.peerAddress is missing, so no class can span its cluster; ${SET_ADDRESS}`;
    return { status: "False", reason: REASONS.ConfigError, message };
  }
  const field = `spec.peerAddress ${address}`;
  if (probes.length === 0) {
    return { status: "Unknown", reason: REASONS.Pending, message: `${field} awaits a probe` };
  }
  const telling = probes.filter(({ outcome }) => answersProbes || outcome !== "closed");
  for (const [failure, reason, text] of FAILURES) {
    const failed = telling.filter(({ outcome }) => outcome === failure);
    if (failed.length === 0) continue;
    return { status: "False", reason, message: `${field} fails from ${namesOf(failed)}: ${text}` };
  }
  if (telling.length === 0) {
    const message = `${field} accepts connections, but its release may not answer probes`;
    return { status: "Unknown", reason: REASONS.NoData, message };
  }
  const message = `${field} is reached from ${namesOf(telling)}`;
  return { status: "True", reason: REASONS.Available, message };
}

function namesOf(probes: ObservedRelay["probes"]): string {
  const names = probes.slice(0, NAMES_MAX).map(({ from }) => from);
  const more = probes.length - names.length;
  return names.join(", ") + (more === 0 ? "" : ` and ${more} more`);
}
