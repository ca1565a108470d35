// Event loop and memory of the programs under test, as probe.ts and the kernel report them.
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { createInterface } from "node:readline";

import { cpuSeconds, ownMemoryMb } from "../operator/proc.ts";

const SAMPLE_MS = 100;

/** The kinds of programs. `member` is a data pod, and `job` a backup or restore. */
export type Role = "member" | "gateway" | "runner" | "job";

/** One line from a probe. */
export interface ProbeReport {
  readonly pid: number;
  readonly parent: number;
  /** The longest delay of the event loop since the previous report. */
  readonly turnMs: number;
  readonly heapBytes: number;
  /** The heap was measured right after a full garbage collection. */
  readonly isCollected: boolean;
}

/** The highest values of any process of one role. MB are 10^6 bytes. */
export interface Peaks {
  turnMs: number;
  heapMb: number;
  /** Resident memory without the pages of files, which the kernel can take back. */
  memoryMb: number;
}

/** The memory use of one process after a full garbage collection. */
export interface Footprint {
  readonly role: Role;
  readonly pid: number;
  readonly heapMb: number;
  readonly memoryMb: number;
}

interface Watched {
  readonly role: Role;
  /** Set by the first report of the process. */
  socket?: Socket;
  /** Set by `collect` until the report arrives. */
  onCollected?: (heapBytes: number) => void;
}

/** The server to which all probes report. */
export class Probes {
  readonly #server = createServer((socket) => this.#accept(socket));
  readonly #watched = new Map<number, Watched>();
  readonly #timer = setInterval(() => this.#sample(), SAMPLE_MS);
  #peaks = new Map<Role, Peaks>();

  /** Starts listening, and returns the environment of a probed program. */
  async listen(): Promise<Readonly<Record<string, string>>> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return { BENCH_PROBE_PORT: String((this.#server.address() as AddressInfo).port) };
  }

  /** Says which role a process and its children have. Other processes count as members. */
  watch(pid: number, role: Role): void {
    this.#watched.set(pid, { role });
  }

  /** The peaks since the previous call. */
  takePeaks(): ReadonlyMap<Role, Peaks> {
    this.#sample();
    const peaks = this.#peaks;
    this.#peaks = new Map();
    return peaks;
  }

  /** The CPU seconds that the running processes of a role have used together. */
  cpuSecondsOf(role: Role): number {
    const own = [...this.#watched].filter(([, watched]) => watched.role === role);
    return own.reduce((sum, [pid]) => sum + cpuSeconds(pid), 0);
  }

  /** Has every process collect its garbage, one after the other. */
  async collect(): Promise<readonly Footprint[]> {
    const footprints: Footprint[] = [];
    for (const [pid, watched] of this.#watched) {
      const { role, socket } = watched;
      if (socket === undefined || role === "job") continue;
      const heapBytes = await new Promise<number>((resolve) => {
        watched.onCollected = resolve;
        socket.write("\n");
      });
      footprints.push({ role, pid, heapMb: heapBytes / 1e6, memoryMb: ownMemoryMb(pid) ?? 0 });
    }
    return footprints;
  }

  close(): void {
    clearInterval(this.#timer);
    this.#server.close();
  }

  #accept(socket: Socket): void {
    let pid = 0;
    // A process that is killed resets its connection. The cluster reports unexpected ends.
    const forget = (): void => void this.#watched.delete(pid);
    socket.on("close", forget);
    const lines = createInterface({ input: socket }).on("error", forget);
    lines.on("line", (line) => {
      const report = JSON.parse(line) as ProbeReport;
      pid = report.pid;
      const role = this.#watched.get(report.parent)?.role ?? "member";
      const watched: Watched = this.#watched.get(pid) ?? { role };
      watched.socket = socket;
      this.#watched.set(pid, watched);
      const peaks = this.#peaksOf(watched.role);
      peaks.turnMs = Math.max(peaks.turnMs, report.turnMs);
      peaks.heapMb = Math.max(peaks.heapMb, report.heapBytes / 1e6);
      if (report.isCollected) watched.onCollected?.(report.heapBytes);
    });
  }

  /** Reads from the kernel, which also answers while a process is blocked. */
  #sample(): void {
    for (const [pid, { role }] of this.#watched) {
      const memoryMb = ownMemoryMb(pid);
      if (memoryMb === undefined) this.#watched.delete(pid);
      else this.#peaksOf(role).memoryMb = Math.max(this.#peaksOf(role).memoryMb, memoryMb);
    }
  }

  #peaksOf(role: Role): Peaks {
    const peaks = this.#peaks.get(role) ?? { turnMs: 0, heapMb: 0, memoryMb: 0 };
    this.#peaks.set(role, peaks);
    return peaks;
  }
}
