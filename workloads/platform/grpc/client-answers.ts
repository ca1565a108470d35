// What callers make of an answer: one message, or an iterable of many.
import type { CallEnd } from "./call-end.ts";
import type { AnswerListener, ClientCall } from "./client-call.ts";
import { failureOf } from "./failure.ts";
import { status } from "./status.ts";

/** Told the end of a call with the last message of its answer; undefined = there was none. */
export type UnaryDone = (end: CallEnd, message: Buffer | undefined) => void;

/** Hears an answer of one message. */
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
   * Every message in order; after the last one throws a {@link GrpcFailure} if the call did not end
   * well. The server is about a megabyte ahead at most. Leaving the loop early cancels the call.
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
