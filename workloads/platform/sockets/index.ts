// Socket helpers that every protocol over plain TCP needs.
import { connect, type Socket } from "node:net";

export { beginBatch, corkTurn, endBatch, FrameWriter } from "./frame-writer.ts";
export { onBytes, onLentBytes } from "./receive.ts";

/**
 * Connects within `connectMs`, or returns the reason for the failure. Host names and IPv6 addresses
 * are supported.
 */
export async function openSocket(
  address: { readonly host: string; readonly port: number },
  connectMs: number,
): Promise<Socket | { readonly problem: string }> {
  const socket = connect({ ...address, noDelay: true });
  const problem = await new Promise<string | undefined>((resolve) => {
    const timer = setTimeout(() => resolve("no answer"), connectMs);
    const settle = (error?: Error): void => {
      clearTimeout(timer);
      resolve(error?.message);
    };
    socket.once("connect", () => settle());
    socket.once("error", settle);
  });
  if (problem === undefined) return socket;
  socket.on("error", () => undefined);
  socket.destroy();
  return { problem };
}
