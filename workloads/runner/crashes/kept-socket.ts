// A server socket that outlives the processes that accept on it. While one process replaces
// another, new connections wait in the kernel's backlog instead of being refused.
//
// Node has no public way to bind without accepting. This file uses the function with which
// node:cluster shares a socket on every operating system.
import type { ChildProcess, SendHandle, Serializable } from "node:child_process";
import net from "node:net";
import { getSystemErrorName } from "node:util";

interface Handle {
  getsockname(address: object): number;
  close(): void;
}

interface Internals {
  /** Returns a negative error number if it fails. */
  _createServerHandle(address: string | undefined, port: number, family: number): Handle | number;
}

/** A bound TCP socket. It refuses connections until the first process listens on it. */
export interface KeptSocket {
  /** Sends an IPC message with the socket's handle, which the child can pass to `listen`. */
  sendTo(child: ChildProcess, message: Serializable): void;
  /** The port closes once no child listens on it either. May be called more than once. */
  close(): void;
}

/** Binds a port of one IP address, or of all. Throws if that fails. */
export function keepSocket(address: string | undefined, port: number): KeptSocket {
  const family = net.isIP(address ?? "");
  const handle = (net as unknown as Internals)._createServerHandle(address, port, family);
  // libuv reports a port in use only at the next operation.
  const errno = typeof handle === "number" ? handle : handle.getsockname({});
  if (typeof handle === "number" || errno !== 0) {
    throw new Error(`port ${port} cannot be bound: ${getSystemErrorName(errno)}`);
  }
  return {
    // A send fails only if the child has ended, which its own event reports.
    sendTo: (child, message) =>
      void child.send(message, handle as unknown as SendHandle, () => undefined),
    close: () => handle.close(),
  };
}
