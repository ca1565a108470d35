// Request bodies. A body streams through its decoder and digests, and its iterator throws at the
// end unless everything matches, so the store commits only verified bytes.
import { parseXml, XmlElement, XmlError, XmlText } from "@rgrove/parse-xml";

import { assert, utf8Decode } from "#api/base/index.ts";
import type { ChecksumAlgorithm, Payload, XmlNode } from "#workloads/core/s3/protocol/index.ts";
import { ChunkedDecoder, parsePayload } from "#workloads/core/s3/protocol/index.ts";
import { signingHashes } from "#workloads/platform/hash/signing.ts";

import type { Body, Digests } from "../store/object-store.ts";
import { accepted, S3Error, type Call } from "./call.ts";
import { documentBytes } from "./memory.ts";

/**
 * The size limit of a request document. It is large enough for 10,000 parts with their checksums.
 */
export const DOCUMENT_BYTES_MAX = 4 * 2 ** 20;
/**
 * The maximum number of tags in a request document, which bounds the time and memory of its parser.
 */
const DOCUMENT_TAGS_MAX = 100_000;
const DOCUMENT_DEPTH_MAX = 8;

/** The encoding and digests that the request's headers declare for its body. */
export function payloadOf({ head, claim }: Call): Payload {
  return accepted(parsePayload(head.headers, claim.payloadHash));
}

/** Like {@link payloadOf}, but refuses a request without a length, which HTTP treats as empty. */
export function storedPayloadOf(call: Call): Payload {
  const { headers } = call.head;
  if (headers.has("content-length") || headers.has("transfer-encoding")) return payloadOf(call);
  throw new S3Error("MissingContentLength", "The header Content-Length is required.");
}

/** `source` with its MD5 as entity tag and its checksum. `verify` runs after the last piece. */
export function digestedBody(
  { startDigest, client }: Call,
  source: AsyncIterable<Uint8Array>,
  shape: Pick<Payload, "bytes" | "algorithm">,
  verify?: (digests: Digests) => void,
): Body {
  const { algorithm } = shape;
  let digests: Digests | undefined;
  async function* pieces(): AsyncGenerator<Uint8Array> {
    const md5 = startDigest("MD5");
    const sum = algorithm && startDigest(algorithm);
    for await (const piece of source) {
      md5.update(piece);
      sum?.update(piece);
      yield piece;
    }
    const value = sum?.digest().toString("base64") ?? "";
    const computed: Digests = {
      etag: md5.digest().toString("hex"),
      checksum: algorithm && { algorithm, type: "FULL_OBJECT", value },
    };
    verify?.(computed);
    digests = computed;
  }
  return {
    bytes: pieces(),
    sizeBytes: shape.bytes,
    digests: () => {
      assert(digests !== undefined, "digests are asked for after the body's end");
      return digests;
    },
    // A client that has given up may have repeated the write and then changed or deleted the key.
    beforeCommit: () => {
      if (client.isGone()) throw new S3Error("RequestTimeout", "The client has disconnected.");
    },
  };
}

/** The request's body. Nothing is read from the client until the store iterates it. */
export function requestBody(call: Call, payload: Payload): Body {
  let stated = payload.checksum;
  const source =
    payload.framing === "plain"
      ? plainPieces(call, payload.sha256)
      : chunkedPieces(call, payload, (trailerValue) => (stated ??= trailerValue));
  return digestedBody(call, source, payload, ({ etag, checksum }) => {
    if (payload.md5 !== undefined && Buffer.from(payload.md5, "base64").toString("hex") !== etag) {
      throw new S3Error("BadDigest", "Content-MD5 does not match the body.");
    }
    if (stated !== undefined && stated !== checksum?.value) throw badChecksum(payload.algorithm);
  });
}

/** The error for a stated checksum that differs from the computed one. */
export function badChecksum(algorithm: ChecksumAlgorithm | undefined): S3Error {
  return new S3Error("BadDigest", `The stated ${algorithm} checksum does not match the data.`);
}

