// Compares a later stripe with stripe 0, which holds the volume's attachment: what mds must change
// after a revocation or a detach, and whether a revoked node is fenced.
import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import type { RevokeStripe } from "./stripe-attachment.ts";
import { attachmentOf } from "./volume-attachment.ts";

/** A change that brings a later stripe in line with stripe 0. */
export type StripeChange = RevokeStripe | { readonly kind: "close"; readonly holder: string };

/**
 * The next change that a later stripe needs: the revocation of stripe 0, or the end of a lease that
 * a detached node has left behind and that would prevent repairs.
 * Either map may come from a cache.
 */
export function stripeChangeOf(
  first: RawstorMapSpec,
  later: RawstorMapSpec,
): StripeChange | undefined {
  const { revocation } = first;
  const { lease, attachment } = later;
  if (later.epoch === 0) return undefined;
  if (revocation !== undefined && revocation.number > (later.revocation?.number ?? 0)) {
    return { kind: "revoke-stripe", node: revocation.node, number: revocation.number };
  }
  if (lease === undefined || lease.background === true) return undefined;
  // A map of stripe 0 that is older than the attachment cannot tell whether that has ended.
  const hasEnded =
    first.epoch >= (attachment?.number ?? 0) && attachmentOf(first)?.node !== lease.node;
  return hasEnded ? { kind: "close", holder: lease.holder } : undefined;
}

/** Whether the targets of a later stripe refuse the node that stripe 0 has revoked. */
export function isStripeFenced(first: RawstorMapSpec, later: RawstorMapSpec | undefined): boolean {
  if (first.revocation === undefined) return true;
  return later?.revocation?.fenced === true && later.revocation.number >= first.revocation.number;
}
