// Writes the trace events of a group's core to the log.
import { assertNever, type Logger } from "#api/base/index.ts";
import type { Trace } from "#workloads/core/grid/raft/index.ts";

/** Logs a trace event at the level that suits its kind. */
export function logTrace(log: Logger, trace: Trace): void {
  switch (trace.kind) {
    case "config": {
      const { voters, learners, outgoing } = trace.config;
      log.info("members", { index: trace.index, voters, learners, outgoing });
      return;
    }
    case "suspect":
      log.warn(trace.suspect ? "suspect" : "whole again", { epoch: trace.epoch });
      return;
    case "stepped-down":
      log.warn("stepped down", { reason: trace.reason });
      return;
    case "level":
    case "ignored":
    case "quiesced":
    case "woke":
      log.debug(trace.kind, { ...trace });
      return;
    default:
      assertNever(trace);
  }
}
