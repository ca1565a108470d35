// Recovery and random writes on a volume of 1 TiB whose disks take 10 ms per sync and cold read.
// docs/benchmarks/storage.md has the method. Each phase runs in a process and a folder of its own,
// so that nothing of it outlasts its time limit.
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { away } from "./away.ts";
import type { Phase, Result, Settings } from "./phase.ts";
import { rebuild } from "./rebuild.ts";
import { restart } from "./restart.ts";
import { writes } from "./writes.ts";

const PHASES = new Map<string, Phase>([
  ["target-stop", (settings) => away(settings, "stop")],
  ["target-kill", (settings) => away(settings, "kill")],
  ["driver-kill", restart],
  ["writes", writes],
  ["rebuild", rebuild],
]);
const USAGE = `usage: npm run bench -- disks [PHASE...] [--gibibytes 1024] [--timeout-seconds N]
PHASE is one of ${[...PHASES.keys()].join(", ")}; all by default.
--gibibytes (1 to 4096) is the size of the volume; --timeout-seconds limits the wait for a recovery.
Exit code 1: data was lost. 2: a phase failed, or bad usage. A missed aim is only reported.`;
/** The time limit for preparing, measuring and verifying. `--timeout-seconds` is added to it. */
const PHASE_LIMIT_MS = 480_000;
/** The environment variable that tells a child process which phase to run. */
const PHASE_VARIABLE = "DISKS_PHASE";

const { values, positionals } = parseCommandLine();
const gibibytes = Number(values.gibibytes);
const timeout = values["timeout-seconds"];
const settings: Settings = {
  sizeBytes: gibibytes * 2 ** 30,
  timeoutMs: timeout === undefined ? undefined : Number(timeout) * 1000,
};
if (values.help) exitWithUsage();
if (!Number.isInteger(gibibytes) || gibibytes < 1 || gibibytes > 4096) {
  exitWithUsage("--gibibytes must be a whole number from 1 to 4096");
}
if (!((settings.timeoutMs ?? 1) > 0)) exitWithUsage("--timeout-seconds must be a positive number");
for (const name of positionals) if (!PHASES.has(name)) exitWithUsage(`there is no phase ${name}`);

const ownPhase = PHASES.get(process.env[PHASE_VARIABLE] ?? "");
if (ownPhase === undefined) {
  await runPhases(positionals.length === 0 ? [...PHASES.keys()] : positionals);
} else {
  process.on("disconnect", () => process.exit(2));
  process.send?.(await ownPhase(settings), () => process.exit(0));
}

function parseCommandLine() {
  const options = {
    gibibytes: { type: "string", default: "1024" },
    "timeout-seconds": { type: "string" },
    help: { type: "boolean", default: false },
  } as const;
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch (cause: unknown) {
    return exitWithUsage(String(cause));
  }
}

function exitWithUsage(problem?: string): never {
  console.error(problem === undefined ? USAGE : `${problem}\n${USAGE}`);
  process.exit(problem === undefined ? 0 : 2);
}

async function runPhases(names: readonly string[]): Promise<void> {
  const interrupt = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => interrupt.abort());
  let [hasLoss, hasFailure] = [false, false];
  for (const phase of names) {
    console.error(`${phase}: running`);
    const results = await runPhase(phase, interrupt.signal);
    if (results === undefined) console.error(`${phase}: FAILED without a result`);
    hasFailure ||= results === undefined;
    for (const { figures, ...verdict } of results ?? []) {
      console.log(JSON.stringify({ bench: "disks", phase, gibibytes, ...figures, ...verdict }));
      console.error(`${phase}: ${verdict.isMet ? "met" : "MISSED"}: ${verdict.aim}`);
      hasLoss ||= verdict.lostBlocks > 0;
    }
    if (interrupt.signal.aborted) break;
  }
  if (hasLoss) console.error("DATA WAS LOST");
  if (hasLoss || hasFailure) process.exitCode = hasLoss ? 1 : 2;
}

/** Undefined if the phase failed, was interrupted or exceeded its time limit. */
async function runPhase(name: string, signal: AbortSignal): Promise<readonly Result[] | undefined> {
  const folder = await mkdtemp(join(tmpdir(), "bench-disks-"));
  const env = { ...process.env, TMPDIR: folder, [PHASE_VARIABLE]: name };
  const limitMs = PHASE_LIMIT_MS + (settings.timeoutMs ?? 0);
  const child = fork(import.meta.filename, process.argv.slice(2), { env, timeout: limitMs });
  signal.addEventListener("abort", () => child.kill());
  let results: readonly Result[] | undefined;
  child.on("message", (message: readonly Result[]) => (results = message));
  await once(child, "close");
  // The targets end when their parent has gone, and may still be creating files.
  await rm(folder, { recursive: true, maxRetries: 10 });
  return results;
}
