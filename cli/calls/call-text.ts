// Stored calls as text for a terminal. Every stored string passes through `printable`.
import { printable, printableLines } from "#api/base/index.ts";
import {
  absenceOf,
  durationOf,
  hasSucceeded,
  waitText,
  type CallDetail,
  type CallError,
  type CallStep,
  type CallSummary,
  type CallValue,
} from "#api/workload/oaas/calls/call-inspection.ts";
import { CODE_CHANGED } from "#api/workload/oaas/calls/workflows.ts";

import type { Causes } from "./bulk/selection.ts";
import type { Branch, CallTree } from "./bulk/tree.ts";

/** The id is last, because it can be as wide as a terminal. */
const HEADINGS = ["OBJECT", "KIND", "FUNCTION", "STATE", "ATTEMPTS", "NEXT", "LAST ERROR", "ID"];
/** Characters of an error in a table. */
const ERROR_LENGTH_MAX = 60;
const LABEL_WIDTH = 12;
/** The labels whose values may have several lines. */
const MULTILINE = /^(Argument|Result|Tree|Steps|Waits for|Unfinished|Error)$/;
const ABSENT = "-";
const UNITS = [
  ["d", 86_400],
  ["h", 3600],
  ["m", 60],
] as const;

/** A table with one line per call. */
export function renderCalls(calls: readonly CallSummary[], nowMs: number): string {
  const rows = calls.map((call) => [
    call.object ?? ABSENT,
    call.kind,
    call.function,
    listedStateText(call),
    String(call.attempts),
    nextText(call, nowMs),
    call.last_error === undefined ? ABSENT : shortError(call.last_error),
    call.id,
  ]);
  return renderTable([HEADINGS, ...rows]);
}

/** A table with one line per cause, which shows the error of one of its calls. */
export function renderCauses(causes: Causes): string {
  const rows = causes
    .list()
    .map(({ count, example }) => [
      String(count),
      stateText(example),
      example.function,
      example.last_error?.code ?? ABSENT,
      example.last_error === undefined ? ABSENT : shortError(example.last_error),
    ]);
  if (causes.others > 0) rows.push([String(causes.others), ABSENT, ABSENT, ABSENT, "other causes"]);
  return renderTable([["CALLS", "STATE", "FUNCTION", "CODE", "LAST ERROR"], ...rows]);
}

/** Formats one call with a field per line. Further lines of a value are indented. */
export function renderCall(call: CallDetail, nowMs: number, tree?: CallTree): string {
  const { target, last_error: error, held_by: holder, wait } = call;
  const time = (at: string | undefined): string | undefined =>
    at && `${at} (${relativeTime(at, nowMs)})`;
  const shown = (value: CallValue | undefined): string =>
    value ? valueText(value) : `(${absenceOf(call)})`;
  const isFinished = call.state === "finished";
  const fields = {
    Id: call.id,
    Kind: call.kind,
    Name: call.name,
    Object: call.object,
    Partition: String(call.partition),
    Target: target && target.class + (target.object === undefined ? "" : `/${target.object}`),
    Function: call.function,
    Argument: isFinished ? undefined : shown(call.argument),
    Result: isFinished && error === undefined ? shown(call.result) : undefined,
    State: stateText(call),
    Holds: call.holds === true ? "its object, so other writing calls wait" : undefined,
    "Held by": holder && `${holder.function}, call ${holder.id}`,
    Waiting: wait && `${waitText(wait)}, since ${time(wait.since)}`,
    Deadline: time(wait?.deadline),
    Attempts: String(call.attempts),
    Accepted: time(call.accepted_at),
    Next: time(call.due_at),
    Ended: time(call.ended_at),
    Tree: tree && [call.function, ...treeLines(tree, nowMs)].map(printable).join("\n"),
    Steps: renderSteps(call.steps),
    [call.state === "running" ? "Waits for" : "Unfinished"]: renderTable(
      (call.open_steps ?? []).map((step) => [
        step.name,
        `since ${time(step.started_at) ?? ABSENT}`,
        "may still take effect",
      ]),
    ),
    Failed: time(error?.at),
    "In step": error?.step && renderTable([[error.step.name, timesText(error.step)]]),
    Error: error && `${error.code}: ${error.message ?? "(the message needs allow.write)"}`,
  };
  const indent = `\n${" ".repeat(LABEL_WIDTH)}`;
  return Object.entries(fields)
    .flatMap(([label, value = ""]) => {
      const escape = MULTILINE.test(label) ? printableLines : printable;
      const text = escape(value).replaceAll("\n", indent);
      return text === "" ? [] : [`${label}:`.padEnd(LABEL_WIDTH) + text];
    })
    .join("\n");
}

