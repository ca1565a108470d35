// The end of a call as its client sees it.
import type { FieldList } from "#workloads/core/net/http2/index.ts";

import type { status } from "./status.ts";

/** How a call ended. */
export interface CallEnd {
  readonly code: status;
  readonly message: string;
  /** What the server has said with its status; undefined = this side found it out itself. */
  readonly trailers: FieldList | undefined;
  /** False = the server has surely not begun to serve the call. */
  readonly maybeSent: boolean;
}
