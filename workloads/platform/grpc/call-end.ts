// The end of a call as its client sees it.
import type { FieldList } from "#workloads/core/net/http2/index.ts";

import type { status } from "./status.ts";

/** How a call ended. */
export interface CallEnd {
  readonly code: status;
  readonly message: string;
  /** The trailers that the server sent; undefined if the client itself determined the status. */
  readonly trailers: FieldList | undefined;
  /** False if the server has certainly not begun to serve the call. */
  readonly maybeSent: boolean;
  /** Of a failed call: true if the server had begun its response. */
  readonly hasHead?: boolean;
}
