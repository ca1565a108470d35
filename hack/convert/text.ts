// Reads a text file in the encodings that editors use: UTF-8 with or without a byte order mark, or
// UTF-16 with one ("Unicode" on Windows). Any other encoding is reported by name.
import { readFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";

/** Reads a document; `-` is standard input. Throws an Error whose message is for the user. */
export async function readText(file: string): Promise<string> {
  let bytes: Uint8Array;
  try {
    // /dev/stdin cannot be opened if it is a socket, as in a child process of Node.
    bytes = await (file === "-" ? buffer(process.stdin) : readFile(file));
  } catch (cause: unknown) {
    throw new Error(`${file}: ${reasonOf(cause)}`, { cause });
  }
  return decodeText(bytes, file);
}

/** Decodes the bytes and drops a byte order mark. Throws like {@link readText}. */
export function decodeText(bytes: Uint8Array, file: string): string {
  const text = textOf(bytes);
  if (text === undefined)
    throw new Error(`${file}: is not text in UTF-8: save it with this encoding`);
  return text;
}

/** Like {@link decodeText}, but returns undefined if the bytes are not text. */
export function textOf(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
  } catch (cause: unknown) {
    if ((cause as NodeJS.ErrnoException).code === "ERR_ENCODING_INVALID_ENCODED_DATA")
      return undefined;
    throw cause;
  }
}

function encodingOf([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  return first === 0xfe && second === 0xff ? "utf-16be" : "utf-8";
}

function reasonOf(cause: unknown): string {
  const { code, message } = cause as NodeJS.ErrnoException;
  if (code === "ENOENT") return "there is no such file";
  if (code === "EISDIR") return "is a folder: name the files in it";
  return code === "EACCES" ? "may not be read by you" : message;
}
