// The attachment of a volume: which node may use it. It outlives the lease, so that a restart of
// the node's driver does not free the volume, and ends only by a detach or a revocation
// (docs/design/volumes.md). `changeMap` of volume-map.ts applies these changes.
import type { MapAttachment, RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import type { AttachmentId, AttachRefusal, AttachRequest } from "./attach-request.ts";
import { isImmutable } from "./immutable-volume.ts";
import type { RevokeStripe } from "./stripe-attachment.ts";
import { refuseStripeClient, revokeStripe, withStripeClient } from "./stripe-attachment.ts";
import { isLaterStripe } from "./volume-stripes.ts";

export type { AttachmentId, AttachRefusal, AttachRequest };

/** Longest text of a failure that a map stores. */
export const FAILURE_LENGTH_MAX = 1024;

/** The changes that the driver of the attached node makes. */
export type NodeChange =
  /** The node has stopped using the volume. Ends its lease too. */
  | ({ readonly kind: "detach" } & AttachmentId)
  /** A mount on the node has failed; with an empty message, no failed mount is left. */
  | ({ readonly kind: "fail"; readonly message: string } & AttachmentId);

/**
 * The changes of an attachment. Each is ignored if the attachment or revocation it names is gone.
 */
export type AttachmentChange =
  | NodeChange
  | RevokeStripe
  /** The operator takes the volume from its node, which raises the epoch and ends the lease. */
  | ({ readonly kind: "revoke" } & AttachmentId)
  /** mds records that every current copy has the epoch of the revocation, or a newer one. */
  | { readonly kind: "fenced"; readonly epoch: number };

/**
 * The node that uses the volume. The lease of a client that does not attach, such as an older
 * driver, counts as an attachment whose number is the lease's epoch. Of a striped volume, only
 * stripe 0 has one, and an immutable volume has none.
 */
export function attachmentOf(spec: RawstorMapSpec): MapAttachment | undefined {
  const { attachment, lease } = spec;
  if (isLaterStripe(spec)) return undefined;
  if (isImmutable(spec)) return undefined;
  if (lease === undefined || lease.background === true) return attachment;
  // An older mds grants leases without regard to the attachment, whose node is then fenced off.
  return attachment?.node === lease.node ? attachment : { node: lease.node, number: lease.epoch };
}

/** Why this client may not use the volume; undefined if it may. */
export function refuseClient(
  spec: RawstorMapSpec,
  client: { readonly holder: string; readonly node: string; readonly attach?: AttachRequest },
): AttachRefusal | undefined {
  if (isLaterStripe(spec)) return refuseStripeClient(spec, client);
  const { holder, node, attach } = client;
  if (attach?.kind === "follow") return { reason: "Attached", message: "it is no later stripe" };
  const { revocation } = spec;
  const present = attachmentOf(spec);
  const revoked = { reason: "Fenced", message: `the volume was taken from node ${node}` } as const;
  if (revocation?.holder === holder) return revoked;
  if (attach?.kind === "resume") {
    if (present !== undefined && present.node !== node) {
      return { reason: "Fenced", message: `node ${present.node} has taken the volume` };
    }
    const isOver =
      attach.number === undefined
        ? revocation?.node === node
        : spec.attachment?.node !== node || spec.attachment.number !== attach.number;
    return isOver ? revoked : undefined;
  }
  // The export's client may be waiting to reconnect while the export's pod is replaced.
  const isMount = attach?.kind === "new" && attach.pod === undefined;
  if (isMount && present === undefined && spec.export !== undefined) {
    return { reason: "Attached", message: "the volume is exported over NBD: remove spec.export" };
  }
  // Among clients that do not attach, the last one to open the volume has it.
  if (present === undefined || (attach === undefined && present !== spec.attachment)) {
    return undefined;
  }
  if (present.node === node && present.pod === attach?.pod) return undefined;
  const by = present.pod === undefined ? "" : ` by pod ${present.pod}`;
  return { reason: "Attached", message: `the volume is in use on node ${present.node}${by}` };
}

/** The map once a client that {@link refuseClient} admits has opened it at `spec.epoch`. */
export function withClient(
  spec: RawstorMapSpec,
  node: string,
  attach: AttachRequest | undefined,
): RawstorMapSpec {
  if (isLaterStripe(spec)) return withStripeClient(spec, node, attach);
  const { attachment, revocation, ...rest } = spec;
  const isBack = revocation?.node === node;
  const base = revocation === undefined || isBack ? rest : { ...rest, revocation };
  if (attach?.kind !== "new" && attachment?.node === node) return { ...base, attachment };
  if (attach === undefined) return base;
  const pod = attach.kind === "new" && attach.pod !== undefined ? { pod: attach.pod } : {};
  return { ...base, attachment: { node, ...pod, number: spec.epoch } };
}

/** Applies `change` to the map; undefined if the map stays unchanged. */
export function changeAttachment(
  spec: RawstorMapSpec,
  change: AttachmentChange,
): RawstorMapSpec | undefined {
  if (change.kind === "revoke-stripe") return revokeStripe(spec, change);
  if (change.kind === "fenced") {
    const { revocation } = spec;
    if (revocation?.epoch !== change.epoch || revocation.fenced === true) return undefined;
    return { ...spec, revocation: { ...revocation, fenced: true } };
  }
  const present = attachmentOf(spec);
  if (present?.node !== change.node || present.number !== change.number) return undefined;
  const { attachment: _, lease, ...free } = spec;
  switch (change.kind) {
    case "detach":
      return lease?.background === true ? { ...free, lease } : free;
    case "fail": {
      const failure = change.message.slice(0, FAILURE_LENGTH_MAX);
      const { failure: before = "", ...working } = present;
      if (before === failure) return undefined;
      return { ...spec, attachment: failure === "" ? working : { ...working, failure } };
    }
    case "revoke": {
      const { node, pod, number } = present;
      const epoch = spec.epoch + 1;
      const revocation = {
        node,
        ...(pod === undefined ? {} : { pod }),
        number,
        ...(lease === undefined || lease.background === true ? {} : { holder: lease.holder }),
        epoch,
      };
      return { ...free, epoch, revocation };
    }
  }
}
