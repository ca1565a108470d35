// Formats the log lines of classes for people: drops time and level, and keeps the author's message
// and its source.
import { fieldText, printable, printableLines } from "#api/base/index.ts";

const KNOWN = new Set(["level", "time", "service", "message", "error"]);

/**
 * Formats a line from a class's process. JSON log lines are made readable. For an error, only the
 * stack frames in `folder` are shown. Control characters are escaped and further lines are
 * indented, so that no text passes for an entry of its own.
 */
export function shownLine(line: string, folder: string): string {
  const entry = parsed(line);
  if (entry === undefined) return printableLines(line);
  const { level, message, error } = entry;
  const fields = Object.entries(entry)
    .filter(([name]) => !KNOWN.has(name))
    .map(([name, value]) => ` ${name}=${fieldText(value)}`);
  const prefix = level === "info" ? "" : `${String(level)}: `;
  const first = `${prefix}${String(message)}${printable(fields.join(""))}`;
  return printableLines([first, ...errorLines(error, folder)].join("\n")).replaceAll("\n", "\n  ");
}

function parsed(line: string): Readonly<Record<string, unknown>> | undefined {
  if (!line.startsWith("{")) return undefined;
  try {
    const entry = JSON.parse(line) as Readonly<Record<string, unknown>>;
    return typeof entry["message"] === "string" ? entry : undefined;
  } catch {
    // The line only starts like JSON, so it is the author's own output.
    return undefined;
  }
}

function errorLines(error: unknown, folder: string): readonly string[] {
  if (error === undefined) return [];
  const { stack, cause } = (error ?? {}) as { readonly stack?: unknown; readonly cause?: unknown };
  if (typeof stack !== "string") return [typeof error === "string" ? error : JSON.stringify(error)];
  const lines = stack.split("\n").map((text) => text.trim());
  const prefix = folder + (folder.includes("\\") ? "\\" : "/");
  const [reason, ...below] = errorLines(cause, folder);
  const own = lines
    .filter((text) => !text.startsWith("at ") || isOwnFrame(text, prefix))
    .map((text) => text.replace(prefix, ""));
  return reason === undefined ? own : [...own, `caused by ${reason}`, ...below];
}

function isOwnFrame(text: string, prefix: string): boolean {
  return text.includes(prefix) && !/[\\/]node_modules[\\/]/.test(text);
}
