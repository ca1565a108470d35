// Options of TCP sockets that Node does not offer; see tcp(7).
import type { Socket } from "node:net";

import { must } from "./libc.ts";

const IPPROTO_TCP = 6;
const TCP_USER_TIMEOUT = 18;

/**
 * Makes the connection fail once data has been unacknowledged, or could not be sent, for
 * `timeoutMs`. Keep-alive probes then give up after the same time. Does nothing for a closed
 * socket, and on systems other than Linux. Throws KernelError.
 */
export function limitUnacknowledged(socket: Socket, timeoutMs: number): void {
  const fd = (socket as { readonly _handle?: { readonly fd?: number } | null })._handle?.fd ?? -1;
  if (fd < 0 || process.platform !== "linux") return;
  const value = new Uint8Array(Uint32Array.of(timeoutMs).buffer);
  must("TCP_USER_TIMEOUT", "setsockopt", fd, IPPROTO_TCP, TCP_USER_TIMEOUT, value, value.length);
}
