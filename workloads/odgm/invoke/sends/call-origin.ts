// Reads and builds the headers of api/workload/oaas/calls/owners.ts.
import { hash } from "node:crypto";

import { RETRIED_BY_HEADER } from "#api/workload/oaas/calls/durable.ts";
import type { CallOwner, Delivery } from "#api/workload/oaas/calls/owners.ts";
import {
  ORIGIN_HEADER,
  OWNER_HEADER,
  parseDelivery,
  parseOwner,
  renderOwner,
} from "#api/workload/oaas/calls/owners.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";

import type { DataCall } from "../../base/call.ts";

/** Response header of a durable target that has stored an ordered send, which must be repeated. */
export const UNFINISHED_HEADER = "x-oprc-unfinished";

/** The data that the queue passes to the attempt of a send or an alarm. */
export interface Sending {
  readonly delivery: Delivery;
  /** The value of the owner header. */
  readonly owner: string;
  /** The number of earlier attempts. */
  readonly attempts: number;
  /** Reports that a durable target has stored the call. False if there is no room to await it. */
  readonly mayAwait: () => boolean;
}

/** Where an owner is stored. */
interface OwnerPlace {
  readonly collection: { readonly name: string };
  readonly shard: { readonly partition: number };
  readonly object: string | undefined;
  readonly id: string;
}

/** The owner to store with a call; undefined if it has none, or a malformed one. */
export function ownerOf(headers: DataCall["headers"]): string | undefined {
  const text = headers[OWNER_HEADER];
  return parseOwner(text) === undefined ? undefined : text;
}

/** The origin to store with a call. Only the result of a `client` call has a reader. */
export function originOf(headers: DataCall["headers"]): "client" | "send" | "alarm" | "event" {
  const delivery = parseDelivery(headers[ORIGIN_HEADER]);
  if (delivery === "step") return "client";
  if (delivery === "ordered" || delivery === "queued") return "send";
  if (delivery !== undefined) return delivery;
  const isOlderSend = headers[RETRIED_BY_HEADER] === "send" && !(OWNER_HEADER in headers);
  return isOlderSend ? "send" : "client";
}

/**
 * Whether the call is certainly a send that its sender has stored. Older releases mark a send and
 * its nested calls alike.
 */
export function isSend(headers: DataCall["headers"]): boolean {
  return headers[ORIGIN_HEADER] === "send" || headers[ORIGIN_HEADER] === "ordered";
}

/** The owner of the calls that a durable call makes. */
export function durableOwner(at: OwnerPlace, acceptedAtMs: number, namespace = ""): string {
  return render(at, { kind: "durable", namespace, stamp: String(acceptedAtMs) });
}

/** The owner of the calls that a send, an alarm or a queued call makes. */
export function sendOwner(at: OwnerPlace, send: Invocation, namespace = ""): string {
  return render(at, { kind: "send", namespace, stamp: stampOf(send) });
}

/**
 * The owner of the calls that an ordinary function makes. They can outlast a durable call further
 * up the chain, so they are owned like the calls of a send: the owner keeps their receipts, and
 * they are not refused when it ends.
 */
export function inheritedOwner(headers: DataCall["headers"]): string | undefined {
  const owner = parseOwner(headers[OWNER_HEADER]);
  return owner && renderOwner({ ...owner, kind: "send" });
}

/** The {@link CallOwner.stamp} of a pending call, or of the call in a dead letter. */
export function stampOf({ durable, work }: Invocation): string {
  if (durable !== undefined) return String(durable.acceptedAtMs);
  return hash("sha256", work?.request ?? "").slice(0, 16);
}

function render(
  { collection, shard, object = "", id }: OwnerPlace,
  owner: Pick<CallOwner, "kind" | "namespace" | "stamp">,
): string {
  return renderOwner({ ...owner, cls: collection.name, partition: shard.partition, object, id });
}
