// How clients name and request an attachment, of a whole volume or of a stripe.
import type { MapAttachment } from "../../../rawstor/v1alpha1/index.ts";

/** Names one attachment, so that a late change cannot affect its successor. */
export type AttachmentId = Pick<MapAttachment, "node" | "number">;

/** How a client that opens a volume attaches it. */
export type AttachRequest =
  /** Begins an attachment. It replaces an earlier one of the same node and pod. */
  | { readonly kind: "new"; readonly pod?: string }
  /** Continues an attachment. No `number`: it began under a release without attachments. */
  | { readonly kind: "resume"; readonly number?: number }
  /** Opens a later stripe under the attachment of stripe 0 that has this number. */
  | { readonly kind: "follow"; readonly number: number };

/** Why a client may not open a volume. */
export interface AttachRefusal {
  readonly reason: "Attached" | "Fenced";
  readonly message: string;
}
