// The owner's side of cli/embedded/protocol.ts, for a child process and a container alike.
import { Socket } from "node:net";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";

import { REPORT_PREFIX, type StartReport } from "../embedded/protocol.ts";
import { StartError } from "./launch.ts";

/** The time for a start, generous enough for many classes on a busy machine. */
const START_MS = 180_000;
/** The time for a stop. It exceeds the bound of the program's own shutdown. */
const STOP_MS = 15_000;

/** The embedded program, started with `--owned`. */
export interface OwnedProgram {
  readonly input: NodeJS.WritableStream;
  /** These streams end when the program ends. */
  readonly outputs: readonly Readable[];
  readonly print: (line: string) => void;
  /** Ends the program by force if it still runs, and removes what is left of it. */
  readonly remove: () => Promise<void>;
}

/**
 * Waits until the program serves, and returns its port and the function that stops it. Throws
 * StartError, and then leaves nothing running.
 */
export async function own(
  program: OwnedProgram,
): Promise<{ readonly port: number; readonly stop: () => Promise<void> }> {
  const { input, outputs, print } = program;
  input.on("error", (cause: Error) => print(`the connection to the platform: ${cause.message}`));
  const reported = Promise.withResolvers<StartReport>();
  const onLine = (line: string): void => {
    if (!line.startsWith(REPORT_PREFIX)) print(line);
    else reported.resolve(JSON.parse(line.slice(REPORT_PREFIX.length)) as StartReport);
  };
  const readers = outputs.map((output) => createInterface({ input: output }).on("line", onLine));
  const ended = Promise.all(readers.map((one) => new Promise((done) => one.once("close", done))));
  void ended.then(() => reported.resolve({ kind: "refused", problem: "its process has ended" }));
  const stop = async (): Promise<void> => {
    input.end();
    await within(STOP_MS, ended);
    await program.remove();
  };
  const report = await within(START_MS, reported.promise);
  if (report?.kind !== "ready") {
    await stop();
    throw new StartError(report?.problem ?? `it is not ready after ${START_MS / 1000} s`);
  }
  // A test that forgets to stop the platform still ends, and the platform ends with it.
  for (const stream of [input, ...outputs]) if (stream instanceof Socket) stream.unref();
  return { port: report.port, stop };
}

/** The result of `work`, or undefined if it takes longer than `limitMs`. */
async function within<T>(limitMs: number, work: Promise<T>): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), limitMs);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
