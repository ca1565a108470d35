import { setImmediate as nextTurn } from "node:timers/promises";

import { Busboy, type BusboyInstance } from "@fastify/busboy";

import type { FormFields } from "#workloads/core/s3/protocol/index.ts";

import { S3Error } from "./call.ts";

/** The limit on what precedes the file's bytes, as in S3, and on what follows them. */
const FIELDS_BYTES_MAX = 20 * 1024;

/** What a form has before the bytes of its file. */
export interface FormHead {
  readonly fields: FormFields;
  /** The name without its folders; empty if the client sent none. */
  readonly fileName: string;
}

/**
 * Reads a multipart/form-data body on demand: first `head`, then `file`. It waits only for the
 * client and never for an event of the parser, so a malformed body cannot stall it. It throws
 * {@link S3Error}.
 */
export class FormReader {
  readonly #source: AsyncIterator<Uint8Array, unknown>;
  readonly #parser: BusboyInstance;
  readonly #fields = new Map<string, string>();
  /** Bytes of the file that are parsed and not yet yielded. */
  readonly #parsed: Uint8Array[] = [];
  /** Bytes that `#feed` has received and not yet given to the parser. */
  #unfed: Uint8Array = new Uint8Array();
  /** The parser's events set these four, and nothing resets them. */
  #fileName: string | undefined;
  #hasFileEnded = false;
  #hasFormEnded = false;
  #failure: S3Error | undefined;

  constructor(contentType: string, source: AsyncIterable<Uint8Array>) {
    this.#parser = parserFor(contentType);
    this.#source = source[Symbol.asyncIterator]();
    const fail = (cause: unknown): void => {
      this.#failure ??= malformed(cause);
    };
    this.#parser.on("error", fail).on("finish", () => (this.#hasFormEnded = true));
    this.#parser.on("filesLimit", () => (this.#failure ??= notOneFile()));
    this.#parser.on("field", (name: string | undefined, text) => this.#addField(name ?? "", text));
    this.#parser.on("file", (_name, file, fileName: string | undefined) => {
      this.#fileName = fileName ?? "";
      file.on("error", fail).on("end", () => (this.#hasFileEnded = true));
      // The parser reuses the buffer in which it holds back a possible boundary.
      file.on("data", (piece: Buffer) => this.#parsed.push(Buffer.from(piece)));
    });
  }

  /** Reads up to the file. */
  async head(): Promise<FormHead> {
    let leftBytes = FIELDS_BYTES_MAX;
    while (this.#fileName === undefined) {
      if (leftBytes === 0) throw tooLong("before");
      const bytes = await this.#feed(leftBytes);
      if (bytes === undefined) throw notOneFile();
      leftBytes -= bytes;
    }
    return { fields: this.#fields, fileName: this.#fileName };
  }

  /** The file's bytes. They end without an error only if the whole form has arrived. */
  async *file(): AsyncGenerator<Uint8Array> {
    let bytesAfter = 0;
    for (;;) {
      const isAfter = this.#hasFileEnded;
      const bytes = await this.#feed(Infinity);
      yield* this.#parsed.splice(0);
      if (bytes === undefined) break;
      if (isAfter) bytesAfter += bytes;
      if (bytesAfter > FIELDS_BYTES_MAX) throw tooLong("after");
    }
    if (!this.#hasFileEnded || !this.#hasFormEnded) throw malformed();
  }

  /** Releases the source, whose rest stays unread. */
  async close(): Promise<void> {
    await this.#source.return?.();
  }

  /** Parses the next bytes and returns their number, or undefined at the body's end. */
  async #feed(bytesMax: number): Promise<number | undefined> {
    const next = this.#unfed.length > 0 ? undefined : await this.#source.next();
    let bytes: number | undefined;
    if (next?.done === true) this.#parser.end();
    else {
      const piece = next?.value ?? this.#unfed;
      bytes = Math.min(piece.length, bytesMax);
      this.#unfed = piece.subarray(bytes);
      this.#parser.write(piece.subarray(0, bytes));
    }
    // The parser does no I/O, so it has emitted all its events by the next turn.
    await nextTurn();
    if (this.#failure !== undefined) throw this.#failure;
    return bytes;
  }

  /** As in S3, repeats are joined by commas, and fields after the file are ignored. */
  #addField(sentName: string, text: string): void {
    if (this.#fileName !== undefined) return;
    const name = sentName.toLowerCase();
    const earlier = this.#fields.get(name);
    if (earlier !== undefined && name === "key") {
      this.#failure ??= new S3Error("InvalidArgument", "The form may have only one field key.");
    }
    this.#fields.set(name, earlier === undefined ? text : `${earlier},${text}`);
  }
}

function parserFor(contentType: string): BusboyInstance {
  if (!/^multipart\/form-data\s*;/i.test(contentType)) throw malformed();
  try {
    return new Busboy({
      headers: { "content-type": contentType },
      isPartAFile: (name) => name?.toLowerCase() === "file",
      limits: { files: 1 },
    });
  } catch (cause: unknown) {
    throw malformed(cause);
  }
}

function malformed(cause?: unknown): S3Error {
  const message = "A POST to a bucket must be a complete multipart/form-data body with a boundary.";
  return new S3Error("MalformedPOSTRequest", message, cause);
}

function notOneFile(): S3Error {
  return new S3Error("InvalidArgument", "The form must have exactly one field named file.");
}

function tooLong(place: "before" | "after"): S3Error {
  const message = `A form may have ${FIELDS_BYTES_MAX} bytes ${place} the field named file.`;
  return new S3Error("MaxPostPreDataLengthExceededError", message);
}
