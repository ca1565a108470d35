// Adapts a call's response for callers: as a single message, or as an async iterable.
import type { CallEnd } from "./call-end.ts";
import type { AnswerListener, ClientCall } from "./client-call.ts";
import { failureOf } from "./failure.ts";
import { status } from "./status.ts";

/** Called at the end of a unary call with its last message; undefined if there was none. */
export type UnaryDone = (end: CallEnd, message: Buffer | undefined) => void;

/** Collects the response of a unary call. */
export class UnaryAnswer implements AnswerListener {
  readonly #done: UnaryDone;
  #message: Buffer | undefined;

  constructor(done: UnaryDone) {
    this.#done = done;
  }

  message(bytes: Buffer): void {
    this.#message = bytes;
  }

  ended(end: CallEnd): void {
    this.#done(end, this.#message);
  }
}

/** Keeps the messages of a stream until they are taken. */
export class StreamAnswer implements AnswerListener {
  #messages: Buffer[] = [];
  #end: CallEnd | undefined;
  #wake: () => void = () => undefined;

  message(bytes: Buffer): void {
    this.#messages.push(bytes);
    this.#wake();
  }

  ended(end: CallEnd): void {
    this.#end = end;
    this.#wake();
  }

  /**
   * Yields every message in order, then throws a {@link GrpcFailure} if the status is not OK. The
   * server is at most about a megabyte ahead. Leaving the loop early cancels the call.
   */
  async *take(call: ClientCall): AsyncGenerator<Buffer, void, undefined> {
    try {
      for (;;) {
        yield* this.#messages.splice(0);
        if (this.#messages.length > 0) continue;
        if (this.#end?.code === status.OK) return;
        if (this.#end !== undefined) throw failureOf(this.#end);
        call.stream?.release();
        await new Promise<void>((resolve) => (this.#wake = resolve));
        call.stream?.hold();
      }
    } finally {
      call.cancel();
    }
  }
}
