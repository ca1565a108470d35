// A server program that runs beside a test, with its output in a file.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { connect } from "node:net";
import { dirname } from "node:path";

import { waitUntil } from "./wait.ts";

/** A program, and the address at which it listens once it has started. */
export interface DaemonOptions {
  readonly argv: readonly [string, ...string[]];
  readonly env?: Readonly<Record<string, string>>;
  readonly logPath: string;
  readonly host: string;
  readonly port: number;
}

/**
 * Starts the program and waits until it accepts connections. Returns a function that stops it. It
 * also ends with this process.
 */
export async function startDaemon(options: DaemonOptions): Promise<() => Promise<void>> {
  const { argv, env, logPath, host, port } = options;
  const [program, ...args] = argv;
  mkdirSync(dirname(logPath), { recursive: true });
  const log = openSync(logPath, "w");
  const child = spawn(program, args, {
    env: { ...process.env, ...env },
    stdio: ["ignore", log, log],
  });
  closeSync(log);
  await once(child, "spawn");
  const ended = once(child, "exit");
  const kill = (): void => void child.kill("SIGKILL");
  process.once("exit", kill);
  const stop = async (): Promise<void> => {
    kill();
    process.off("exit", kill);
    await ended;
  };
  const accepts = async (): Promise<boolean> => {
    const socket = connect(port, host);
    await once(socket, "connect");
    socket.destroy();
    return true;
  };
  try {
    await waitUntil(accepts, { what: `${program}, see ${logPath}`, deadlineMs: 120_000 });
  } catch (cause) {
    await stop();
    throw cause;
  }
  return stop;
}
