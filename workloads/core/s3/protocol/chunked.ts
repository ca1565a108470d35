// The decoder of aws-chunked bodies: `SIZE[;chunk-signature=HEX]\r\nDATA\r\n`, ended by a chunk of
// size 0 and optional trailers. It keeps no data, so a chunk may have any size. Data is therefore
// handed on before its signature is checked: nothing may be committed until `end` has succeeded.
// Source: Amazon S3 API Reference, "Transferring Payload in Multiple Chunks".
import { refuse, type Refusal } from "./refusal.ts";
import { isSameSignature, signLines, type Signer, type SigningHashes } from "./signature.ts";

/** The SHA-256 digest of empty input. */
export const EMPTY_SHA256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

const SIZE_LINE_BYTES_MAX = 100;
const TRAILERS_BYTES_MAX = 1024;
const SIGNED_SIZE = /^([0-9a-fA-F]{1,16});chunk-signature=([0-9a-f]{64})\r\n$/;
const UNSIGNED_SIZE = /^([0-9a-fA-F]{1,16})\r\n$/;
const TRAILER_SIGNATURE = "x-amz-trailer-signature";
const LINE_FEED = 0x0a;

/** The properties of the body that the request's headers declare. */
export interface ChunkedOptions {
  /** `x-amz-decoded-content-length`; the chunks must add up to it. */
  readonly decodedBytes: number;
  /** The lower-case name of the one trailer that must follow, if any. */
  readonly trailer: string | undefined;
  /** The signing parameters; absent for unsigned chunks. `seed` is the request's signature. */
  readonly signing:
    | { readonly signer: Signer; readonly seed: string; readonly hashes: SigningHashes }
    | undefined;
}

/**
 * `size` reads the line that begins a chunk, `data` its bytes and `dataEnd` the line break behind
 * them. `trailers` collects everything after the last chunk.
 */
type Phase = "size" | "data" | "dataEnd" | "trailers";

/** Decodes one body. After a refusal, every call returns that refusal. */
export class ChunkedDecoder {
  readonly #options: ChunkedOptions;
  #phase: Phase = "size";
  #refusal: Refusal | undefined;
  /** The unfinished line, or the trailers so far. */
  #text = "";
  /** The number of bytes that later chunks must still supply. Each size line reduces it. */
  #bodyBytesLeft: number;
  /** Bytes missing from the current chunk; positive exactly in the phase `data`. */
  #chunkBytesLeft = 0;
  /** The signature on the current chunk's size line. */
  #claimed = "";
  /** The last verified signature, which the next one covers. */
  #previous: string;
  /** The hash of the current chunk; each size line starts it anew if chunks are signed. */
  #hash: ReturnType<SigningHashes["startSha256"]> | undefined;

  constructor(options: ChunkedOptions) {
    this.#options = options;
    this.#bodyBytesLeft = options.decodedBytes;
    this.#previous = options.signing?.seed ?? "";
  }