async function* plainPieces(call: Call, sha256: string | undefined): AsyncGenerator<Uint8Array> {
  const hash = sha256 === undefined ? undefined : signingHashes.startSha256();
  for await (const piece of call.client.receive()) {
    hash?.update(piece);
    yield piece;
  }
  if (hash?.hex() !== sha256) {
    throw new S3Error("XAmzContentSHA256Mismatch", "x-amz-content-sha256 does not match the body.");
  }
}

async function* chunkedPieces(
  { client, signer, claim }: Call,
  { framing, bytes, trailer }: Payload,
  onTrailer: (value: string | undefined) => void,
): AsyncGenerator<Uint8Array> {
  assert(bytes !== undefined, "a chunked body states its size");
  const signing = { signer, seed: claim.signature, hashes: signingHashes };
  const decoder = new ChunkedDecoder({
    decodedBytes: bytes,
    trailer,
    signing: framing === "signedChunks" ? signing : undefined,
  });
  for await (const piece of client.receive()) {
    const data = accepted(decoder.push(piece));
    // Tiny chunks are joined, so that their framing is not kept in memory with them.
    yield* data.length > 8 ? [Buffer.concat(data)] : data;
  }
  onTrailer(accepted(decoder.end()).trailerValue);
}

/** The root of the verified XML body. */
export async function readDocument(call: Call, payload: Payload): Promise<XmlNode> {
  const checkSize = (bytes: number): void => {
    if (bytes <= DOCUMENT_BYTES_MAX) return;
    throw new S3Error("MaxMessageLengthExceeded", `XML may have ${DOCUMENT_BYTES_MAX} bytes.`);
  };
  const capacity = payload.bytes ?? DOCUMENT_BYTES_MAX;
  checkSize(capacity);
  await call.reserve(documentBytes(capacity));
  // One buffer, because a list of tiny pieces would take far more memory than their bytes.
  const buffer = Buffer.allocUnsafe(capacity);
  let bytes = 0;
  for await (const piece of requestBody(call, payload).bytes) {
    checkSize(bytes + piece.length);
    buffer.set(piece, bytes);
    bytes += piece.length;
  }
  return parseDocument(utf8Decode(buffer.subarray(0, bytes)));
}

/** The root of an XML text, which is undefined if it was not UTF-8. Throws MalformedXML. */
export function parseDocument(text: string | undefined): XmlNode {
  const malformed = (reason: string, cause?: unknown): S3Error =>
    new S3Error("MalformedXML", `The document must be ${reason}.`, cause);
  if (text === undefined) throw malformed("UTF-8");
  if (text.includes("<!DOCTYPE")) throw malformed("XML without a document type");
  if (text.split("<", DOCUMENT_TAGS_MAX + 2).length > DOCUMENT_TAGS_MAX + 1) {
    throw malformed(`XML with at most ${DOCUMENT_TAGS_MAX} tags`);
  }
  const tooDeep = `XML that is nested at most ${DOCUMENT_DEPTH_MAX} deep`;
  const nodeOf = ({ name, children }: XmlElement, depth: number): XmlNode => {
    if (depth > DOCUMENT_DEPTH_MAX) throw malformed(tooDeep);
    return {
      name: name.slice(name.indexOf(":") + 1),
      text: children.map((child) => (child instanceof XmlText ? child.text : "")).join(""),
      children: children
        .filter((child) => child instanceof XmlElement)
        .map((child) => nodeOf(child, depth + 1)),
    };
  };
  try {
    const { root } = parseXml(text);
    assert(root !== null, "a parsed document has a root");
    return nodeOf(root, 1);
  } catch (cause: unknown) {
    // The parser recurses, so deep nesting overflows its stack.
    if (cause instanceof RangeError) throw malformed(tooDeep, cause);
    if (!(cause instanceof XmlError)) throw cause;
    throw malformed(`well-formed XML; see line ${cause.line}, column ${cause.column}`, cause);
  }
}
