// A structured log on stderr with one line per event, which implements the interface of api/base.
// The format is JSON for machines, or `time LEVEL message key=value` for people.
import { writeSync } from "node:fs";

import { pino, type Logger as PinoLogger } from "pino";

import { fieldText, lineFields, printable, type LogFields, type Logger } from "#api/base/index.ts";

import { activeTraceParent, traceFields } from "../tracing/spans.ts";

/** How to log. `write` gets whole lines; the default is a synchronous write to stderr. */
export interface LogOptions {
  readonly service: string;
  readonly level: "debug" | "info" | "warn" | "error";
  readonly format: "json" | "plain";
  readonly write?: (line: string) => void;
}

/** A logger whose last line before an exit is not lost: the default write is synchronous. */
export function createLogger(options: LogOptions): Logger {
  const write = options.write ?? writeStderr;
  const destination = {
    write: (line: string) => write(options.format === "json" ? line : toPlain(line)),
  };
  return wrap(
    pino(
      {
        level: options.level,
        base: { service: options.service },
        messageKey: "message",
        timestamp: pino.stdTimeFunctions.isoTime,
        formatters: { level: (label) => ({ level: label }) },
        serializers: { error: serializeError },
        mixin: () => ({ ...traceFields(activeTraceParent()) }),
      },
      destination,
    ),
  );
}

/**
 * A `write` for programs that log a line per request. It joins the lines of one event-loop turn
 * into one system call. An exit flushes them; SIGKILL loses those of the current turn.
 */
export function batchedWrite(write: (text: string) => void = writeStderr): (line: string) => void {
  let waiting = "";
  const flush = (): void => {
    const text = waiting;
    waiting = "";
    if (text !== "") write(text);
  };
  process.on("exit", flush);
  return (line) => {
    if (waiting === "") setImmediate(flush);
    waiting += line;
  };
}

/** A logger that drops everything, for tests. */
export const silentLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => silentLogger,
};

/** `bound` holds the fields of every line. pino would write a field twice if a line has it too. */
function wrap(logger: PinoLogger, bound: LogFields = {}): Logger {
  return {
    debug: (message, fields) => logger.debug(lineFields(bound, fields), message),
    info: (message, fields) => logger.info(lineFields(bound, fields), message),
    warn: (message, fields) => logger.warn(lineFields(bound, fields), message),
    error: (message, fields) => logger.error(lineFields(bound, fields), message),
    child: (fields) => wrap(logger, { ...bound, ...fields }),
  };
}

function serializeError(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  const cause = error.cause === undefined ? {} : { cause: serializeError(error.cause) };
  return { name: error.name, message: error.message, stack: error.stack, ...cause };
}

function toPlain(line: string): string {
  const { time, level, message, service, ...rest } = JSON.parse(line) as Record<string, unknown>;
  const fields = Object.entries(rest as LogFields).map(
    ([key, value]) => ` ${key}=${fieldText(value)}`,
  );
  const head = `${String(time)} ${String(level).toUpperCase()} ${String(service)}`;
  return `${head} ${printable(String(message) + fields.join(""))}\n`;
}

// A full pipe takes only a part, or answers EAGAIN. The stream then queues the rest, and later text
// must queue behind it.
function writeStderr(text: string): void {
  const bytes = Buffer.from(text);
  let written = 0;
  try {
    if (!isQueued()) written = writeSync(2, bytes);
  } catch (cause: unknown) {
    if (!(cause instanceof Error && "code" in cause && cause.code === "EAGAIN")) throw cause;
  }
  if (written === bytes.length) return;
  queue = process.stderr;
  queue.write(bytes.subarray(written));
}

/** Set by the first write that did not fit. Opening the stream makes a pipe non-blocking. */
let queue: typeof process.stderr | undefined;

function isQueued(): boolean {
  return queue !== undefined && queue.writableLength > 0;
}
