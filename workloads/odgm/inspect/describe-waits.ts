// Describes the open waits of a call, with a link to each of its children.
import { create } from "@bufbuild/protobuf";

import type { StoredCallChild, StoredCallWait } from "#api/gen/oaas-calls_pb.ts";
import { StoredCallChildSchema, StoredCallWaitSchema } from "#api/gen/oaas-calls_pb.ts";
import { classPrincipal } from "#api/workload/oaas/access/principal.ts";
import { openWaitsOf, startMarkOf } from "#api/workload/oaas/calls/marks.ts";
import { parseReference } from "#api/workload/oaas/classes/object-ids.ts";
import { packageOf } from "#workloads/core/grid/call-metadata/index.ts";
import { findStep } from "#workloads/core/grid/invocations/index.ts";
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";
import { scopedKey } from "#workloads/platform/hash/index.ts";

import { linkOf, type Listed } from "../invoke/call-ids.ts";
import type { KeptStep } from "./describe-steps.ts";

/** The class of the call that waits. */
interface Parent {
  readonly namespace: string;
  readonly cls: string;
}

/** The one wait that a listing shows. */
export function waitOf(reader: RecordReader, found: Listed): StoredCallWait | undefined {
  if (found.kind !== "pending" && found.kind !== "letter") return undefined;
  const { wait } = found.kind === "letter" ? found.dead.call : found.call;
  if (wait === undefined) return undefined;
  const { kind, name } = wait;
  // The call has the time of its next wake-up, which can be for another wait or for a child.
  const markName = startMarkOf(name);
  const mark =
    found.kind === "letter"
      ? found.dead.steps.find((step) => step.name === markName)
      : findStep(reader, found.id, markName);
  const { sinceMs, untilMs } = (mark && openWaitsOf([mark])[0]) ?? wait;
  const times = { sinceMs: BigInt(sinceMs), untilMs: BigInt(kind === "call" ? 0 : untilMs) };
  return create(StoredCallWaitSchema, { kind, name, ...times });
}

/** The waits that these records leave open, the oldest first. */
export function waitsOf(kept: readonly KeptStep[], parent: Parent): StoredCallWait[] {
  const steps = kept.flatMap(({ name, result }) => (result ? [{ name, result }] : []));
  return openWaitsOf(steps)
    .toSorted((a, b) => a.sinceMs - b.sinceMs || a.name.localeCompare(b.name))
    .map(({ kind, name, sinceMs, untilMs, child }) => {
      const times = { sinceMs: BigInt(sinceMs), untilMs: BigInt(untilMs) };
      const linked = child && childOf(child.target, child.key, parent);
      return create(StoredCallWaitSchema, { kind, name, ...times, child: linked });
    });
}

function childOf(target: string, key: string, parent: Parent): StoredCallChild | undefined {
  const ref = parseReference(target);
  if (ref === undefined) return undefined;
  // This member does not know whether another package has rules, so the link has both keys.
  const caller = { callerId: classPrincipal(parent.namespace, parent.cls).id };
  const keys = packageOf(ref.cls) === packageOf(parent.cls) ? [key] : [scopedKey(caller, key), key];
  const link = linkOf(ref.partition, keys);
  return create(StoredCallChildSchema, { clsId: ref.cls, objectId: ref.id, link });
}
