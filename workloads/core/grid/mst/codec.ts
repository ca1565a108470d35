// Bytes of messages: protobuf fields, so that a later version may add some. Digests are 16 bytes.
//
//   message: 1 kind | 2 pull | 3 step | 4 header | 5 digest | 6 promise | 7 page | 8 range
//            9 want | 10 object | 11 reason
//   header:  1 generation | 2 ack | 3 cut | 4 clock
//   range:   1 low | 2 high, both absent if open
//   want:    1 id | 2 offset
//   page:    1 key | 2 digest | 3 child, each in order; a child without keys is empty; no field at
//            all is a range without keys
//   object:  1 id | 2 digest | 3 offset | 4 total | 5 bytes
import { assertNever, utf8Decode } from "#api/base/index.ts";

import { scanFields, WireWriter } from "#workloads/core/net/protobuf/index.ts";
import { byteText, textBytes } from "../store/index.ts";
import type { Header, MstMessage, ObjectPiece, RefusalReason, Want } from "./messages.ts";
import { RANGES_MAX, WANTS_MAX } from "./messages.ts";
import { EMPTY_DIGEST, type Digest, type KeyRange, type PageView } from "./tree.ts";

const KINDS = ["root", "fetch", "root-reply", "fetch-reply", "refused"] as const;
const REASONS: readonly RefusalReason[] = ["Generation", "Joining"];
const DIGEST_BYTES = 16;

/** One shared buffer is enough: each message is copied out before the next is encoded. */
const SCRATCH = new WireWriter(4096);

/** Encodes a message as bytes. */
export function encodeMstMessage(message: MstMessage): Uint8Array {
  const writer = SCRATCH.reset()
    .varint(1, KINDS.indexOf(message.kind))
    .varint(2, message.pull)
    .message(4, () => writeHeader(message.header));
  switch (message.kind) {
    case "root":
      writer.bytes(5, textBytes(message.digest));
      break;
    case "fetch":
      writer.varint(3, message.step);
      for (const range of message.ranges) writer.message(8, () => writeRange(range));
      for (const { id, offset } of message.wants) {
        writer.message(9, () => writer.text(1, id).varint(2, offset));
      }
      break;
    case "root-reply":
      writer.bytes(5, textBytes(message.digest)).varint(6, message.promise);
      if (message.page !== undefined) writer.message(7, () => writePage(message.page));
      break;
    case "fetch-reply":
      writer.varint(3, message.step);
      for (const page of message.pages) writer.message(7, () => writePage(page));
      for (const object of message.objects) writer.message(10, () => writePiece(object));
      break;
    case "refused":
      writer.varint(11, REASONS.indexOf(message.reason));
      break;
    default:
      assertNever(message);
  }
  return writer.finish().slice();
}

function writeHeader(header: Header): void {
  SCRATCH.varint(1, header.generation)
    .varint(2, header.ack)
    .varint(3, header.cut)
    .varint(4, Math.max(0, Math.round(header.clockMs)));
}

function writeRange({ low, high }: KeyRange): void {
  if (low !== undefined) SCRATCH.text(1, low);
  if (high !== undefined) SCRATCH.text(2, high);
}

function writePage(page: PageView | undefined): void {
  for (const key of page?.keys ?? []) SCRATCH.text(1, key);
  for (const digest of page?.digests ?? []) SCRATCH.bytes(2, textBytes(digest));
  for (const child of page?.children ?? []) SCRATCH.bytes(3, textBytes(child));
}

function writePiece(piece: ObjectPiece): void {
  SCRATCH.text(1, piece.id)
    .bytes(2, textBytes(piece.digest))
    .varint(3, piece.offset)
    .varint(4, piece.total)
    .bytes(5, piece.bytes);
}

interface Draft {
  kind: number;
  pull: number;
  step: number;
  header: Header | undefined;
  digest: Digest | undefined;
  promise: number;
  reason: number;
  readonly pages: (PageView | undefined)[];
  readonly ranges: KeyRange[];
  readonly wants: Want[];
  readonly objects: ObjectPiece[];
  well: boolean;
}

/** Decodes a message; undefined if it is malformed. The bytes of objects are views. */
export function decodeMstMessage(bytes: Uint8Array): MstMessage | undefined {
  const draft: Draft = {
    kind: -1,
    pull: 0,
    step: 0,
    header: undefined,
    digest: undefined,
    promise: 0,
    reason: -1,
    pages: [],
    ranges: [],
    wants: [],
    objects: [],
    well: true,
  };
  const whole = scanFields(bytes, (number, varint, field) => {
    if (!Number.isSafeInteger(varint)) draft.well = false;
    else if (field.byteLength > 0 || varint === 0) decodeField(draft, number, varint, field);
    else decodeNumber(draft, number, varint);
  });
  return whole && draft.well ? messageOf(draft) : undefined;
}

