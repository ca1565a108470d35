import { NO_CALL_HEADERS } from "#workloads/core/grid/call-metadata/index.ts";
import { callError, callSpanOf, isTracing, startSpan } from "#workloads/platform/tracing/index.ts";

import type { CallSink, GatewayCall } from "./call.ts";
import { Dispatcher } from "./dispatcher.ts";

/**
 * The dispatcher of a gateway that exports spans: one per call, over all its attempts. A call
 * without a traceparent begins a trace, which is sampled at the ratio of its class.
 */
export class TracedDispatcher extends Dispatcher {
  override call(call: GatewayCall, sink: CallSink): () => void {
    if (!isTracing()) return super.call(call, sink);
    const { method, headers = NO_CALL_HEADERS } = call;
    const span = startSpan({
      ...callSpanOf(call),
      kind: "Server",
      parent: headers.trace?.["traceparent"],
      ratio: this.routeOf(call)?.samplingRatio,
    });
    const trace = { ...headers.trace, traceparent: span.traceparent };
    const cancel = super.call(
      { ...call, headers: { ...headers, trace } },
      {
        reply: (response, more, about) => {
          if (!more) span.end(callError(method, response));
          sink.reply(response, more, about);
        },
        fail: (fault) => {
          span.end(callError(method, { status: fault.code, code: fault.reason }));
          sink.fail(fault);
        },
      },
    );
    return () => {
      span.end("CANCELLED");
      cancel();
    };
  }
}
