// Asks git which files differ from an earlier commit, including uncommitted and untracked ones.
import type { CommandRunner } from "#hack/cluster/run.ts";

import { ROOT } from "./tree.ts";

const DEFAULT_AGE_HOURS = 8;

/** The files that have changed, with a summary. */
export interface Changes {
  /** Paths below the root; `everything` if there is no history to compare with. */
  readonly files: readonly string[] | "everything";
  /** A one-line summary for the output of the run. */
  readonly summary: string;
}

/**
 * Compares with `since`, or with the newest commit that is over eight hours old. Throws if the
 * history is complete and `since` is not in it, because that is a typing error.
 */
export async function findChanges(
  since: string | undefined,
  nowMs: number,
  runner: CommandRunner,
): Promise<Changes> {
  const git = async (...args: readonly string[]): Promise<string | undefined> => {
    const { code, stdout } = await runner.run(["git", ...args], { cwd: ROOT });
    return code === 0 ? stdout.trim() : undefined;
  };
  // A prefix means that the checkout lies inside another repository.
  if ((await git("rev-parse", "--show-prefix")) !== "") return everything("no git history");
  const isShallow = (await git("rev-parse", "--is-shallow-repository")) === "true";
  if (isShallow && since === undefined) return everything("a shallow clone");
  const before = new Date(nowMs - DEFAULT_AGE_HOURS * 3_600_000).toISOString();
  const base = await (since === undefined
    ? git("rev-list", "-1", `--before=${before}`, "HEAD")
    : git("rev-parse", "--verify", "--quiet", `${since}^{commit}`));
  if (base === undefined || base === "") {
    if (since === undefined) return everything(`no commit is ${DEFAULT_AGE_HOURS} hours old`);
    if (isShallow) return everything(`a shallow clone without ${since}`);
    throw new Error(`git knows no commit ${since}`);
  }
  const tracked = await git("diff", "--name-only", "--no-renames", "-z", base, "--");
  const untracked = await git("ls-files", "--others", "--exclude-standard", "-z");
  if (tracked === undefined || untracked === undefined) return everything("git diff failed");
  const files = `${tracked}\0${untracked}`.split("\0").filter((file) => file !== "");
  return { files, summary: `${files.length} files changed since ${base.slice(0, 8)}` };
}

function everything(reason: string): Changes {
  return { files: "everything", summary: `${reason}: every file counts as changed` };
}