function decodeNumber(draft: Draft, number: number, varint: number): void {
  if (number === 1) draft.kind = varint;
  else if (number === 2) draft.pull = varint;
  else if (number === 3) draft.step = varint;
  else if (number === 6) draft.promise = varint;
  else if (number === 11) draft.reason = varint;
}

function decodeField(draft: Draft, number: number, varint: number, field: Uint8Array): void {
  if (number === 4) draft.header = decodeHeader(field);
  else if (number === 5) draft.digest = digestOf(draft, field);
  else if (number === 7) draft.pages.push(decodePage(draft, field));
  else if (number === 8) draft.ranges.push(decodeRange(draft, field));
  else if (number === 9) draft.wants.push(decodeWant(draft, field));
  else if (number === 10) draft.objects.push(decodePiece(draft, field));
  else decodeNumber(draft, number, varint);
}

function messageOf(draft: Draft): MstMessage | undefined {
  const { pull, step, header, digest, promise, pages, ranges, wants, objects } = draft;
  const kind = KINDS[draft.kind];
  const reason = REASONS[draft.reason];
  if (kind === undefined || header === undefined) return undefined;
  switch (kind) {
    case "root":
      return digest === undefined ? undefined : { kind, pull, header, digest };
    case "fetch":
      if (ranges.length > RANGES_MAX || wants.length > WANTS_MAX) return undefined;
      return { kind, pull, step, header, ranges, wants };
    case "root-reply":
      if (digest === undefined) return undefined;
      return { kind, pull, header, promise, digest, page: pages[0] };
    case "fetch-reply":
      return { kind, pull, step, header, pages, objects };
    case "refused":
      return reason === undefined ? undefined : { kind, pull, header, reason };
    default:
      return assertNever(kind);
  }
}

function decodeHeader(bytes: Uint8Array): Header | undefined {
  const values = [0, 0, 0, 0];
  const whole = scanFields(bytes, (number, varint) => {
    if (number >= 1 && number <= 4) values[number - 1] = varint;
  });
  if (!whole || !values.every(Number.isSafeInteger)) return undefined;
  const [generation = 0, ack = 0, cut = 0, clockMs = 0] = values;
  return { generation, ack, cut, clockMs };
}

function decodeRange(draft: Draft, bytes: Uint8Array): KeyRange {
  const ends: (string | undefined)[] = [];
  scanFields(bytes, (number, _varint, field) => {
    if (number === 1 || number === 2) ends[number] = idOf(draft, field);
  });
  return { low: ends[1], high: ends[2] };
}

function decodeWant(draft: Draft, bytes: Uint8Array): Want {
  const want = { id: "", offset: 0 };
  const whole = scanFields(bytes, (number, varint, field) => {
    if (number === 1) want.id = idOf(draft, field);
    else if (number === 2) want.offset = varint;
  });
  if (!whole || want.id === "" || !Number.isSafeInteger(want.offset)) draft.well = false;
  return want;
}

function decodePage(draft: Draft, bytes: Uint8Array): PageView | undefined {
  const keys: string[] = [];
  const digests: Digest[] = [];
  const children: Digest[] = [];
  const whole = scanFields(bytes, (number, _varint, field) => {
    if (number === 1) keys.push(idOf(draft, field));
    else if (number === 2) digests.push(digestOf(draft, field));
    else if (number === 3) children.push(digestOf(draft, field));
  });
  if (!whole) draft.well = false;
  return keys.length === 0 && children.length === 0 ? undefined : { keys, digests, children };
}

function decodePiece(draft: Draft, bytes: Uint8Array): ObjectPiece {
  const nothing: Uint8Array = new Uint8Array(0);
  const piece = { id: "", digest: EMPTY_DIGEST, offset: 0, total: 0, bytes: nothing };
  const whole = scanFields(bytes, (number, varint, field) => {
    if (number === 1) piece.id = idOf(draft, field);
    else if (number === 2) piece.digest = digestOf(draft, field);
    else if (number === 3) piece.offset = varint;
    else if (number === 4) piece.total = varint;
    else if (number === 5) piece.bytes = field;
  });
  const isExact = Number.isSafeInteger(piece.offset) && Number.isSafeInteger(piece.total);
  if (!whole || piece.id === "" || !isExact) draft.well = false;
  return piece;
}

function idOf(draft: Draft, bytes: Uint8Array): string {
  const id = utf8Decode(bytes);
  if (id === undefined) draft.well = false;
  return id ?? "";
}

function digestOf(draft: Draft, bytes: Uint8Array): Digest {
  if (bytes.byteLength !== 0 && bytes.byteLength !== DIGEST_BYTES) draft.well = false;
  return byteText(bytes);
}