function treeLines({ branches, omitted }: CallTree, nowMs: number): readonly string[] {
  const blocks = branches.map((one) => [branchText(one, nowMs), ...treeLines(one, nowMs)]);
  if (omitted > 0) blocks.push([`… ${omitted} more`]);
  return blocks.flatMap((lines, index) => {
    const [first, further] = index === blocks.length - 1 ? ["└─ ", "   "] : ["├─ ", "│  "];
    return lines.map((line, at) => (at === 0 ? first : further) + line);
  });
}

function branchText({ wait, call, problem }: Branch, nowMs: number): string {
  const { name, deadline } = wait;
  if (problem !== undefined) return `${name}  not shown: ${problem}`;
  if (call === undefined)
    return waitText(wait) + (deadline ? `  deadline ${relativeTime(deadline, nowMs)}` : "");
  const error = call.last_error === undefined ? "" : ` (${shortError(call.last_error)})`;
  return `${name}  ${stateText(call)}${error}  ${call.id}`;
}

function listedStateText(call: CallSummary): string {
  const { state, holds, wait } = call;
  if (holds === true) return `${state} (holds)`;
  return wait !== undefined && state === "waiting"
    ? `${state} (${waitText(wait)})`
    : stateText(call);
}

function stateText(call: CallSummary): string {
  if (call.state === "failing" && call.last_error?.code === CODE_CHANGED) return "failing (parked)";
  return hasSucceeded(call) ? `${call.state} (succeeded)` : call.state;
}

function nextText({ due_at: due, ended_at: ended }: CallSummary, nowMs: number): string {
  if (ended !== undefined) return `ended ${relativeTime(ended, nowMs)}`;
  return due === undefined ? ABSENT : relativeTime(due, nowMs);
}

/** A line per step, and more for the source and causes of a failed one. */
function renderSteps(steps: readonly CallStep[]): string {
  const hasTimes = steps.some((step) => timesText(step) !== "");
  const rows = steps.flatMap((step) => {
    const text = step.result ? valueText(step.result) : "(not shown)";
    const lines = step.failed === true ? `failed: ${text}`.split("\n") : [text];
    const name = step.skipped === true ? `${step.name} (skipped)` : step.name;
    const head = hasTimes ? [name, timesText(step)] : [name];
    return lines.map((line, at) => [...head.map((cell) => (at === 0 ? cell : "")), line]);
  });
  return renderTable(rows);
}

function timesText(step: CallStep): string {
  const duration = durationOf(step);
  return duration === undefined ? "" : `${step.started_at} for ${duration}`;
}

function renderTable(rows: readonly (readonly string[])[]): string {
  const cells = rows.map((row) => row.map(printable));
  const widths = (cells[0] ?? []).map((_, column) =>
    cells.reduce((width, row) => Math.max(width, row[column]?.length ?? 0), 0),
  );
  const padded = cells.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)));
  return padded.map((row) => row.join("  ").trimEnd()).join("\n");
}

function shortError({ code, message = "" }: CallError): string {
  const line = [...(message.split("\n", 1)[0] || code)];
  return line.slice(0, ERROR_LENGTH_MAX).join("") + (line.length > ERROR_LENGTH_MAX ? "…" : "");
}

function valueText({ text, bytes, truncated }: CallValue): string {
  return truncated ? `${text}… (${bytes} bytes in all)` : text;
}

/** Formats a time such as "in 90s" or "3h ago". A unit is used only for amounts of two or more. */
function relativeTime(at: string, nowMs: number): string {
  const aheadMs = Date.parse(at) - nowMs;
  const seconds = Math.round(Math.abs(aheadMs) / 1000);
  if (seconds === 0) return "now";
  const [unit, size] = UNITS.find((one) => seconds >= 2 * one[1]) ?? ["s", 1];
  const span = `${Math.round(seconds / size)}${unit}`;
  return aheadMs > 0 ? `in ${span}` : `${span} ago`;
}
