// Free loopback ports, for programs that cannot choose their own. They lie below the kernel's
// ephemeral range, so no other socket gets one by chance before the program listens, or while it
// restarts.
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer, type ListenOptions, type Server } from "node:net";

/** The range of ports. It ends where the node ports of Kubernetes begin. */
const RANGE = { first: 20_000, end: 30_000 };

/** The first of `count` consecutive ports, reserved until this process ends. */
export async function freePortRange(count: number): Promise<number> {
  for (;;) {
    const first = randomInt(RANGE.first, RANGE.end - count);
    const ports = Array.from({ length: count }, (_, at) => first + at);
    if ((await Promise.all(ports.map(reserve))).every(Boolean)) return first;
  }
}

/** Returns `count` different free ports. */
export function freePorts(count: number): Promise<readonly number[]> {
  return Promise.all(Array.from({ length: count }, freePort));
}

/** Returns one free port. */
export function freePort(): Promise<number> {
  return freePortRange(1);
}

/** An abstract Unix socket named after the port keeps other test processes from choosing it. */
async function reserve(port: number): Promise<boolean> {
  const reservation = await listen({ path: `\0oaas-test-port-${port}` });
  if (reservation === undefined) return false;
  reservation.unref();
  const probe = await listen({ port, host: "127.0.0.1" });
  if (probe === undefined) return false;
  await once(probe.close(), "close");
  return true;
}

/** Undefined if the address is in use. */
async function listen(address: ListenOptions): Promise<Server | undefined> {
  const server = createServer().listen(address);
  try {
    await once(server, "listening");
    return server;
  } catch (cause: unknown) {
    if ((cause as NodeJS.ErrnoException).code === "EADDRINUSE") return undefined;
    throw cause;
  }
}
