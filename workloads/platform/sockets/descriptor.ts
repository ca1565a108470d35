// The two internals of Node's sockets that this unit uses. Callers work without either, only more
// slowly; test/conformance/ost/frames.test.ts notices when a version of Node lacks them.
import type { Socket } from "node:net";

interface Internals {
  readonly _handle?: { readonly fd?: number; useUserBuffer?(buffer: Uint8Array): void } | null;
  [key: symbol]: unknown;
}

/**
 * The descriptor of a plain TCP socket; I/O on that of a TLS socket would bypass the encryption. It
 * is negative on Windows and after the socket was destroyed.
 */
export function descriptorOf(socket: Socket): number {
  return (socket as unknown as Internals)._handle?.fd ?? -1;
}

/**
 * Makes Node read into `buffer` and call `onRead` instead of emitting "data". This is the option
 * `onread` of `net.connect`, which Node does not offer for the sockets that a server accepts.
 */
export function readInto(
  socket: Socket,
  buffer: Uint8Array,
  onRead: (count: number) => void,
): void {
  const internals = socket as unknown as Internals;
  const symbols = Object.getOwnPropertySymbols(socket);
  const bufferKey = symbols.find(({ description }) => description === "kBuffer");
  const callbackKey = symbols.find(({ description }) => description === "kBufferCb");
  const handle = internals._handle;
  if (bufferKey === undefined || callbackKey === undefined) return;
  if (handle?.useUserBuffer === undefined) return;
  internals[bufferKey] = buffer;
  internals[callbackKey] = onRead;
  handle.useUserBuffer(buffer);
}
