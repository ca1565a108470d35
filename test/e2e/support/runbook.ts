// Runs the commands of a page in docs/runbooks or docs/guides exactly as written, so that page and
// test cannot differ.
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import type { Cluster } from "#hack/cluster/index.ts";

const DOCS = join(import.meta.dirname, "..", "..", "..", "docs");
const OAAS = join(DOCS, "..", "bin", "oaas.mjs");
const LIMIT_MS = 330_000;

/** One runbook page. */
export interface Runbook {
  /**
   * Runs the one block that begins with `start`, with its placeholders (words in capitals) replaced
   * by `values`, and returns its output. Throws if a placeholder has no value, if a value has no
   * placeholder, or if a command fails.
   */
  run(start: string, values?: Readonly<Record<string, string>>): Promise<string>;
}

/** The page `name` of docs/runbooks, whose `kubectl` is that of this cluster. */
export async function openRunbook(name: string, cluster: Cluster): Promise<Runbook> {
  return await openPage(`runbooks/${name}`, cluster);
}

/** Like {@link openRunbook}, for a page of docs/guides. Its commands run in the folder `cwd`. */
export async function openGuide(name: string, cluster: Cluster, cwd?: string): Promise<Runbook> {
  return await openPage(`guides/${name}`, cluster, cwd);
}

async function openPage(name: string, cluster: Cluster, cwd?: string): Promise<Runbook> {
  const blocks = commandBlocks(await readFile(join(DOCS, `${name}.md`), "utf8"));
  const kubectl = cluster.kubectlCommand.map((part) => `'${part}'`).join(" ");
  const prelude = [
    "set -euo pipefail",
    `kubectl() { command ${kubectl} "$@"; }`,
    `oaas() { '${process.execPath}' '${OAAS}' "$@"; }\n`,
  ].join("\n");
  return {
    run: async (start, values = {}) => {
      const found = blocks.filter((block) => block.startsWith(start));
      const [block] = found;
      if (block === undefined || found.length > 1) {
        throw new Error(`${name}.md has ${found.length} blocks that begin with ${start}`);
      }
      const script = prelude + fillIn(block, values);
      const env = { ...process.env, KUBECONFIG: cluster.kubeconfigPath };
      const options = { env, cwd, timeout: LIMIT_MS };
      const running = promisify(execFile)("bash", ["--norc", "-c", script], options);
      running.child.stdin?.end();
      return (await running).stdout;
    },
  };
}

/** The fenced blocks of a page, without the indentation of the list that they stand in. */
export function commandBlocks(markdown: string): readonly string[] {
  return [...markdown.matchAll(/^( *)```[a-z]*\n([^]*?)^ *```$/gm)].map(
    ([, indent = "", text = ""]) => text.replaceAll(new RegExp(`^${indent}`, "gm"), ""),
  );
}

/** `block` with every placeholder replaced; see {@link Runbook.run}. */
export function fillIn(block: string, values: Readonly<Record<string, string>>): string {
  const left = new Set(Object.keys(values));
  const text = block.replaceAll(/(?<![\w"$.])[A-Z]{2,}(?![\w"])/g, (word) => {
    if (word === "EOF") return word;
    const value = values[word];
    if (value === undefined) throw new Error(`no value for ${word} in: ${block}`);
    left.delete(word);
    return value;
  });
  if (left.size > 0) throw new Error(`no place for ${[...left].join(", ")} in: ${block}`);
  return text;
}
