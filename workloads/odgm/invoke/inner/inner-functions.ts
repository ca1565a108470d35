import { fromBinary } from "@bufbuild/protobuf";

import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";

import { toFailure } from "../../base/errors.ts";
import type { CallEnded, Job } from "../function-call.ts";
import { runBuiltin } from "./builtin.ts";
import type { InnerHost } from "./inner-job.ts";
import { runMacro } from "./macro.ts";
import { OutputCall } from "./output.ts";
import { send } from "./send.ts";

/**
 * Functions that no workload serves: this member carries them out by itself, as if it had called
 * one. What they do to objects goes through its own calls, wherever the objects are.
 */
export class InnerFunctions {
  readonly #host: InnerHost;

  constructor(host: InnerHost) {
    this.#host = host;
  }

  /** Runs the function; returns what gives it up. `done` is called once, in this turn or later. */
  call(job: Job, done: CallEnded): () => void {
    try {
      // A request without an object is one of these, too.
      const request = fromBinary(ObjectInvocationRequestSchema, job.call.request);
      const isSent = job.fn.builtin === "Send";
      const run = job.fn.macro !== "" ? runMacro : isSent ? send : runBuiltin;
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
