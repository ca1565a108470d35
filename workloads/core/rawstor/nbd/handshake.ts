// The fixed newstyle handshake of an NBD server that requires TLS (the mode FORCEDTLS).
import { utf8Decode, utf8Encode } from "#api/base/index.ts";

import type { NbdExportInfo } from "./protocol.ts";
import {
  messageOf,
  NBD_OPTION_BYTES_MAX,
  NBD_PAYLOAD_BYTES_MAX,
  nbdOption,
  nbdReply,
  viewOf,
} from "./protocol.ts";

const SERVER_MAGIC = 0x4e42_444d_4147_4943n;
const OPTION_MAGIC = 0x4948_4156_454f_5054n;
const REPLY_MAGIC = 0x3_e889_0455_65a9n;
const FIXED_NEWSTYLE = 1;
const NO_ZEROES = 2;
const PADDING_BYTES = 124;
const INFO_EXPORT = 0;
const INFO_BLOCK_SIZE = 3;
const PREFERRED_BLOCK_BYTES = 4096;
const REQUESTED_NAME = /^([^/]*)(?:\/([\w.-]{1,128}))?$/;
const CLIENT_RULE = "CLIENT is 1 to 128 letters, digits, dots, hyphens or underscores";

const transmissionFlag = {
  hasFlags: 1 << 0,
  readOnly: 1 << 1,
  flush: 1 << 2,
  fua: 1 << 3,
  trim: 1 << 5,
  writeZeroes: 1 << 6,
  multiConnection: 1 << 8,
} as const;

/** The server's response to an option. */
export type OptionStep =
  /** Sends the replies, and awaits the next option. */
  | { readonly kind: "reply"; readonly replies: readonly Uint8Array[] }
  /** Sends the replies, then starts TLS or closes the connection. */
  | { readonly kind: "start-tls" | "close"; readonly replies: readonly Uint8Array[] }
  | EnterStep;

/** The client asks to use the export: see {@link encodeAdmission} and {@link encodeRefusal}. */
export interface EnterStep {
  readonly kind: "enter";
  /** The part after the slash in the export name VOLUME/CLIENT. */
  readonly clientName?: string;
}

/** Encodes the server's first message. */
export function encodeGreeting(): Uint8Array {
  const [bytes, view] = messageOf(18);
  view.setBigUint64(0, SERVER_MAGIC);
  view.setBigUint64(8, OPTION_MAGIC);
  view.setUint16(16, FIXED_NEWSTYLE | NO_ZEROES);
  return bytes;
}

/**
 * Decodes the client's flags. Returns undefined if the client sets an unknown flag or is too old to
 * start TLS.
 */
export function decodeClientFlags(
  bytes: Uint8Array,
): { readonly wantsPadding: boolean } | undefined {
  const flags = viewOf(bytes).getUint32(0);
  if ((flags & ~NO_ZEROES) !== FIXED_NEWSTYLE) return undefined;
  return { wantsPadding: (flags & NO_ZEROES) === 0 };
}

/**
 * Decodes an option's header. Returns undefined if the magic number is wrong or the data is too
 * long.
 */
export function decodeOptionHead(
  bytes: Uint8Array,
): { readonly option: number; readonly lengthBytes: number } | undefined {
  const view = viewOf(bytes);
  const lengthBytes = view.getUint32(12);
  if (view.getBigUint64(0) !== OPTION_MAGIC || lengthBytes > NBD_OPTION_BYTES_MAX) return undefined;
  return { option: view.getUint32(8), lengthBytes };
}

/**
 * Answers an option that arrives before TLS has started. The reply reveals nothing about the
 * export.
 */
export function planPlainOption(option: number, data: Uint8Array): OptionStep {
  const ack = [encodeReply(option, nbdReply.ack)];
  switch (option) {
    case nbdOption.abort:
      return { kind: "close", replies: ack };
    case nbdOption.exportName:
      // This option has no error reply.
      return { kind: "close", replies: [] };
    case nbdOption.startTls:
      if (data.byteLength === 0) return { kind: "start-tls", replies: ack };
      return refuse(option, nbdReply.invalid, "STARTTLS takes no data");
    default:
      return refuse(option, nbdReply.tlsRequired, "use TLS with the export's pre-shared key");
  }
}

