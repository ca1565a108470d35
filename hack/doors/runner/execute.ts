// Starts the programs of batches, and owns the shared cluster of the e2e suites.
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";

import { errorMessage } from "#api/base/index.ts";
import { removeClustersOf } from "#hack/cluster/index.ts";

import { keepE2eLogs, removeE2eCluster } from "../e2e-cluster.ts";
import { jestArguments } from "../jest.ts";
import { runNode } from "../run-node.ts";
import type { Need, Unmet } from "./needs.ts";
import type { Batch } from "./schedule.ts";
import { tallyCheck, tallyJest, type Counts } from "./tally.ts";
import { ROOT } from "./tree.ts";

const REPORTS = join(ROOT, ".build", "reports");
const PREPARE = "hack/doors/runner/prepare.ts";
/** Jest waits for whatever a failed test has left open, perhaps for ever. */
const LINGER_MS = 30_000;
/** Marks the clusters that tests start as this run's. */
const OWNER = `test-${process.pid}`;

/** The programs of one run. All of them are stopped when `ended` aborts. */
export class Executor {
  /** Failures outside of any suite. */
  readonly failures: string[] = [];
  readonly #ended: AbortSignal;
  /**
   * `down`: this run has no shared cluster. `up`: it is ready. `broken`: it did not start, and is
   * not tried again. Only the e2e lane and {@link close} change it.
   */
  #cluster: "down" | "up" | "broken" = "down";

  constructor(ended: AbortSignal) {
    this.#ended = ended;
    mkdirSync(REPORTS, { recursive: true });
  }

  /** Installs and builds what it can; returns the needs that stay unmet. */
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
  async run(batch: Batch, isQuiet: boolean): Promise<Counts | undefined> {
    const [{ name, cluster }] = batch.suites;
    if (cluster === "shared" && !(await this.#startCluster())) return undefined;
    // Two clusters at once would overload a small machine.
    if (cluster === "own" || cluster === "none") await this.#removeCluster();
    const counts = await this.#runProgram(batch, isQuiet);
    if (cluster === "shared" && counts.failed > 0) await this.#keepLogs(basename(name));
    return counts;
  }

  /** Removes the shared cluster, and those that interrupted tests have left. */
  async close(): Promise<void> {
    await this.#removeCluster();
    if (this.#ended.aborted) await this.#attempt(() => removeClustersOf(OWNER));
  }

  async #runProgram({ suites }: Batch, isQuiet: boolean): Promise<Counts> {
    const [{ name, step, command }] = suites;
    const running = { ended: this.#ended, isQuiet };
    if (command.kind === "node") return tallyCheck(name, await runNode(command.args, running));
    const path = join(REPORTS, `${name.replaceAll("/", "-")}.json`);
    rmSync(path, { force: true });
    const files = suites.flatMap(({ command: one }) => (one.kind === "jest" ? one.file : []) ?? []);
    const paths = files.length === 0 ? [] : ["--runTestsByPath", ...files];
    const args = jestArguments([command.project], ["--json", `--outputFile=${path}`, ...paths]);
    const exitCode = await runNode(args, {
      ...running,
      env: { OAAS_CLUSTER_OWNER: OWNER },
      last: { path, lingerMs: LINGER_MS },
    });
    const report = existsSync(path) ? readFileSync(path, "utf8") : undefined;
    return tallyJest({ step, files, exitCode, report, root: ROOT });
  }

  async #startCluster(): Promise<boolean> {
    if (this.#cluster !== "down") return this.#cluster === "up";
    const code = await runNode([PREPARE, "up"], { ended: this.#ended });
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
