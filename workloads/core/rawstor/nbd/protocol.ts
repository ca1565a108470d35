// The constants of the NBD protocol (as the NetworkBlockDevice project specifies it), and the
// limits of this server. All integers on the wire are big-endian.

/** Options of the handshake that the server knows. */
export const nbdOption = { exportName: 1, abort: 2, list: 3, startTls: 5, info: 6, go: 7 } as const;

/** Types of the replies to options. */
export const nbdReply = {
  ack: 1,
  server: 2,
  info: 3,
  unsupported: 0x8000_0001,
  policy: 0x8000_0002,
  invalid: 0x8000_0003,
  tlsRequired: 0x8000_0005,
  unknownExport: 0x8000_0006,
} as const;

/** Errors in the replies to requests. */
export const nbdError = { EPERM: 1, EIO: 5, EINVAL: 22, ENOSPC: 28, ESHUTDOWN: 108 } as const;

/** Lengths of the fixed parts of the client's messages. */
export const nbdBytes = { clientFlags: 4, optionHead: 16, requestHead: 28 } as const;

/** The longest read or write. Clients may assume this limit without asking. */
export const NBD_PAYLOAD_BYTES_MAX = 32 << 20;
/** The longest data of an option. An export's name has at most 4,096 bytes. */
export const NBD_OPTION_BYTES_MAX = 8192;

/** The properties of the export that the server offers. */
export interface NbdExportInfo {
  /** The export's name. Clients may also ask for the default export, whose name is empty. */
  readonly name: string;
  readonly sizeBytes: number;
  readonly isReadOnly: boolean;
}

/** A message that is being written, with a view of it. */
export function messageOf(lengthBytes: number): readonly [Uint8Array, DataView] {
  const bytes = new Uint8Array(lengthBytes);
  return [bytes, new DataView(bytes.buffer)];
}

/** A view of a message that is being read. */
export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
