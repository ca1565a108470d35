// Starts the programs of batches, and owns the shared cluster of the e2e suites.
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";

import { errorMessage } from "#api/base/index.ts";
import { removeClustersOf } from "#hack/cluster/index.ts";

import { keepE2eLogs, removeE2eCluster } from "../deploy/e2e-cluster.ts";
import { runNode } from "../process/run-node.ts";
import { REPORTS, runBatch, type BatchOptions, type Report } from "./batch.ts";
import { CpuMeter, type Account } from "./cpu.ts";
import type { Need, Unmet } from "./needs.ts";
import type { Batch } from "./schedule.ts";
import type { Counts } from "./tally.ts";

const PREPARE = "hack/scripts/runner/prepare.ts";
const TIMER_MS_MAX = 2 ** 31 - 1;
/** Marks the clusters that tests start as this run's. */
const OWNER = `test-${process.pid}`;

/** The programs of one run. All of them are stopped when `ended` aborts. */
export class Executor {
  /** Failures outside of any suite. */
  readonly failures: string[] = [];
  readonly #ended: AbortSignal;
  readonly #meter = new CpuMeter();
  /** The images that the shared cluster gets. */
  readonly #images: readonly string[];
  /**
   * `down`: this run has no shared cluster. `up`: it is ready. `broken`: it did not start, and is
   * not tried again. Only the first lane and {@link close} change it.
   */
  #cluster: "down" | "up" | "broken" = "down";
  /** Set once a batch was stopped at its time limit. */
  #hasOverrun = false;

  constructor(ended: AbortSignal, images: readonly string[]) {
    this.#ended = ended;
    this.#images = images;
    mkdirSync(REPORTS, { recursive: true });
  }

  /** Installs and builds the prerequisites where possible, and returns those that stay unmet. */
  async provide(needs: readonly Need[]): Promise<Unmet> {
    if (needs.length === 0) return {};
    const path = join(REPORTS, "needs.json");
    rmSync(path, { force: true });
    const code = await runNode([PREPARE, "needs", path, ...needs], { ended: this.#ended });
    if (code === 0) return JSON.parse(readFileSync(path, "utf8")) as Unmet;
    this.failures.push(`prepare: ended with code ${code}`);
    return {};
  }

  /** Undefined if the batch could not run because the shared cluster did not start. */
  async run(batch: Batch, isFirstLane: boolean, report: Report): Promise<Counts | undefined> {
    const [{ name, cluster }] = batch.suites;
    const limitMs = Math.min(Math.ceil(batch.limitSeconds * 1000), TIMER_MS_MAX);
    const overrun = AbortSignal.timeout(limitMs);
    if (cluster === "shared" && !(await this.#startCluster())) return undefined;
    // Two clusters at once would overload a small machine, and an idle one slows down the tests.
    if (isFirstLane && cluster !== "shared") await this.#removeCluster();
    const ended = AbortSignal.any([this.#ended, overrun]);
    const env = { OAAS_CLUSTER_OWNER: OWNER };
    // Only the first lane prints while it runs.
    const counts = await this.#measure(batch, { ended, isQuiet: !isFirstLane, env }, report);
    if (cluster === "shared" && counts.failed > 0) await this.#keepLogs(basename(name));
    this.#hasOverrun ||= overrun.aborted;
    // A stopped suite may have left nodes switched off.
    if (overrun.aborted && cluster === "shared") await this.#removeCluster();
    return counts;
  }

  /** Removes the shared cluster, and those that interrupted tests have left. */
  async close(): Promise<void> {
    await this.#removeCluster();
    if (this.#ended.aborted || this.#hasOverrun) await this.#attempt(() => removeClustersOf(OWNER));
  }

  /** Runs the batch, and adds the CPU time to each verdict. */
  async #measure(batch: Batch, options: BatchOptions, report: Report): Promise<Counts> {
    if (process.platform !== "linux") return await runBatch(batch.suites, options, report);
    const [{ cluster }] = batch.suites;
    let account: Account | undefined;
    const onStart = (pid: number): void => {
      account = this.#meter.open(cluster === undefined ? pid : undefined);
    };
    try {
      return await runBatch(batch.suites, { ...options, onStart }, (suite, verdict) => {
        const cpuSeconds = account?.cpuSecondsOfLast(verdict.seconds) ?? 0;
        report(suite, { ...verdict, cpuSeconds });
      });
    } finally {
      account?.close();
    }
  }

  async #startCluster(): Promise<boolean> {
    if (this.#cluster !== "down") return this.#cluster === "up";
    const code = await runNode([PREPARE, "up", ...this.#images], { ended: this.#ended });
    this.#cluster = code === 0 ? "up" : "broken";
    if (code === 0) return true;
    this.failures.push("cluster of e2e: it did not start, see above");
    await this.#keepLogs("start");
    await this.#attempt(removeE2eCluster);
    return false;
  }

  async #removeCluster(): Promise<void> {
    if (this.#cluster !== "up") return;
    this.#cluster = "down";
    await this.#attempt(removeE2eCluster);
  }

  async #keepLogs(name: string): Promise<void> {
    if (!this.#ended.aborted) await this.#attempt(() => keepE2eLogs(`e2e-${name}`));
  }

  async #attempt(act: () => Promise<unknown>): Promise<void> {
    try {
      await act();
    } catch (cause) {
      this.failures.push(`cluster of e2e: ${errorMessage(cause)}`);
    }
  }
}
