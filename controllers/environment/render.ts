import { parseHostPort } from "#api/workload/host-port.ts";
import { invalid, type Problem } from "#controllers/objects/index.ts";

import type { ObservedEnvironment } from "./plan.ts";

/**
 * An Environment has no children. It is refused if its peerAddress is invalid, or conflicts with
 * that of an older Environment of the same cluster.
 */
export function render({
  environment,
  rival,
}: ObservedEnvironment): readonly [] | { readonly refused: Problem } {
  const { peerAddress } = environment.spec;
  if (peerAddress !== undefined && parseHostPort(peerAddress) === undefined) {
    return { refused: invalid("spec.peerAddress", "the port must be at most 65535") };
  }
  if (rival === undefined) return [];
  const other = `Environment ${rival.metadata.name ?? ""} names ${rival.spec.peerAddress ?? ""}`;
  const message = `${other}, and a cluster has one relay; use the same address`;
  return { refused: invalid("spec.peerAddress", message) };
}
