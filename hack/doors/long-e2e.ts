// Which long end-to-end tests `npm test` runs: those whose area has changed, at most two. All
// others of test/e2e always run. `npm run e2e -- NAME` runs one, `npm run e2e -- all` every test.
import { basename, join } from "node:path";

import { hostRunner } from "#hack/cluster/run-host.ts";
import type { CommandRunner } from "#hack/cluster/run.ts";

/** An end-to-end test that is too long for every run. */
export interface LongTest {
  /** File `test/e2e/NAME.test.ts`. */
  readonly name: string;
  /** Files or folders whose change makes it run. */
  readonly areas: readonly string[];
  /** A shorter test of the same thing, which always runs unless this one does. */
  readonly shortForm?: string;
  /** It brings up a cluster by itself and needs none from the door. */
  readonly hasOwnCluster?: true;
  /** It uses neither a cluster nor its programs, and `npm test` never runs it. */
  readonly isStandalone?: true;
}

/** What claims rest on. */
const STORAGE = [
  ...["workloads/csi-driver", "workloads/mds", "workloads/rawstor", "workloads/ost"],
  ...["controllers/rawstor-volume", "operators/rawstor", "config/csi"],
];

const BACKUPS = ["controllers/odgm-backup", "workloads/odgm/archive", "workloads/odgm/backup"];

/** The long tests. */
export const LONG_TESTS: readonly LongTest[] = [
  {
    name: "grid",
    areas: ["workloads/odgm", "workloads/gateway/calls", "controllers/odgm-collection"],
    shortForm: "raft",
  },
  { name: "claim", areas: STORAGE },
  { name: "handover", areas: STORAGE },
  { name: "claim-database", areas: STORAGE },
  {
    name: "code",
    areas: ["workloads/runner", "workloads/sdk", "api/workload/runner.ts", "api/workload/code.ts"],
  },
  { name: "class-suite", areas: ["workloads/sdk/classes", "test/support/class-suite"] },
  { name: "stock-kernel", areas: [], hasOwnCluster: true, isStandalone: true },
  { name: "oaas", areas: ["cli", "bin"] },
  { name: "release", areas: ["hack/release", "hack/images/push"], hasOwnCluster: true },
  { name: "argocd", areas: ["config/argocd"], hasOwnCluster: true },
  {
    name: "upgrade",
    areas: ["crds", "api/proto", "config/operators", "docs/guides/upgrade.md"],
    hasOwnCluster: true,
  },
  { name: "restore", areas: BACKUPS, hasOwnCluster: true },
  {
    name: "calls",
    areas: ["workloads/gateway/calls", "workloads/odgm/invoke", "workloads/platform/functions"],
  },
  {
    name: "ost-target",
    areas: ["controllers/ost-target", "workloads/ost", "workloads/core/rawstor/ost", "api/rawstor"],
  },
  {
    name: "deletion",
    areas: ["controllers/runtime", "controllers/odgm-collection/plan", "docs/runbooks"],
  },
  { name: "backup", areas: BACKUPS },
  { name: "disaster", areas: [...BACKUPS, "workloads/core/grid/backup"] },
  { name: "goals", areas: ["controllers/class-runtime/plan/goals", "operators/oaas/goals"] },
  { name: "scale-to-zero", areas: ["operators/oaas/zero", "api/workload/function-use.ts"] },
  { name: "tenants", areas: ["operators/oaas", "api/workload/class-address.ts"] },
  {
    name: "outage",
    areas: ["config", "controllers/class-runtime/status", "controllers/environment"],
  },
];

/** What a run leaves out, and why. */
export interface Selection {
  readonly run: readonly string[];
  readonly leftOut: readonly { readonly name: string; readonly why: string }[];
}

/** Whether these arguments of `npm run e2e` name only tests that bring up their own clusters. */
export function needNoCluster(args: readonly string[]): boolean {
  return nameOnly(args, ({ hasOwnCluster }) => hasOwnCluster === true);
}

