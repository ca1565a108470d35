// The methods that wait for news. Their handlers bound them, so they do not count against the calls
// in flight on a link.
import { Method } from "#api/gen/oaas-stream_pb.ts";

/** The numbers of those methods. */
export const LONG_POLLS: ReadonlySet<number> = new Set([
  Method.AWAIT_INDEXES,
  Method.AWAIT_VERSION,
  Method.READ_STREAM,
  Method.READ_STREAMS,
  Method.SYNC_PRESENCE,
]);
