// Looks at this machine for choice.ts, and fetches or builds the programs that it chose.
import { constants } from "node:fs";
import { access, mkdir, mkdtemp, readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";

import {
  binaries,
  cachesFolder,
  ensureBinaries,
  haveBinaries,
} from "#hack/cluster/build/binaries.ts";
import { findInPath } from "#hack/cluster/in-path.ts";
import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import type { Command, HostFacts, ServiceSource } from "./choice.ts";
import { ServiceError, type ServiceName } from "./model.ts";

const COMMANDS: readonly Command[] = ["go", "apt-get", "dpkg-deb", "etcd", "prometheus"];
const PACKAGE_DEADLINE_MS = 180_000;

/** Collects the facts about this machine that chooseSource needs. */
export async function observeHost(): Promise<HostFacts> {
  const commands = COMMANDS.filter((name) => findInPath(name) !== undefined);
  const cached = new Set<ServiceName>();
  if (haveBinaries(["etcd"])) cached.add("etcd");
  if (await isExecutable(prometheusPath())) cached.add("prometheus");
  return { commands: new Set(commands), cached };
}

/**
 * Absolute path of the program; fetched or built into the caches folder where the source says so.
 */
export async function provideProgram(
  name: ServiceName,
  source: Exclude<ServiceSource, { kind: "unavailable" }>,
  say: (line: string) => void,
): Promise<string> {
  switch (source.kind) {
    case "in-path":
      return findInPath(source.command) ?? missing(source.command);
    case "go-module":
      await ensureBinaries(hostRunner, say, ["etcd"]);
      return cachedPath(name);
    case "debian-package":
      say("fetching the Debian package prometheus");
      await unpackPrometheus();
      return cachedPath(name);
    case "cached":
      return cachedPath(name);
  }
}

function cachedPath(name: ServiceName): string {
  switch (name) {
    case "etcd":
      return binaries().path("etcd");
    case "prometheus":
      return prometheusPath();
  }
}

function prometheusPath(): string {
  return join(cachesFolder(), `prometheus-debian-${process.arch}`, "usr", "bin", "prometheus");
}

/** Absolute path of promtool, which comes with the Debian package. */
export async function ensurePromtool(): Promise<string> {
  const own = findInPath("promtool");
  if (own !== undefined) return own;
  const unpacked = join(dirname(prometheusPath()), "promtool");
  if (!(await isExecutable(unpacked))) await unpackPrometheus();
  return unpacked;
}

/** Unpacks the package without installing it: no daemon is started, and no root is needed. */
async function unpackPrometheus(): Promise<void> {
  const folder = join(cachesFolder(), `prometheus-debian-${process.arch}`);
  await mkdir(cachesFolder(), { recursive: true });
  const scratch = await mkdtemp(`${folder}.part-`);
  try {
    await check(
      hostRunner,
      ["apt-get", "download", "-o", "APT::Sandbox::User=root", "prometheus"],
      {
        cwd: scratch,
        timeoutMs: PACKAGE_DEADLINE_MS,
      },
    );
    const archive = (await readdir(scratch)).find((file) => file.endsWith(".deb"));
    if (archive === undefined) throw new ServiceError("apt-get downloaded no prometheus");
    const unpacked = join(scratch, "unpacked");
    await check(hostRunner, ["dpkg-deb", "-x", join(scratch, archive), unpacked]);
    await renameUnlessThere(unpacked, folder);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Two tests may fetch the same program at once; the first one to finish wins. */
async function renameUnlessThere(from: string, to: string): Promise<void> {
  try {
    await rename(from, to);
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code;
    if (code !== "ENOTEMPTY" && code !== "EEXIST") throw cause;
  }
}

async function isExecutable(path: string): Promise<boolean> {
  try {
    await access(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

function missing(command: Command): never {
  throw new ServiceError(`${command} left PATH`);
}
