// The watchdog runs beside the keeper and aborts the volumes that keep a dead driver from exiting
// (exit-guard.ts says why they do). The driver opens one connection for each operation, sends one
// line of JSON, and sends a second line when the operation has ended.
import { closeSync, existsSync, readFileSync, writeSync } from "node:fs";
import { rm } from "node:fs/promises";
import { connect, createServer, type Socket } from "node:net";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { takeDescriptor } from "#workloads/platform/kernel/index.ts";

/** A volume that an operation waits for. */
export interface Guarded {
  /** The driver's descriptor from openFuseAbort. */
  readonly abort: number;
  readonly name: string;
}

const CHECK_MS = 500;
/**
 * A driver counts as stuck after this many checks in which its main thread has ended but other
 * threads have not.
 */
const STUCK_CHECKS = 4;
/**
 * A driver that has exited and has no successor after this many checks counts as blocked by a child
 * process.
 */
const ABSENT_CHECKS = 120;
const ANSWER_MS = 5000;
/** The first line of a new driver, which shows that the container of the old one has stopped. */
const STARTED = "started";

/** The path of the watchdog's socket, which is beside the keeper's socket. */
export function watchdogSocket(keeperSocket: string): string {
  return join(dirname(keeperSocket), "watchdog.sock");
}

interface Operation extends Guarded {
  readonly pid: number;
  isConnected: boolean;
  deadChecks: number;
}

/** Starts the watchdog and returns a function that stops it. Throws if it cannot listen. */
export async function startWatchdog(socket: string, log: Logger): Promise<() => void> {
  const operations = new Set<Operation>();
  const server = createServer((connection) => serve(connection, operations, log));
  await rm(socket, { force: true });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject).listen(socket, resolve);
  });
  const timer = setInterval(() => check(operations, log), CHECK_MS);
  return () => {
    clearInterval(timer);
    server.close();
    for (const operation of operations) forget(operations, operation);
  };
}

function serve(connection: Socket, operations: Set<Operation>, log: Logger): void {
  let operation: Operation | undefined;
  const onLine = (line: string): void => {
    if (operation !== undefined) forget(operations, operation);
    else if (line === STARTED) {
      for (const old of operations) if (!old.isConnected) forget(operations, old);
    } else {
      operation = parseOperation(line);
      operations.add(operation);
    }
  };
  const onError = (cause: unknown): void => {
    log.warn("a connection to the watchdog failed", { error: errorMessage(cause) });
    connection.destroy();
  };
  connection.on("error", onError).on("close", () => {
    if (operation !== undefined) operation.isConnected = false;
  });
  const lines = createInterface({ input: connection }).on("error", () => lines.close());
  lines.on("line", (line) => {
    const isFirst = operation === undefined;
    try {
      onLine(line);
      if (isFirst) connection.write("\n");
    } catch (cause: unknown) {
      onError(cause);
    }
  });
}

function parseOperation(line: string): Operation {
  const { pid, abort, name } = JSON.parse(line) as Readonly<Record<string, unknown>>;
  if (typeof pid !== "number" || typeof abort !== "number" || typeof name !== "string") {
    throw new Error("want pid, abort and name");
  }
  return { pid, abort: takeDescriptor(pid, abort), name, isConnected: true, deadChecks: 0 };
}

function forget(operations: Set<Operation>, operation: Operation): void {
  if (operations.delete(operation)) closeSync(operation.abort);
}

/** A thread that is stuck keeps all descriptors of its process open, the connection included. */
function check(operations: Set<Operation>, log: Logger): void {
  for (const operation of operations) {
    if (operation.isConnected && !isZombie(operation.pid)) continue;
    operation.deadChecks += 1;
    if (operation.deadChecks < (operation.isConnected ? STUCK_CHECKS : ABSENT_CHECKS)) continue;
    const volume = operation.name;
    log.error("the driver died during an operation: its volume fails", { volume });
    writeSync(operation.abort, "1");
    forget(operations, operation);
  }
}

function isZombie(pid: number): boolean {
  try {
    return /^State:\s+Z/m.test(readFileSync(`/proc/${String(pid)}/status`, "utf8"));
  } catch (cause: unknown) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ESRCH") return false;
    throw cause;
  }
}

/** The driver's side. An older keeper has no watchdog; operations go on without it. */
export class WatchdogClient {
  readonly #socket: string;
  readonly #log: Logger;
  readonly #answerMs: number;

  constructor(socket: string, log: Logger, answerMs: number = ANSWER_MS) {
    this.#socket = socket;
    this.#log = log;
    this.#answerMs = answerMs;
  }

  /** Tells the watchdog to leave the volumes of earlier drivers alone. */
  async started(): Promise<void> {
    // On a new node the keeper may not have started, and then it knows of no earlier driver.
    if (existsSync(this.#socket)) (await this.#send(STARTED))?.end();
  }

  /**
   * Registers an operation with the watchdog. Resolves with a function that reports the operation's
   * end.
   */
  async begin({ abort, name }: Guarded): Promise<() => void> {
    const connection = await this.#send(JSON.stringify({ pid: process.pid, abort, name }));
    return () => void connection?.end("done\n");
  }

  #send(line: string): Promise<Socket | undefined> {
    return new Promise((resolve) => {
      const connection = connect(this.#socket).setTimeout(this.#answerMs);
      connection.on("timeout", () => {
        // Keep the connection open: a slow watchdog would take its end for a crash and abort.
        this.#log.warn("the watchdog does not answer");
        resolve(connection.setTimeout(0));
      });
      connection.on("error", (cause) => {
        const fix = "if the keeper is older than the driver, replace its pod";
        this.#log.warn(`no watchdog: ${fix}`, { error: errorMessage(cause) });
      });
      connection.on("close", () => resolve(undefined));
      connection.on("data", () => resolve(connection.setTimeout(0)));
      connection.write(`${line}\n`);
    });
  }
}