  /** Consumes `bytes` and returns the data in them as views, without copying. */
  push(bytes: Uint8Array): Uint8Array[] | Refusal {
    const data: Uint8Array[] = [];
    let at = 0;
    while (at < bytes.length && this.#refusal === undefined) {
      if (this.#phase === "data") {
        const piece = bytes.subarray(at, at + this.#chunkBytesLeft);
        this.#hash?.update(piece);
        data.push(piece);
        at += piece.length;
        this.#chunkBytesLeft -= piece.length;
        if (this.#chunkBytesLeft === 0) this.#phase = "dataEnd";
      } else {
        this.#refusal = this.#takeByte(bytes[at] ?? 0);
        at += 1;
      }
    }
    return this.#refusal ?? data;
  }

  /**
   * Call this at the end of the HTTP body. Returns the value of the announced trailer, if there is
   * one.
   */
  end(): { readonly trailerValue: string | undefined } | Refusal {
    if (this.#refusal !== undefined) return this.#refusal;
    if (this.#phase !== "trailers" || !this.#text.endsWith("\r\n")) {
      return refuse("IncompleteBody", "The aws-chunked body ends before its last chunk does.");
    }
    const { trailer, signing } = this.#options;
    // minio-go ends a trailer with a bare line feed and adds an empty line.
    const lines = this.#text.split(/\r?\n/).filter((line) => line !== "");
    const names = trailer === undefined ? [] : [trailer];
    if (trailer !== undefined && signing !== undefined) names.push(TRAILER_SIGNATURE);
    const values = names.map((name, index) => valueOf(lines[index], name));
    if (lines.length !== names.length || values.includes(undefined)) {
      return refuse(
        "MalformedTrailerError",
        "The trailers must be those that x-amz-trailer names.",
      );
    }
    const [trailerValue, signature] = values;
    if (signing === undefined || signature === undefined) return { trailerValue };
    const { signer, hashes } = signing;
    const covered = [this.#previous, hashes.sha256Hex(`${trailer}:${trailerValue}\n`)];
    return isSameSignature(
      signature,
      signLines("AWS4-HMAC-SHA256-TRAILER", covered, signer, hashes),
    )
      ? { trailerValue }
      : refuse("SignatureDoesNotMatch", "The signature of the trailer does not match.");
  }

  #takeByte(byte: number): Refusal | undefined {
    this.#text += String.fromCharCode(byte);
    if (this.#phase === "trailers") {
      if (this.#text.length <= TRAILERS_BYTES_MAX) return undefined;
      return refuse("MalformedTrailerError", `Trailers may have ${TRAILERS_BYTES_MAX} bytes.`);
    }
    if (byte !== LINE_FEED && this.#text.length <= SIZE_LINE_BYTES_MAX) return undefined;
    const line = this.#text;
    this.#text = "";
    if (this.#phase === "size") return this.#startChunk(line);
    if (line !== "\r\n") return refuse("IncompleteBody", "A chunk does not have its stated size.");
    this.#phase = "size";
    return this.#verifyChunk();
  }

  #startChunk(line: string): Refusal | undefined {
    const { signing } = this.#options;
    const [, size, claimed = ""] = (signing ? SIGNED_SIZE : UNSIGNED_SIZE).exec(line) ?? [];
    if (size === undefined) {
      const form = signing ? "SIZE;chunk-signature=SIGNATURE" : "SIZE";
      return refuse("InvalidRequest", `A chunk must begin with the line ${form}, in hexadecimal.`);
    }
    const bytes = Number.parseInt(size, 16);
    if (bytes > this.#bodyBytesLeft || (bytes === 0 && this.#bodyBytesLeft > 0)) {
      return refuse("IncompleteBody", "The chunks must add up to x-amz-decoded-content-length.");
    }
    this.#bodyBytesLeft -= bytes;
    this.#chunkBytesLeft = bytes;
    this.#claimed = claimed;
    this.#hash = signing?.hashes.startSha256();
    this.#phase = bytes > 0 ? "data" : "trailers";
    return bytes > 0 ? undefined : this.#verifyChunk();
  }

  #verifyChunk(): Refusal | undefined {
    const { signing } = this.#options;
    if (signing === undefined) return undefined;
    const covered = [this.#previous, EMPTY_SHA256, this.#hash?.hex() ?? ""];
    this.#previous = signLines("AWS4-HMAC-SHA256-PAYLOAD", covered, signing.signer, signing.hashes);
    if (isSameSignature(this.#claimed, this.#previous)) return undefined;
    return refuse("SignatureDoesNotMatch", "The signature of a chunk does not match.");
  }
}

function valueOf(line: string | undefined, name: string): string | undefined {
  if (line?.slice(0, name.length + 1).toLowerCase() !== `${name}:`) return undefined;
  return line.slice(name.length + 1).trim();
}
