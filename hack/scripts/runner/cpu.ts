// Measures the CPU time of suites, although two lanes run at once. A batch without a cluster is
// charged with its tree of processes. The programs of a cluster are daemons and belong to no such
// tree, so a batch with a cluster is charged with all other work of the machine. Linux only.
import { readdirSync, readFileSync } from "node:fs";

/** The unit of the times in /proc, which is the same on every architecture that Node supports. */
const TICKS_PER_SECOND = 100;
const SAMPLE_MS = 1_000;

/** A process, and the CPU time of itself and of the children that it has waited for. */
export interface ProcessTime {
  readonly pid: number;
  readonly parent: number;
  readonly cpuSeconds: number;
}

/** The CPU times at one moment. */
export interface Reading {
  readonly atSeconds: number;
  /** The time for which the cores have been busy since the machine started. */
  readonly busySeconds: number;
  readonly processes: readonly ProcessTime[];
}

/** The CPU time that one batch has used. */
export interface Account {
  /** Takes a reading, and returns the CPU time of the last `seconds`. */
  cpuSecondsOfLast(seconds: number): number;
  close(): void;
}

interface Track {
  /** The root of the batch's processes. Undefined for a batch with a cluster. */
  readonly pid: number | undefined;
  /** The CPU time of the tree at the last reading. */
  treeSeconds: number;
  /** The time that was charged at each reading. */
  readonly charges: { readonly atSeconds: number; readonly cpuSeconds: number }[];
}

/** Divides the CPU time between two readings among the open accounts. */
export class CpuMeter {
  readonly #read: () => Reading;
  readonly #tracks = new Set<Track>();
  /** The value of the last reading. */
  #busySeconds = 0;

  constructor(read: () => Reading = readProc) {
    this.#read = read;
  }

  /** Opens the account of the process `pid` and its descendants; without `pid`, of a cluster. */
  open(pid?: number): Account {
    this.#charge();
    const track: Track = { pid, treeSeconds: 0, charges: [] };
    this.#tracks.add(track);
    const timer = setInterval(() => this.#charge(), SAMPLE_MS).unref();
    return {
      cpuSecondsOfLast: (seconds) => {
        const sinceSeconds = this.#charge() - seconds;
        const recent = track.charges.filter(({ atSeconds }) => atSeconds > sinceSeconds);
        return Math.max(0, sum(recent));
      },
      close: () => {
        clearInterval(timer);
        this.#tracks.delete(track);
      },
    };
  }

  /** Returns the time of the reading. */
  #charge(): number {
    const { atSeconds, busySeconds, processes } = this.#read();
    const children = Map.groupBy(processes, ({ parent }) => parent);
    const treeOf = (root: ProcessTime): readonly ProcessTime[] => [
      root,
      ...(children.get(root.pid) ?? []).flatMap(treeOf),
    ];
    let restSeconds = busySeconds - this.#busySeconds;
    this.#busySeconds = busySeconds;
    for (const track of this.#tracks) {
      if (track.pid === undefined) continue;
      const treeSeconds = sum(processes.filter(({ pid }) => pid === track.pid).flatMap(treeOf));
      // The sum falls when a process leaves the tree as an orphan, and when the root has ended.
      const cpuSeconds = Math.max(0, treeSeconds - track.treeSeconds);
      track.treeSeconds = treeSeconds;
      track.charges.push({ atSeconds, cpuSeconds });
      restSeconds -= cpuSeconds;
    }
    for (const { pid, charges } of this.#tracks) {
      if (pid === undefined) charges.push({ atSeconds, cpuSeconds: restSeconds });
    }
    return atSeconds;
  }
}

function sum(times: readonly { readonly cpuSeconds: number }[]): number {
  return times.reduce((total, { cpuSeconds }) => total + cpuSeconds, 0);
}

/** See proc_stat(5) and proc_pid_stat(5). */
function readProc(): Reading {
  const machine = readFileSync("/proc/stat", "utf8").split(/\s+/, 8).slice(1);
  // The fourth and the fifth number are idle time.
  const busySeconds = secondsOf(machine.toSpliced(3, 2));
  const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  return { atSeconds: performance.now() / 1000, busySeconds, processes: pids.flatMap(readProcess) };
}

function readProcess(pid: string): readonly ProcessTime[] {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The name of the program is the second field, and may contain spaces and parentheses.
    const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
    const cpuSeconds = secondsOf(fields.slice(11, 15));
    return [{ pid: Number(pid), parent: Number(fields[1]), cpuSeconds }];
  } catch (cause) {
    // The process has ended since the listing, or /proc hides those of other users.
    const { code = "" } = cause as NodeJS.ErrnoException;
    if (["ENOENT", "ESRCH", "EPERM", "EACCES"].includes(code)) return [];
    throw cause;
  }
}

function secondsOf(ticks: readonly string[]): number {
  return ticks.reduce((total, count) => total + Number(count), 0) / TICKS_PER_SECOND;
}
