import { fromBinary } from "@bufbuild/protobuf";

import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";

import { toFailure } from "../../base/errors.ts";
import type { CallEnded, Job } from "../function-call.ts";
import { runBuiltin } from "./builtin.ts";
import type { InnerHost } from "./inner-job.ts";
import { runMacro } from "./macro.ts";
import { OutputCall } from "./output.ts";
import { isNotice, sendNotice } from "./send-notice.ts";
import { send } from "./send.ts";

/**
 * Runs the functions that no workload serves. This member executes them itself, as if it had called
 * a workload. They access objects through the member's own calls, wherever those are.
 */
export class InnerFunctions {
  readonly #host: InnerHost;

  constructor(host: InnerHost) {
    this.#host = host;
  }

  /** Runs the function and returns a cancel function. Calls `done` once, possibly synchronously. */
  call(job: Job, done: CallEnded): () => void {
    try {
      // A request without an object can be decoded with this schema too.
      const request = fromBinary(ObjectInvocationRequestSchema, job.call.request);
      const isSent = job.fn.builtin === "Send";
      const deliver = isNotice(request.fnId) ? sendNotice : send;
      const run = job.fn.macro !== "" ? runMacro : isSent ? deliver : runBuiltin;
      return run(this.#host, { ...job, request }, done);
    } catch (cause: unknown) {
      done(toFailure(cause), "decided");
      return () => undefined;
    }
  }

  /** Calls a function with an `outputClass` through `run`, and stores its answer as an object. */
  withOutput(job: Job, run: (ended: CallEnded) => () => void, done: CallEnded): () => void {
    return new OutputCall(this.#host, job, done).start(run);
  }
}
