// The slow preparations of `npm test`, as a program of their own so that a signal can end them.
// `needs REPORT NEED...` installs or builds what it can, and writes the unmet needs to REPORT as
// JSON. `up IMAGE...` starts the shared cluster of the e2e suites with these images.
import { existsSync, readFileSync, writeFileSync } from "node:fs";

import { errorMessage } from "#api/base/index.ts";
import { ensureBinaries } from "#hack/cluster/build/binaries.ts";
import { provideFirewall } from "#hack/cluster/engines/local/firewall.ts";
import { missingPrivilege } from "#hack/cluster/engines/local/privileges.ts";
import { findInPath } from "#hack/cluster/in-path.ts";
import { chooseEngine } from "#hack/cluster/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import { provideEngine } from "../deploy/cluster-obstacle.ts";
import { bringUpE2eCluster } from "../deploy/e2e-cluster.ts";
import type { HostProgram } from "../../cluster/host-packages.ts";
import {
  BROWSER_PROGRAMS,
  CLUSTER_PROGRAMS,
  ensureHostPrograms,
  PGBACKREST_PROGRAMS,
  PYTHON_PROGRAMS,
  QEMU_PROGRAMS,
  STORAGE_PROGRAMS,
  TRACE_PROGRAMS,
} from "../../cluster/host-packages.ts";
import type { Need } from "./needs.ts";
import { ROOT } from "./tree.ts";

const FIRST_RELEASE = "c029429";

/** The provider of each prerequisite. A provider throws if it cannot meet its prerequisite. */
const PROVIDERS: Readonly<Record<Need, () => Promise<void> | void>> = {
  async cluster() {
    const engine = (await chooseEngine({ say })).name;
    const obstacle = await provideEngine(engine, say);
    if (obstacle !== undefined) throw new Error(obstacle);
    if (engine === "local") await provideFirewall(hostRunner, say);
    await install(STORAGE_PROGRAMS);
  },
  async "control-plane"() {
    check(process.platform === "linux", "they run on Linux only");
    await ensureBinaries(hostRunner, say, ["kube", "etcd"]);
  },
  async mounts() {
    const missing = missingPrivilege();
    if (missing !== undefined) throw new Error(missing);
    await install([...CLUSTER_PROGRAMS, ...STORAGE_PROGRAMS]);
  },
  async namespaces() {
    const kinds = ["--map-root-user", "--net", "--pid", "--fork", "--mount-proc"];
    const { code, stderr } = await hostRunner.run(["unshare", ...kinds, "true"]);
    check(code === 0, stderr.trim());
    await install(CLUSTER_PROGRAMS.filter(({ program }) => program === "ip"));
  },
  go: () => check(findInPath("go") !== undefined, "go is not in PATH"),
  python: () => install(PYTHON_PROGRAMS),
  strace: () => install(TRACE_PROGRAMS),
  qemu: () => install(QEMU_PROGRAMS),
  pgbackrest: () => install(PGBACKREST_PROGRAMS),
  micromamba: () => check(findInPath("micromamba") !== undefined, "micromamba is not in PATH"),
  apt: () => check(findInPath("apt-get") !== undefined, "apt-get is not in PATH"),
  chromium: () => install(BROWSER_PROGRAMS),
  async history() {
    const { code } = await hostRunner.run(["git", "cat-file", "-e", FIRST_RELEASE], { cwd: ROOT });
    check(code === 0, `git does not know ${FIRST_RELEASE}; use a full clone`);
  },
  debian() {
    const path = "/etc/debian_version";
    const isDebian12 = existsSync(path) && readFileSync(path, "utf8").startsWith("12.");
    check(isDebian12 && process.arch === "x64", "this is another platform");
  },
};

function say(line: string): void {
  console.error(`prepare: ${line}`);
}

function check(holds: boolean, otherwise: string): void {
  if (!holds) throw new Error(otherwise);
}

async function install(programs: readonly HostProgram[]): Promise<void> {
  await ensureHostPrograms(hostRunner, say, programs, "");
}

async function provide(report: string, needs: readonly Need[]): Promise<void> {
  const unmet: Partial<Record<Need, string>> = {};
  for (const need of needs) {
    try {
      await PROVIDERS[need]();
    } catch (cause) {
      unmet[need] = errorMessage(cause);
    }
  }
  writeFileSync(report, JSON.stringify(unmet));
}

const [part, ...args] = process.argv.slice(2);
const [report = "", ...needs] = args;
try {
  await (part === "up" ? bringUpE2eCluster(args) : provide(report, needs as Need[]));
} catch (cause) {
  say(errorMessage(cause));
  process.exitCode = 1;
}
