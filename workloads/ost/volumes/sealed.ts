// Small JSON documents with a checksum, so that damage is detected.
import { xxh3 } from "#workloads/platform/hash/index.ts";

/** Encodes the fields as one line, with the XXH3 of their JSON text as hex. */
export function encodeSealed(fields: Readonly<Record<string, unknown>>): Buffer {
  return Buffer.from(`${JSON.stringify({ fields, xxh3: digest(fields) })}\n`);
}

/** Decodes the fields. Returns undefined if they differ from those that were written. */
export function decodeSealed(bytes: Buffer): Readonly<Record<string, unknown>> | undefined {
  try {
    const document = JSON.parse(bytes.toString("utf8")) as {
      readonly fields: Readonly<Record<string, unknown>>;
      readonly xxh3: string;
    };
    return document.xxh3 === digest(document.fields) ? document.fields : undefined;
  } catch {
    return undefined; // Invalid JSON counts as damage, which the caller reports.
  }
}

function digest(fields: unknown): string {
  return xxh3(Buffer.from(JSON.stringify(fields))).toString(16);
}
