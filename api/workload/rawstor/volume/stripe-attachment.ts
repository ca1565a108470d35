// How the attachment of stripe 0 governs the later stripes of a volume.
//
// Stripe 0 decides which node has the volume. Its attachment number rises with every attachment, so
// it serves as a fencing token: a later stripe stores the highest number that has opened it and the
// highest that was revoked, and refuses anything older. A later stripe is never detached.
import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import type { AttachmentId, AttachRefusal, AttachRequest } from "./attach-request.ts";

/** A change by mds that applies a revocation of stripe 0 to a later stripe. */
export type RevokeStripe = { readonly kind: "revoke-stripe" } & AttachmentId;

/** Why this client may not use a later stripe; undefined if it may. */
export function refuseStripeClient(
  { attachment, revocation, stripe }: RawstorMapSpec,
  { node, attach }: { readonly node: string; readonly attach?: AttachRequest },
): AttachRefusal | undefined {
  if (attach === undefined || attach.kind === "new" || attach.number === undefined) {
    const message = `it is stripe ${String(stripe?.index)}: open volume ${stripe?.volumeId ?? ""}`;
    return { reason: "Attached", message };
  }
  const isSame = attachment?.node === node && attachment.number === attach.number;
  const isNewer = attach.kind === "follow" && attach.number > (attachment?.number ?? 0);
  if ((isSame || isNewer) && attach.number > (revocation?.number ?? 0)) return undefined;
  return { reason: "Fenced", message: `the volume was taken from node ${node}` };
}

/**
 * Returns the map of a later stripe after a client that {@link refuseStripeClient} admits has
 * opened it.
 */
export function withStripeClient(
  spec: RawstorMapSpec,
  node: string,
  attach: AttachRequest | undefined,
): RawstorMapSpec {
  if (attach?.kind !== "follow") return spec;
  return { ...spec, attachment: { node, number: attach.number } };
}

/**
 * A later stripe after a revocation; undefined if it has that one or a newer one already. The
 * revocation is recorded even if the node never opened this stripe, because its request may still
 * arrive. A successor that has the stripe keeps it, and its epoch fences the revoked node.
 */
export function revokeStripe(
  spec: RawstorMapSpec,
  { node, number }: RevokeStripe,
): RawstorMapSpec | undefined {
  if ((spec.revocation?.number ?? 0) >= number) return undefined;
  const { attachment, lease: _, ...free } = spec;
  if (attachment !== undefined && attachment.number > number) {
    return { ...spec, revocation: { node, number, epoch: spec.epoch } };
  }
  const epoch = spec.epoch + 1;
  return { ...free, epoch, revocation: { node, number, epoch } };
}
