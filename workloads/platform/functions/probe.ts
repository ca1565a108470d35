// Finds out when an address begins to accept TCP connections.
import { connect, type LookupFunction, type Socket } from "node:net";

/** The pause between two connection attempts. */
export const PROBE_PAUSE_MS = 100;
/**
 * The timeout of one attempt, excluding the DNS lookup. A Service without pods may drop an attempt
 * instead of refusing it.
 */
const ATTEMPT_MS = 1_000;

/**
 * Starts to connect after `delayMs`, retries until a connection is made, and then calls back.
 * Returns a function that stops the probe.
 */
export function probe(
  { url, lookup }: { readonly url: string; readonly lookup?: LookupFunction | undefined },
  delayMs: number,
  onAccepted: () => void,
): () => void {
  const { hostname, port, protocol } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, "");
  const target = { host, port: Number(port || (protocol === "https:" ? 443 : 80)), lookup };
  let socket: Socket | undefined;
  const stop = (): void => {
    clearTimeout(timer);
    socket?.destroy();
  };
  const retry = (): void => {
    stop();
    timer = setTimeout(attempt, PROBE_PAUSE_MS);
  };
  const attempt = (): void => {
    socket = connect(target, () => {
      stop();
      onAccepted();
    });
    socket.on("error", retry);
    socket.once("connectionAttempt", () => (timer = setTimeout(retry, ATTEMPT_MS)));
  };
  let timer = setTimeout(attempt, delayMs);
  return stop;
}
