// Messages that a caller has compressed, inflated outside of the event
// loop.
import { gunzip, inflate } from "node:zlib";

import { GrpcFailure } from "./failure.ts";
import { status } from "./status.ts";

/** What a server takes, for `grpc-accept-encoding`. */
export const ACCEPTED_ENCODINGS = "identity,deflate,gzip";

const INFLATERS: ReadonlyMap<string, typeof gunzip> = new Map([
  ["deflate", inflate],
  ["gzip", gunzip],
]);

/** Each is a turn of the event loop: with zlib's own 16 KiB large messages take longer. */
const PIECE_BYTES = 256 * 1024;

/** Ends when all that was asked for is done. */
let last: Promise<void> = Promise.resolve();

/** A compressed message. */
export interface CompressedMessage {
  readonly bytes: Buffer;
  /** Of `grpc-encoding`; undefined = the call has none. */
  readonly encoding: string | undefined;
  /** Of what it becomes. */
  readonly bytesMax: number;
  /** Asked when its turn has come. */
  readonly isWanted: () => boolean;
}

/**
 * Tells `done` what the message was, or why that cannot be said, unless it is not wanted any more.
 * One at a time in this process: a few bytes can become as many as a message may have.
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
      // A small one would keep the memory of a whole piece.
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

/** For messages over the limit, whether they were compressed or not. */
export function tooLarge(): GrpcFailure {
  const text = "the message is larger than this server takes";
  return new GrpcFailure(status.RESOURCE_EXHAUSTED, "MESSAGE_TOO_LARGE", text);
}