/** Answers an option from a client that has authenticated with the TLS key. */
export function planOption(option: number, data: Uint8Array, info: NbdExportInfo): OptionStep {
  const ack = encodeReply(option, nbdReply.ack);
  switch (option) {
    case nbdOption.abort:
      return { kind: "close", replies: [ack] };
    case nbdOption.exportName:
      return enterStepOf(info, data) ?? { kind: "close", replies: [] };
    case nbdOption.startTls:
      return refuse(option, nbdReply.invalid, "TLS has started already");
    case nbdOption.list: {
      if (data.byteLength > 0) return refuse(option, nbdReply.invalid, "LIST takes no data");
      const name = utf8Encode(info.name);
      const [entry, view] = messageOf(4 + name.byteLength);
      view.setUint32(0, name.byteLength);
      entry.set(name, 4);
      return { kind: "reply", replies: [encodeReply(option, nbdReply.server, entry), ack] };
    }
    case nbdOption.info:
    case nbdOption.go: {
      const name = decodeRequestedName(data);
      if (name === undefined) return refuse(option, nbdReply.invalid, "the lengths do not add up");
      const enter = enterStepOf(info, name);
      if (enter === undefined) {
        const names = `"${info.name}", or "${info.name}/CLIENT" where ${CLIENT_RULE}`;
        return refuse(option, nbdReply.unknownExport, `the only export is ${names}`);
      }
      if (option === nbdOption.go) return enter;
      return { kind: "reply", replies: encodeInfo(option, info) };
    }
    default:
      return refuse(option, nbdReply.unsupported, "this option is not supported");
  }
}

/** The last messages of the handshake, after the step `enter`. */
export function encodeAdmission(
  option: number,
  info: NbdExportInfo,
  client: { readonly wantsPadding: boolean },
): readonly Uint8Array[] {
  if (option === nbdOption.go) return encodeInfo(option, info);
  const [bytes, view] = messageOf(10 + (client.wantsPadding ? PADDING_BYTES : 0));
  view.setBigUint64(0, BigInt(info.sizeBytes));
  view.setUint16(8, flagsOf(info));
  return [bytes];
}

/** Tells a client why it may not use the export. The option EXPORT_NAME has no error reply. */
export function encodeRefusal(option: number, message: string): readonly Uint8Array[] {
  return option === nbdOption.go ? [encodeReply(option, nbdReply.policy, utf8Encode(message))] : [];
}

/** Returns the step that enters the export, or undefined if the requested name is not its name. */
function enterStepOf({ name }: NbdExportInfo, requested: Uint8Array): EnterStep | undefined {
  const text = utf8Decode(requested);
  if (text === name) return { kind: "enter" };
  const [, volume, clientName] = REQUESTED_NAME.exec(text ?? "/") ?? [];
  if (volume !== "" && volume !== name) return undefined;
  return clientName === undefined ? { kind: "enter" } : { kind: "enter", clientName };
}

/**
 * Returns the export name in an INFO or GO option. The list of information requests after it is
 * ignored, because the server always sends all its information.
 */
function decodeRequestedName(data: Uint8Array): Uint8Array | undefined {
  if (data.byteLength < 6) return undefined;
  const view = viewOf(data);
  const end = 4 + view.getUint32(0);
  if (end + 2 > data.byteLength) return undefined;
  return end + 2 + 2 * view.getUint16(end) === data.byteLength ? data.subarray(4, end) : undefined;
}

function encodeInfo(option: number, info: NbdExportInfo): readonly Uint8Array[] {
  const [about, aboutView] = messageOf(12);
  aboutView.setUint16(0, INFO_EXPORT);
  aboutView.setBigUint64(2, BigInt(info.sizeBytes));
  aboutView.setUint16(10, flagsOf(info));
  const [sizes, sizesView] = messageOf(14);
  sizesView.setUint16(0, INFO_BLOCK_SIZE);
  sizesView.setUint32(2, 1);
  sizesView.setUint32(6, PREFERRED_BLOCK_BYTES);
  sizesView.setUint32(10, NBD_PAYLOAD_BYTES_MAX);
  const replies = [about, sizes].map((data) => encodeReply(option, nbdReply.info, data));
  return [...replies, encodeReply(option, nbdReply.ack)];
}

function flagsOf({ isReadOnly }: NbdExportInfo): number {
  const { hasFlags, readOnly, flush, fua, trim, writeZeroes, multiConnection } = transmissionFlag;
  return hasFlags | flush | (isReadOnly ? readOnly | multiConnection : fua | trim | writeZeroes);
}

function refuse(option: number, type: number, message: string): OptionStep {
  return { kind: "reply", replies: [encodeReply(option, type, utf8Encode(message))] };
}

function encodeReply(option: number, type: number, data?: Uint8Array): Uint8Array {
  const lengthBytes = data?.byteLength ?? 0;
  const [bytes, view] = messageOf(20 + lengthBytes);
  view.setBigUint64(0, REPLY_MAGIC);
  view.setUint32(8, option);
  view.setUint32(12, type);
  view.setUint32(16, lengthBytes);
  if (data !== undefined) bytes.set(data, 20);
  return bytes;
}
