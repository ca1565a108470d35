// Delivers the built-in sends between a workflow and its child (../durable/notices.ts).
import { parseFields, textOf } from "#api/workload/oaas/calls/json-fields.ts";
import { INTERRUPT_FUNCTION, NOTICE_FUNCTION } from "#api/workload/oaas/calls/marks.ts";
import { parseOwner } from "#api/workload/oaas/calls/owners.ts";
import { EMPTY_RESPONSE } from "#workloads/core/grid/store/index.ts";

import { refuse } from "../../base/errors.ts";
import type { CallEnded } from "../function-call.ts";
import type { InnerHost, InnerJob } from "./inner-job.ts";
import { ROLLOUT_ATTEMPTS } from "./send.ts";

const TIMEOUT_MS = 5_000;

/** Whether a send of this function carries a notice. */
export function isNotice(fn: string): boolean {
  return fn === NOTICE_FUNCTION || fn === INTERRUPT_FUNCTION;
}

/** Passes the notice to the leader of the target's object. */
export function sendNotice(host: InnerHost, job: InnerJob, done: CallEnded): () => void {
  const { clsId: cls, partitionId: partition, objectId: object, fnId, payload } = job.request;
  const leaders = host.leaders();
  const { key, owner } = parseFields(Buffer.from(payload).toString()) ?? {};
  const { namespace } = parseOwner(textOf(owner)) ?? leaders;
  const notice = { key, owner, atMs: job.stored?.atMs, sender: job.sending?.owner };
  const question = {
    from: job.spec.collection,
    to: { namespace, cls, partition, object },
    topic: "notice" as const,
    body: Buffer.from(JSON.stringify(notice)),
    timeoutMs: TIMEOUT_MS,
  };
  leaders.ask(question, (answer) => {
    if (answer.kind === "answered") return done(EMPTY_RESPONSE, "decided");
    const isOlder = answer.kind === "unsupported";
    const failure = isOlder ? refuse("NO_FUNCTION", `${cls} takes no notices`) : answer.failure;
    const isAbsent = isOlder || failure.code === "NO_CLASS";
    if (!isAbsent || (job.sending?.attempts ?? 0) < ROLLOUT_ATTEMPTS) done(failure, "undone");
    // A parent of an older release polls, and one whose class is gone needs no notice.
    else done(fnId === NOTICE_FUNCTION ? EMPTY_RESPONSE : failure, "decided");
  });
  return () => undefined;
}
