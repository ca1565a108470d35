// Errors of the console's server, in the form that the gateway uses for its own.
import type { ServerResponse } from "node:http";

import { errorMessage } from "#api/base/index.ts";

import { Problem } from "../problem.ts";

/** A request that is answered with an error status. */
export class Refusal extends Error {
  override readonly name = "Refusal";
  readonly status: number;
  readonly code: string;

  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** The message of a failure, followed by its advice if it has any. */
export function explanationOf(cause: unknown): string {
  return cause instanceof Problem ? `${cause.message}; ${cause.advice}` : errorMessage(cause);
}

/** Answers with the error. A response that has begun is broken off, so it cannot look complete. */
export function refuse(response: ServerResponse, cause: unknown): void {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  const { status, code, message } =
    cause instanceof Refusal ? cause : new Refusal(500, "CONSOLE_FAILED", explanationOf(cause));
  response.writeHead(status, { "content-type": "application/json" });
  response.end(JSON.stringify({ error: { code, message } }));
}
