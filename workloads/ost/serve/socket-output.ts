// Output limits and connection shutdown, shared by both protocols that a target serves.
import type { Socket } from "node:net";

/**
 * Backpressure limit: a session starts no new request while this many response bytes are unsent.
 */
export const OUTPUT_BYTES_MAX = 16 << 20;
/** The output limit before a client has opened an object. `drain` is emitted only above 64 KiB. */
export const PENDING_OUTPUT_BYTES_MAX = 64 << 10;
/** How long a peer gets to close its side of the connection before the socket is destroyed. */
const LINGER_MS = 200;

/** Closes a connection after its responses are sent, even if the peer keeps its side open. */
export function endSoon(socket: Socket): void {
  socket.end(() => setTimeout(() => socket.destroy(), LINGER_MS));
}
