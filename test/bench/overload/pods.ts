// Gives processes the memory limit of a pod, and disks that can be slowed down; see pod.c.
import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { rmdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { ensureHostPrograms } from "#hack/cluster/host-packages.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check, type Say } from "#hack/cluster/run.ts";
import { waitUntil } from "#test/support/wait.ts";

/** The default limit of data pods and gateways, and that which `oaas init` gives a class. */
const LIMIT_BYTES = 512 << 20;
const CGROUPS = "/sys/fs/cgroup";
const COMPILER = { program: "gcc", package: "gcc", purpose: "builds the slow disk" };

/** The surroundings of the processes of one run. */
export class Pods {
  /** The variables that put a process into them. */
  readonly env: Readonly<Record<string, string>>;
  readonly #syncs: string;
  readonly #cgroup: string;

  private constructor(library: string, syncs: string) {
    const isUnified = existsSync(join(CGROUPS, "cgroup.controllers"));
    const own = /^\d+:memory:(.*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1] ?? "";
    // Version 2 gives no limits to the children of a cgroup that has processes.
    const parent = isUnified ? CGROUPS : join(CGROUPS, "memory", own);
    this.#cgroup = join(parent, `oaas-bench-${process.pid}`);
    this.#syncs = syncs;
    mkdirSync(this.#cgroup);
    if (isUnified) writeFileSync(join(this.#cgroup, "cgroup.subtree_control"), "+memory");
    this.env = {
      LD_PRELOAD: library,
      BENCH_SYNCS: syncs,
      BENCH_CGROUP: this.#cgroup,
      BENCH_LIMIT: String(LIMIT_BYTES),
      BENCH_LIMIT_FILE: isUnified ? "memory.max" : "memory.limit_in_bytes",
    };
  }

  /** Builds the library in an empty folder. Throws without root. */
  static async make(folder: string, say: Say): Promise<Pods> {
    if (process.getuid?.() !== 0) throw new Error("the memory limits of pods need root on Linux");
    await ensureHostPrograms(hostRunner, say, [COMPILER]);
    const [source, library] = [join(import.meta.dirname, "pod.c"), join(folder, "pod.so")];
    const flags = ["-std=gnu23", "-shared", "-fPIC"];
    await check(hostRunner, [COMPILER.program, ...flags, "-o", library, source]);
    return new Pods(library, folder);
  }

  /** Adds this time to each sync of the processes, until the returned function is called. */
  slowSyncs(pids: readonly number[], ms: number): () => void {
    const files = pids.map((pid) => join(this.#syncs, String(pid)));
    for (const file of files) writeFileSync(file, String(ms));
    return () => files.forEach((file) => rmSync(file));
  }

  /** Removes the cgroups. Their processes must have been told to end. */
  async remove(): Promise<void> {
    const names = readdirSync(this.#cgroup).filter((name) => /^\d+$/.test(name));
    for (const folder of [...names.map((name) => join(this.#cgroup, name)), this.#cgroup]) {
      const isEmpty = (): boolean => readFileSync(join(folder, "cgroup.procs"), "utf8") === "";
      await waitUntil(isEmpty, { what: `the processes of ${folder} to end`, deadlineMs: 20_000 });
      rmdirSync(folder);
    }
  }
}
