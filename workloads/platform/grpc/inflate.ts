// Messages that a caller has compressed, inflated outside of the event
// loop.
import { gunzip, inflate } from "node:zlib";

import { GrpcFailure } from "./failure.ts";
import { status } from "./status.ts";

/** The encodings that a server accepts, for `grpc-accept-encoding`. */
export const ACCEPTED_ENCODINGS = "identity,deflate,gzip";

const INFLATERS: ReadonlyMap<string, typeof gunzip> = new Map([
  ["deflate", inflate],
  ["gzip", gunzip],
]);

/** Each piece costs a turn of the event loop, so zlib's default of 16 KiB slows large messages. */
const PIECE_BYTES = 256 * 1024;

/** Resolves when all queued inflations are done. */
let last: Promise<void> = Promise.resolve();

/** A compressed message. */
export interface CompressedMessage {
  readonly bytes: Buffer;
  /** The value of `grpc-encoding`; undefined if the call has none. */
  readonly encoding: string | undefined;
  /** The maximum size of the inflated message. */
  readonly bytesMax: number;
  /** Checked when the message's turn comes. If it returns false, the message is skipped. */
  readonly isWanted: () => boolean;
}

/**
 * Inflates a message and passes the result or the failure to `done`, unless it is no longer wanted.
 * The process inflates one at a time, because a few bytes can expand to the size limit.
 */
export function inflateInTurn(
  message: CompressedMessage,
  done: (result: Buffer | GrpcFailure) => void,
): void {
  last = last.then(
    () =>
      new Promise((resolve) => {
        const end = (result: Buffer | GrpcFailure): void => {
          resolve();
          if (message.isWanted()) done(result);
        };
        if (message.isWanted()) start(message, end);
        else resolve();
      }),
  );
}

function start(
  { bytes, encoding = "identity", bytesMax }: CompressedMessage,
  done: (result: Buffer | GrpcFailure) => void,
): void {
  const inflater = INFLATERS.get(encoding);
  if (inflater !== undefined) {
    inflater(bytes, { maxOutputLength: bytesMax, chunkSize: PIECE_BYTES }, (error, inflated) => {
      if (error !== null) done(failureOf(error));
      // Copy a small result, which would otherwise keep a whole piece of memory alive.
      else done(inflated.length < PIECE_BYTES ? Buffer.from(inflated) : inflated);
    });
  } else if (encoding === "identity") {
    const text = "a message is marked as compressed, and its call names no encoding";
    done(new GrpcFailure(status.INTERNAL, "INTERNAL", text));
  } else {
    const text = `messages in the encoding "${encoding}" are not accepted`;
    done(new GrpcFailure(status.UNIMPLEMENTED, "UNIMPLEMENTED", text));
  }
}

function failureOf(error: NodeJS.ErrnoException): GrpcFailure {
  if (error.code === "ERR_BUFFER_TOO_LARGE") return tooLarge();
  const text = `a compressed message is malformed: ${error.message}`;
  return new GrpcFailure(status.INTERNAL, "INTERNAL", text, { cause: error });
}

/** Returns the failure for a message over the size limit, whether compressed or not. */
export function tooLarge(): GrpcFailure {
  const text = "the message is larger than this server takes";
  return new GrpcFailure(status.RESOURCE_EXHAUSTED, "MESSAGE_TOO_LARGE", text);
}
