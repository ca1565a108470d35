// The audit log, written through the gateway's logger. Anyone can cause refusals and errors, so
// their lines are limited, and the number of dropped lines is logged. No line holds a credential.
import { cutText, type LogFields, type Logger } from "#api/base/index.ts";
import { MethodSchema, type Method } from "#api/gen/oaas-stream_pb.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import { traceFields } from "#workloads/platform/tracing/index.ts";

import type { ClassPolicy } from "./policy.ts";

/** The call that a line of the audit log describes. */
export interface AuditedCall {
  readonly policy: ClassPolicy;
  readonly method: Method;
  readonly object: string;
  readonly fn: string;
  /** The id of the stored call that is shown, cancelled or retried. */
  readonly storedCall?: string | undefined;
  /** Empty if the caller is anonymous or was not identified. */
  readonly callerId: string;
  /** The client's IP address; empty if it is unknown. */
  readonly address: string;
  /** The trace context. It is absent during admission, because the call's span begins later. */
  readonly traceparent?: string | undefined;
}

/** Maximum rate-limited lines of one kind per window. */
export const LINES_MAX = 20;
const WINDOW_MS = 1000;
const NAME_LENGTH_MAX = 256;
const TEXT_LENGTH_MAX = 2048;

/** Writes at most {@link LINES_MAX} lines per window, and at its end how many were dropped. */
class LimitedLines {
  readonly #log: Logger;
  readonly #message: string;
  /** Lines since the window began, dropped ones included. The window's timer resets it. */
  #count = 0;

  constructor(log: Logger, message: string) {
    this.#log = log;
    this.#message = message;
  }

  write(fields: () => LogFields): void {
    if (this.#count === 0) setTimeout(() => this.#endWindow(), WINDOW_MS).unref();
    this.#count += 1;
    if (this.#count <= LINES_MAX) this.#log.warn(this.#message, fields());
  }

  #endWindow(): void {
    const dropped = this.#count - LINES_MAX;
    this.#count = 0;
    if (dropped > 0) this.#log.warn("audit: lines dropped", { of: this.#message, dropped });
  }
}

/** The audit log of one gateway. */
export class Audit {
  readonly #log: Logger;
  readonly #refusals: LimitedLines;
  readonly #errors: LimitedLines;
  readonly #developerId: string | undefined;

  constructor(log: Logger, developerId?: string) {
    this.#developerId = developerId;
    this.#log = log;
    this.#refusals = new LimitedLines(log, "audit: call refused");
    this.#errors = new LimitedLines(log, "audit: system error hidden from the caller");
  }

  /**
   * Logs an admitted call. `via` is the class that made an inside call. These lines are never
   * dropped.
   */
  allowed(call: AuditedCall, via: string | undefined): void {
    const fields = fieldsOf(call);
    this.#log.info("audit: call allowed", via === undefined ? fields : { ...fields, via });
  }

  /** Logs a refused call. */
  refused(call: AuditedCall, { reason, message }: CallFault): void {
    this.#refusals.write(() => ({
      ...fieldsOf(call),
      reason,
      why: cutText(message, TEXT_LENGTH_MAX),
    }));
  }

  /** Whether the caller is the developer who reads this log, so that no error need be hidden. */
  isReadBy({ callerId }: AuditedCall): boolean {
    return callerId === this.#developerId;
  }

  /** Logs the text of a system error that is hidden from the caller. */
  hidden(call: AuditedCall, reason: string, text: string): void {
    this.#errors.write(() => ({
      ...fieldsOf(call),
      reason,
      error: cutText(text, TEXT_LENGTH_MAX),
    }));
  }
}

function fieldsOf(call: AuditedCall): LogFields {
  const { policy, method, object, fn, storedCall, callerId, address, traceparent } = call;
  return {
    namespace: policy.namespace,
    class: policy.cls,
    method: MethodSchema.value[method]?.localName,
    object: cutText(object, NAME_LENGTH_MAX),
    function: cutText(fn, NAME_LENGTH_MAX),
    caller: cutText(callerId, NAME_LENGTH_MAX),
    address,
    ...(storedCall === undefined ? {} : { call: cutText(storedCall, NAME_LENGTH_MAX) }),
    ...traceFields(traceparent),
  };
}
