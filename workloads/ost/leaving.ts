// How answers leave a connection, whatever protocol it speaks.
import type { Socket } from "node:net";

/** Bytes of answers that a peer may leave unread before nothing more is started for it. */
export const OUTPUT_BYTES_MAX = 16 << 20;
/** For a peer to see the end of the connection and close its side. */
const LINGER_MS = 200;

/** Ends it once its answers have left; a peer that keeps its side open is not waited for. */
export function endSoon(socket: Socket): void {
  socket.end(() => setTimeout(() => socket.destroy(), LINGER_MS));
}
