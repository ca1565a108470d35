// Error responses in the format of the API server.
import type { Json } from "./json.ts";

/** Status code and document. */
export interface Answer {
  readonly status: number;
  readonly body: unknown;
}

/** An error that the fake server throws internally and turns into a response. */
export class StatusError extends Error {
  override readonly name = "StatusError";
  readonly answer: Answer;

  constructor(status: number, reason: string, message: string, details?: Json) {
    super(message);
    const body = {
      kind: "Status",
      apiVersion: "v1",
      metadata: {},
      status: "Failure",
      code: status,
      ...(reason === "" ? {} : { reason }),
      message,
      ...(details === undefined ? {} : { details }),
    };
    this.answer = { status, body };
  }
}