/** Whether these arguments name only tests that need none of the programs of a cluster. */
export function areStandalone(args: readonly string[]): boolean {
  return nameOnly(args, ({ isStandalone }) => isStandalone === true);
}

function nameOnly(args: readonly string[], isWanted: (test: LongTest) => boolean): boolean {
  const own = LONG_TESTS.filter(isWanted).map(({ name }) => name);
  const paths = args.filter((arg) => !arg.startsWith("-"));
  const names = paths.map((path) => basename(path, ".test.ts"));
  return names.length > 0 && names.every((name) => own.includes(name));
}

const RUN_MAX = 2;
/** Changes up to so long before the newest commit count as one piece of work. */
const WORK_HOURS = 4;
const ROOT = join(import.meta.dirname, "..", "..");

/** The long tests to run for these changed files: those with the most changes in their area. */
export function selectLongTests(
  changed: readonly string[],
  tests: readonly LongTest[] = LONG_TESTS,
): Selection {
  const touches = ({ name, areas }: LongTest): number =>
    changed.filter(
      (file) =>
        file === `test/e2e/${name}.test.ts` ||
        areas.some((area) => file === area || file.startsWith(`${area}/`)),
    ).length;
  const touched = tests
    .filter(({ isStandalone }) => isStandalone !== true)
    .map((test) => ({ name: test.name, count: touches(test) }))
    .toSorted((a, b) => b.count - a.count);
  const run = touched
    .filter(({ count }) => count > 0)
    .slice(0, RUN_MAX)
    .map(({ name }) => name);
  const leftOut = touched
    .filter(({ name }) => !run.includes(name))
    .map(({ name, count }) => ({
      name,
      why: count === 0 ? "nothing in its area has changed" : `${RUN_MAX} others had more changes`,
    }));
  const covered = tests.flatMap(({ name, shortForm }) =>
    shortForm !== undefined && run.includes(name)
      ? [{ name: shortForm, why: `${name} is its long form` }]
      : [],
  );
  const standalone = tests
    .filter(({ isStandalone }) => isStandalone === true)
    .map(({ name }) => ({ name, why: "it runs only when asked for" }));
  return { run, leftOut: [...leftOut, ...covered, ...standalone] };
}

/**
 * Files that differ from the newest commit that is four hours older than the last one, or from the
 * revision OAAS_E2E_SINCE. Without such a commit (a shallow clone) every file counts as changed.
 */
export async function changedFiles(
  since: string | undefined = process.env["OAAS_E2E_SINCE"],
  runner: CommandRunner = hostRunner,
): Promise<readonly string[]> {
  const git = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout } = await runner.run(["git", ...args], { cwd: ROOT });
    return code === 0 ? stdout.trim() : "";
  };
  const newest = Number(await git("log", "-1", "--format=%ct"));
  const before = `--before=${newest - WORK_HOURS * 3600}`;
  const base = since ?? (await git("rev-list", "-1", before, "HEAD"));
  const files = base === "" ? await git("ls-files") : await git("diff", "--name-only", base);
  const fresh = await git("ls-files", "--others", "--exclude-standard");
  return `${files}\n${fresh}`.split("\n").filter((file) => file !== "");
}

/** Jest's argument that leaves tests out, as `npm test` does; tells which ones. */
export async function leaveOutLongTests(say: (line: string) => void): Promise<readonly string[]> {
  const { run, leftOut } = selectLongTests(await changedFiles());
  if (run.length > 0) say(`long tests of changed areas: ${run.join(", ")}`);
  for (const { name, why } of leftOut) say(`left out: npm run e2e -- ${name} (${why})`);
  if (leftOut.length === 0) return [];
  const names = leftOut.map(({ name }) => name).join("|");
  return [`--testPathIgnorePatterns=/test/e2e/(${names})\\.test`];
}
