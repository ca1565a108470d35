// Mutual exclusion between processes of one machine. A lock is a listening socket: the kernel drops
// it with its owner, so a killed process never leaves one behind and nothing has to be cleaned up.
import { createHash } from "node:crypto";
import { mkdirSync, rmSync } from "node:fs";
import { createServer, connect, type Server } from "node:net";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { PROGRESS_INTERVAL_MS } from "./progress.ts";
import { waitFor } from "./wait.ts";

const ABSTRACT = process.platform === "linux";
const NAME_BYTES_MAX = 32;

/**
 * Runs `body` while no other process of this machine holds the lock `name`. `onWait` is called when
 * the wait begins, and then at every progress interval.
 */
export async function withLock<T>(
  name: string,
  options: { readonly deadlineMs: number; readonly onWait?: () => void },
  body: () => Promise<T>,
): Promise<T> {
  let reportAtMs = 0;
  const server = await waitFor(
    async () => {
      const mine = await tryListen(name);
      if (mine !== undefined) return { done: true, value: mine };
      if (performance.now() >= reportAtMs) {
        options.onWait?.();
        reportAtMs = performance.now() + PROGRESS_INTERVAL_MS;
      }
      return { done: false, why: "another process holds it" };
    },
    { what: `the lock "${name}"`, deadlineMs: options.deadlineMs },
  );
  try {
    return await body();
  } finally {
    await new Promise<void>((resolve) => server.close(() => resolve()));
  }
}

/** A socket's address holds about 100 bytes, so a longer name is replaced by its hash. */
function address(wanted: string): string {
  const isShort = Buffer.byteLength(wanted) <= NAME_BYTES_MAX;
  const name = isShort ? wanted : createHash("sha256").update(wanted).digest("hex").slice(0, 32);
  if (ABSTRACT) return `\0oaas-operator/${name}`;
  const folder = join(tmpdir(), `oaas-operator-${userInfo().uid}`);
  mkdirSync(folder, { recursive: true });
  return join(folder, `${name.replaceAll("/", "_")}.lock`);
}

async function tryListen(name: string): Promise<Server | undefined> {
  const path = address(name);
  const server = createServer((socket) => socket.destroy());
  const error = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
    server.once("error", resolve);
    server.listen(path, () => resolve(undefined));
  });
  if (error === undefined) return server;
  if (error.code !== "EADDRINUSE") throw error;
  // Without abstract sockets, a socket file outlives its owner. One that refuses connections is
  // stale.
  if (!ABSTRACT && (await refuses(path))) rmSync(path, { force: true });
  return undefined;
}

function refuses(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.once("connect", () => {
      socket.destroy();
      resolve(false);
    });
    socket.once("error", (error: NodeJS.ErrnoException) => resolve(error.code === "ECONNREFUSED"));
  });
}
