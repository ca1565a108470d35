// Follows docs/guides/first-operator.md as a reader does: in an empty folder outside the clone, with
// only the framework's packed package. Its dependencies come from the configured npm registry.
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";

import type { Cluster } from "#hack/cluster/index.ts";
import { normalized, readBlocks, stepsOf, type Block } from "#hack/operator/guide.ts";
import { FRAMEWORK } from "#hack/package/framework.ts";
import { writePacked } from "#hack/package/write.ts";
import { ensureHelm } from "#test/integration/release/programs.ts";

const ROOT = join(import.meta.dirname, "..", "..");
const COMMAND_MS = 300_000;

/** All blocks of the tutorial. */
export const BLOCKS = readBlocks(readFileSync(join(ROOT, "docs/guides/first-operator.md"), "utf8"));

/** The blocks of the numbered steps from `first` to `last`. */
export function blocksOfSteps(first: number, last: number): readonly Block[] {
  return BLOCKS.filter(({ section }) => parseInt(section) >= first && parseInt(section) <= last);
}

/** A reader's folder and shell. */
export class Tutorial {
  readonly home: string;
  /** The folder that the first step creates. */
  readonly project: string;
  readonly env: NodeJS.ProcessEnv;

  private constructor(home: string, env: NodeJS.ProcessEnv) {
    this.home = home;
    this.project = join(home, "scheduler");
    this.env = env;
  }

  /** Builds the package, and gives the shell Helm and kubectl for this cluster. */
  static async open(cluster: Cluster): Promise<Tutorial> {
    const programs = [await ensureHelm(), ...cluster.kubectlCommand.slice(0, 1)];
    const home = await mkdtemp(join(tmpdir(), "first-operator-"));
    const { NODE_OPTIONS: _options, PATH = "", ...inherited } = process.env;
    const outside = PATH.split(delimiter).filter((folder) => !folder.startsWith(ROOT));
    const env = {
      ...inherited,
      PACKAGE: await writePacked(ROOT, home, { contents: FRAMEWORK, isChecked: true }),
      KUBECONFIG: cluster.kubeconfigPath,
      PATH: [...[process.execPath, ...programs].map(dirname), ...outside].join(delimiter),
      // npx would leave an installation in the user's cache for each run.
      npm_config_cache: join(home, ".npm"),
      npm_config_prefer_offline: "true",
    };
    return new Tutorial(home, env);
  }

  /** Runs commands and returns their output. Throws with the output if one fails. */
  shell(text: string, cwd = this.project): Promise<string> {
    // If its input is a socket and SHLVL is unset, bash would read rc files.
    const args = ["--norc", "-euo", "pipefail", "-c", `exec 2>&1\n${text}`];
    const options = { cwd, env: this.env, timeout: COMMAND_MS, maxBuffer: 2 ** 24 };
    return new Promise((resolve, reject) => {
      execFile("bash", args, options, (cause, output) => {
        if (cause === null) resolve(output);
        else reject(new Error(`${text}\nfailed:\n${output}`, { cause }));
      });
    });
  }

  /** Writes the files and runs the commands. Throws if a command does not do what the page says. */
  async follow(blocks: readonly Block[]): Promise<void> {
    for (const block of blocks) {
      if (block.language === "sh") await this.#run(block);
      else if (block.language !== "text") await this.write(block.info, block.text);
    }
  }

  async write(path: string, text: string): Promise<void> {
    await mkdir(dirname(join(this.project, path)), { recursive: true });
    await writeFile(join(this.project, path), text);
  }

  async close(): Promise<void> {
    await rm(this.home, { recursive: true });
  }

  async #run(block: Block): Promise<void> {
    const text = block.info === "fails" ? `! ${block.text}` : block.text;
    const output = await this.shell(text, block === BLOCKS[0] ? this.home : this.project);
    const prints = stepsOf(BLOCKS).find((step) => step.block.line === block.line)?.prints;
    if (prints === undefined || normalized(output).endsWith(normalized(prints))) return;
    throw new Error(`line ${block.line} should print:\n${prints}\nbut printed:\n${output}`);
  }
}
