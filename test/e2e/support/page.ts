// Follows a page as its reader would: saves its files, makes its edits, runs its commands on a
// cluster, and compares what they print with what the page shows.
//
//   ```yaml NAME   a file            ```sh          commands; a `text` block after it is their output
//   ```diff NAME   an edit of it     ```sh repeat   commands that the reader repeats until they agree
//                                    ```sh setup    commands for which the test's cluster stands in
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";

import { readBlocks, stepsOf, type Block, type Step } from "#hack/operator/guide.ts";
import { startDaemon } from "#test/support/daemon.ts";
import { freePorts } from "#test/support/free-ports.ts";

import type { Kube } from "./kube.ts";
import { logsOf } from "./own-cluster.ts";
import { openWorld } from "./world.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const FORWARD = "kubectl port-forward -n oaas-system service/gateway 8080 >/dev/null &\n";
const COMMAND_LIMIT_MS = 330_000;
const REPEAT_LIMIT_MS = 90_000;

/** Where a page is followed. */
export interface Reader {
  /** Its namespace stands in for `default`. */
  readonly kube: Kube;
  /** The folder for the page's files, in which the commands run. */
  readonly cwd: string;
  /** Whether the commands below a heading are run; by default all are. Files are always written. */
  readonly runs?: (section: string) => boolean;
}

/** An empty namespace of the shared cluster, and an empty folder. */
export async function openReader(namespace: string): Promise<Reader & AsyncDisposable> {
  const world = await openWorld(namespace);
  const cwd = await mkdtemp(join(tmpdir(), `${namespace}-`));
  const dispose = async (): Promise<void> => {
    await rm(cwd, { recursive: true, force: true });
    await world.dispose();
  };
  return { kube: world.kube, cwd, [Symbol.asyncDispose]: dispose };
}

/**
 * Follows the page at `path`, relative to the repository. Throws if a command fails, and at the end
 * with every output that differs from the page.
 */
export async function followPage(path: string, reader: Reader): Promise<void> {
  const markdown = await readFile(join(ROOT, path), "utf8");
  const blocks = readBlocks(markdown.replaceAll(".default.svc", `.${reader.kube.namespace}.svc`));
  const steps = new Map(stepsOf(blocks).map((step) => [step.block, step]));
  await using shell = new Shell(reader);
  const differences: string[] = [];
  let compared = 0;
  for (const block of blocks) {
    await save(block, reader.cwd);
    const step = steps.get(block);
    if (step === undefined || block.info === "setup") continue;
    if (reader.runs?.(block.section) === false) continue;
    const printed = await shell.run(step);
    if (step.prints === undefined) continue;
    compared += 1;
    if (!agree(printed, step.prints)) {
      differences.push(`${path}:${block.line} shows\n${step.prints}but it prints\n${printed}`);
    }
  }
  if (compared === 0) throw new Error(`${path} shows no output to compare`);
  if (differences.length > 0) throw new Error(differences.join("\n"));
}

/**
 * All cells must agree in their text and their position, except for ages, which are in the last
 * column, and for the hashes in names, which depend on the namespace.
 */
function agree(printed: string, shown: string): boolean {
  const stable = (text: string): string =>
    text
      .trimEnd()
      .replaceAll(/(?<= {3})(\d+[smh])+$/gm, "AGE")
      .replaceAll(/-[0-9a-f]{8}\b/g, "-HASH");
  return stable(printed) === stable(shown);
}

async function save({ language, info, text, line }: Block, cwd: string): Promise<void> {
  if (info === "") return;
  const path = join(cwd, info);
  if (language === "yaml") await writeFile(path, text);
  if (language !== "diff") return;
  const without = (sign: string): string =>
    text.replaceAll(new RegExp(`^[${sign}].*\n`, "gm"), "").replaceAll(/^./gm, "");
  const parts = (await readFile(path, "utf8")).split(without("+"));
  if (parts.length !== 2) throw new Error(`the edit in line ${line} does not fit ${info} once`);
  await writeFile(path, parts.join(without("-")));
}

/** Runs commands with the cluster's kubectl. A free port stands in for the forwarded port 8080. */
class Shell {
  readonly #reader: Reader;
  #forward: { readonly port: number; readonly stop: () => Promise<void> } | undefined;

  constructor(reader: Reader) {
    this.#reader = reader;
  }

  /** Returns what the step printed last. */
  async run({ block, prints }: Step): Promise<string> {
    if (block.text.includes(FORWARD)) this.#forward ??= await this.#startForward();
    const script = block.text
      .replace(FORWARD, "")
      .replaceAll("localhost:8080", `127.0.0.1:${this.#forward?.port ?? 0}`);
    const startedMs = performance.now();
    for (;;) {
      const printed = await this.#bash(script);
      const isLate = performance.now() - startedMs > REPEAT_LIMIT_MS;
      if (block.info !== "repeat" || agree(printed, prints ?? printed) || isLate) return printed;
      await delay(500);
    }
  }

  async #bash(script: string): Promise<string> {
    const { kube, cwd } = this.#reader;
    const kubectl = kube.cluster.kubectlCommand.map((part) => `'${part}'`).join(" ");
    const prelude = `set -eu\nkubectl() { command ${kubectl} -n ${kube.namespace} "$@"; }\n`;
    const env = { ...process.env, KUBECONFIG: kube.cluster.kubeconfigPath };
    const options = { env, cwd, timeout: COMMAND_LIMIT_MS };
    const running = promisify(execFile)("bash", ["--norc", "-c", prelude + script], options);
    running.child.stdin?.end();
    return (await running).stdout;
  }

  async #startForward() {
    const { cluster, namespace } = this.#reader.kube;
    const [port = 0] = await freePorts(1);
    const [program = "kubectl", ...leading] = cluster.kubectlCommand;
    const words = FORWARD.split(" ").slice(1, -3);
    const stop = await startDaemon({
      argv: [program, ...leading, ...words, `${port}:8080`],
      env: { KUBECONFIG: cluster.kubeconfigPath },
      logPath: join(logsOf(cluster), `port-forward-${namespace}.log`),
      host: "127.0.0.1",
      port,
    });
    return { port, stop };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#forward?.stop();
  }
}
