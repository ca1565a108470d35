// Manages the long-running programs of a cluster. Each runs in its own session with a log file, and
// gets a record of its pid and start time, because a pid alone may have been reused. If the harness
// died before it wrote the record, the program is found by a marker in its environment.
import { spawn } from "node:child_process";
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { ClusterError, tail } from "../../run.ts";
import { waitFor } from "../../wait.ts";

const MARK = "OAAS_CLUSTER_FOLDER";

/** The record of a started program. */
export interface ProcessRecord {
  readonly name: string;
  readonly pid: number;
  /**
   * The start time in clock ticks after boot (field 22 of /proc/PID/stat). With the pid it is
   * unique.
   */
  readonly startTime: string;
}

/** Where records and logs of one cluster go. */
export interface ProcessFolders {
  readonly folder: string;
  readonly logsFolder: string;
  readonly processesFolder: string;
}

/** One program to start. Its log and its record are named after `name`. */
export interface Daemon {
  readonly name: string;
  readonly argv: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** Starts a program that outlives this process. Throws if it cannot be started at all. */
export async function startDaemon(folders: ProcessFolders, daemon: Daemon): Promise<ProcessRecord> {
  mkdirSync(folders.logsFolder, { recursive: true });
  mkdirSync(folders.processesFolder, { recursive: true });
  const [command = "", ...args] = daemon.argv;
  const log = openSync(logPath(folders, daemon.name), "a");
  try {
    const child = spawn(command, args, {
      detached: true,
      cwd: "/",
      stdio: ["ignore", log, log],
      env: { ...cleanEnv(), ...daemon.env, [MARK]: folders.folder },
    });
    await new Promise<void>((resolve, reject) => {
      child.once("spawn", resolve);
      child.once("error", reject);
    });
    child.unref();
    const pid = child.pid ?? 0;
    const record = { name: daemon.name, pid, startTime: startTimeOf(pid) ?? "gone" };
    const path = join(folders.processesFolder, `${daemon.name}.json`);
    writeFileSync(`${path}.part`, `${JSON.stringify(record)}\n`);
    renameSync(`${path}.part`, path);
    return record;
  } catch (cause) {
    throw new ClusterError("CLUSTER_HOST", `cannot start ${daemon.name} (${command})`, cause);
  } finally {
    closeSync(log);
  }
}

/** The log file of a program. */
export function logPath(folders: ProcessFolders, name: string): string {
  return join(folders.logsFolder, `${name}.log`);
}

/** The last lines of a program's log with a heading, for error messages. */
export function logTail(folders: ProcessFolders, name: string, lines = 15): string {
  try {
    const text = readFileSync(logPath(folders, name), "utf8");
    return `--- ${logPath(folders, name)} (last lines)\n${tail(text, lines)}`;
  } catch {
    return `--- ${logPath(folders, name)} cannot be read`;
  }
}

/** Returns the records of all started programs that are still on file, whether alive or not. */
export function processRecords(folders: ProcessFolders): readonly ProcessRecord[] {
  let names: readonly string[];
  try {
    names = readdirSync(folders.processesFolder);
  } catch {
    return [];
  }
  return names
    .filter((name) => name.endsWith(".json"))
    .map((name) => readFileSync(join(folders.processesFolder, name), "utf8"))
    .map((text) => JSON.parse(text) as ProcessRecord);
}

/** Whether the recorded process still runs. Both pid and start time must match. */
export function isAlive(record: ProcessRecord): boolean {
  return startTimeOf(record.pid) === record.startTime;
}

/** Throws with the end of the program's log if it has ended. For use inside a wait. */
export function assertAlive(folders: ProcessFolders, record: ProcessRecord): void {
  if (isAlive(record)) return;
  throw new ClusterError("CLUSTER_STATE", `${record.name} ended\n${logTail(folders, record.name)}`);
}

/**
 * Kills the named programs, or with `all` every process of the cluster but those in `except`. Waits
 * until they are gone, and removes their records. It sends SIGKILL, since a test cluster needs no
 * orderly shutdown.
 */
export async function endProcesses(
  folders: ProcessFolders,
  options:
    | { readonly names: readonly string[] }
    | { readonly all: true; readonly except?: readonly string[] },
): Promise<void> {
  const isEnded = ({ name }: ProcessRecord): boolean =>
    "all" in options ? options.except?.includes(name) !== true : options.names.includes(name);
  const known = processRecords(folders);
  const records = known.filter(isEnded);
  const pids = new Map(records.filter(isAlive).map((record) => [record.pid, record.startTime]));
  if ("all" in options) for (const [pid, start] of markedProcesses(folders)) pids.set(pid, start);
  for (const record of known) if (!isEnded(record) && isAlive(record)) pids.delete(record.pid);
  await killAll(pids);
  for (const record of records) {
    rmSync(join(folders.processesFolder, `${record.name}.json`), { force: true });
  }
}

/** Kills processes named by pid and start time and waits until the kernel has dropped them. */
export async function killAll(pids: ReadonlyMap<number, string>): Promise<void> {
  for (const [pid, start] of pids) {
    if (startTimeOf(pid) !== start) continue;
    try {
      process.kill(pid, "SIGKILL");
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== "ESRCH") throw cause;
    }
  }
  await waitFor(
    async () => {
      const left = [...pids].filter(([pid, start]) => startTimeOf(pid) === start);
      if (left.length === 0) return { done: true, value: undefined };
      return { done: false, why: `still there: ${left.map(([pid]) => pid).join(" ")}` };
    },
    { what: "killed processes to be gone", deadlineMs: 20_000, intervalMs: 20 },
  );
}

/** Returns the start time of a live process, or undefined for a dead one or a zombie. */
export function startTimeOf(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The process name in parentheses may contain any character, so fields are counted after it.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return fields[0] === "Z" || fields[0] === "X" ? undefined : fields[19];
  } catch {
    return undefined;
  }
}

function markedProcesses(folders: ProcessFolders): readonly (readonly [number, string])[] {
  const mark = `${MARK}=${folders.folder}`;
  const found: (readonly [number, string])[] = [];
  for (const name of readdirSync("/proc")) {
    const pid = Number(name);
    if (!Number.isInteger(pid) || pid === process.pid) continue;
    const startTime = startTimeOf(pid);
    if (startTime !== undefined && environOf(pid).includes(mark)) found.push([pid, startTime]);
  }
  return found;
}

function environOf(pid: number): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/environ`, "latin1").split("\0");
  } catch {
    return [];
  }
}

/** The minimal environment for a daemon, without npm's and the user's settings. */
function cleanEnv(): Record<string, string> {
  const { PATH, HOME } = process.env;
  return { PATH: PATH ?? "/usr/sbin:/usr/bin:/sbin:/bin", HOME: HOME ?? "/" };
}
