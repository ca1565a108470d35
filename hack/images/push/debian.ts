// Debian packages of any architecture, unpacked into a folder. apt finds and checks them, with a
// state of its own: nothing is installed on this machine, and no script of a package runs.
import { spawn, type ChildProcess } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import {
  mkdir,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  symlink,
  utimes,
  writeFile,
} from "node:fs/promises";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";

import { errorMessage } from "#api/base/index.ts";

import { cachesFolder } from "#hack/cluster/build/binaries.ts";
import { findInPath } from "#hack/cluster/in-path.ts";
import { withLock } from "#hack/cluster/lock.ts";
import {
  check,
  tail,
  type CommandResult,
  type CommandRunner,
  type Say,
} from "#hack/cluster/run.ts";

import { ImageError } from "../model.ts";
import { recordPackage } from "./package-records.ts";

/** The Debian packages to unpack, and their architecture and sources. */
export interface DebianRequest {
  /** Debian's name of the architecture. */
  readonly architecture: string;
  /** The package names. Their dependencies are included. */
  readonly packages: readonly string[];
  /** File with apt sources, in place of those of this machine. */
  readonly sources?: string | undefined;
  /** Patterns of files that are not needed, for tar: `./usr/share/*`. */
  readonly exclude?: readonly string[];
}

/** The command runner for apt, and the receiver of progress lines. */
export interface DebianHost {
  readonly runner: CommandRunner;
  readonly say: Say;
}

/**
 * The format version of a root. Raise it when a root's content besides the packages' files changes.
 */
const ROOT_FORMAT = "2";
const LISTS_AGE_MS = 24 * 3_600_000;
const LOCK_DEADLINE_MS = 20 * 60_000;
/** How many older root folders of an architecture are kept. Another push may still read them. */
const ROOTS_KEPT = 4;
/** Folders that are symbolic links in current Debian releases. Packages use both paths. */
const MERGED = ["bin", "lib", "lib64", "sbin"];

/**
 * Returns the root folder with the newest versions of the packages, unpacking them if necessary.
 * The package lists are refreshed after a day, or if a listed package is no longer available.
 * Throws IMAGE_BASE with apt's output.
 */
export async function ensureDebianRoot(request: DebianRequest, host: DebianHost): Promise<string> {
  const suffix = request.sources === undefined ? "" : `-${await hashOf(request.sources)}`;
  const folder = join(cachesFolder(), "debian", `${request.architecture}${suffix}`);
  const onWait = (): void => host.say("waiting for another process that unpacks packages");
  return await withLock(`images/${folder}`, { deadlineMs: LOCK_DEADLINE_MS, onWait }, async () => {
    const mark = join(folder, "refreshed");
    if (existsSync(mark) && Date.now() - (await stat(mark)).mtimeMs < LISTS_AGE_MS) {
      try {
        return await provideRoot(folder, request, host);
      } catch (cause) {
        // A mirror drops a package as soon as there is a newer one.
        if (!(cause instanceof ImageError)) throw cause;
      }
    }
    await refreshLists(folder, request, host);
    await writeFile(mark, "");
    return await provideRoot(folder, request, host);
  });
}

async function provideRoot(
  folder: string,
  request: DebianRequest,
  host: DebianHost,
): Promise<string> {
  const packages = await choosePackages(folder, request, host);
  const key = shortHash([ROOT_FORMAT, ...packages, ...(request.exclude ?? [])].join("\n"));
  const root = join(folder, `root-${key}`);
  if (!existsSync(root)) {
    host.say(
      `unpacking Debian packages for ${request.architecture}: ${request.packages.join(" ")}`,
    );
    await makeRoot(root, folder, request, host);
  }
  // Touch the root, which still has a package's timestamp, so that it is not removed as old.
  const now = new Date();
  await utimes(root, now, now);
  await removeOldRoots(folder);
  return root;
}

/** A program of a Debian package. */
export interface DebianProgram {
  /** The names that the program has in different Debian releases. */
  readonly names: readonly string[];
  readonly package: string;
  readonly exclude: readonly string[];
}

/** The path of a program for this machine: from PATH, or else from its unpacked package. */
export async function ensureDebianProgram(
  program: DebianProgram,
  host: DebianHost,
): Promise<string> {
  const installed = program.names
    .map((name) => findInPath(name))
    .find((path) => path !== undefined);
  if (installed !== undefined) return installed;
  const { stdout } = await host.runner.run(["dpkg", "--print-architecture"]);
  const root = await ensureDebianRoot(
    {
      architecture: stdout.trim() === "" ? "amd64" : stdout.trim(),
      packages: [program.package],
      exclude: program.exclude,
    },
    host,
  );
  const found = program.names.map((name) => join(root, "usr", "bin", name)).find(existsSync);
  if (found !== undefined) return found;
  const names = program.names.join(" or ");
  throw new ImageError("IMAGE_BASE", `Debian's ${program.package} has no program ${names}`);
}

async function refreshLists(
  folder: string,
  request: DebianRequest,
  host: DebianHost,
): Promise<void> {
  await mkdir(join(folder, "lists", "partial"), { recursive: true });
  await mkdir(join(folder, "archives", "partial"), { recursive: true });
  await writeFile(join(folder, "status"), "");
  host.say(`reading the lists of Debian packages for ${request.architecture}`);
  await runApt(folder, request, host, ["-o", "APT::Update::Error-Mode=any", "update"]);
}

/** `NAME VERSION` of everything that apt would install. */
async function choosePackages(
  folder: string,
  request: DebianRequest,
  host: DebianHost,
): Promise<readonly string[]> {
  const { stdout } = await runApt(folder, request, host, ["-s", ...install(request)]);
  const chosen = [...stdout.matchAll(/^Inst (\S+) \((\S+) /gm)];
  return chosen.map(([, name = "", version = ""]) => `${name} ${version}`).sort();
}

async function makeRoot(
  root: string,
  folder: string,
  request: DebianRequest,
  host: DebianHost,
): Promise<void> {
  const half = `${root}.part`;
  const archives = `${root}.archives`;
  for (const left of [half, archives]) await rm(left, { recursive: true, force: true });
  await mkdir(join(archives, "partial"), { recursive: true });
  const into = ["-o", `Dir::Cache::archives=${archives}`, "--download-only"];
  await runApt(folder, request, host, [...into, ...install(request)]);
  for (const name of MERGED) {
    await mkdir(join(half, "usr", name), { recursive: true });
    await symlink(`usr/${name}`, join(half, name));
  }
  for (const name of (await readdir(archives)).sort()) {
    if (!name.endsWith(".deb")) continue;
    const archive = join(archives, name);
    const files = await unpack(archive, half, request.exclude ?? []);
    const { stdout: control } = await check(host.runner, ["dpkg-deb", "--field", archive]);
    await recordPackage(half, control, files);
  }
  await rm(archives, { recursive: true });
  await rename(half, root);
}

function install({ packages }: DebianRequest): readonly string[] {
  return ["install", "--yes", "--no-install-recommends", ...packages];
}

async function runApt(
  folder: string,
  { architecture, sources }: DebianRequest,
  { runner }: DebianHost,
  args: readonly string[],
): Promise<CommandResult> {
  const settings = [
    `APT::Architecture=${architecture}`,
    `APT::Architectures=${architecture}`,
    "APT::Sandbox::User=",
    "Acquire::Languages=none",
    "Debug::NoLocking=1",
    `Dir::State=${folder}`,
    `Dir::State::status=${join(folder, "status")}`,
    `Dir::Cache=${folder}`,
    `Dir::Log=${folder}`,
    ...(sources === undefined
      ? []
      : [`Dir::Etc::sourcelist=${resolve(sources)}`, "Dir::Etc::sourceparts=/dev/null"]),
  ];
  const options = settings.flatMap((setting) => ["-o", setting]);
  const result = await runner.run(["apt-get", "-q", ...options, ...args], { env: { LC_ALL: "C" } });
  if (result.code === 0) return result;
  if (result.code === 127) {
    throw new ImageError(
      "IMAGE_BASE",
      "images for a registry take their C and C++ libraries from Debian packages, and there is " +
        "no apt-get here; push from Debian or Ubuntu, or from a container with one of them",
    );
  }
  throw new ImageError(
    "IMAGE_BASE",
    `apt did not find the Debian packages for ${architecture}:\n${tail(result.stderr, 8)}\n` +
      `Name a file with apt sources that have them (--apt-sources FILE), or push only ` +
      `architectures that the sources of this machine have (--arch).`,
  );
}

/** Unpacks a package and returns the paths of its files. Existing links to folders are kept. */
async function unpack(
  archive: string,
  folder: string,
  exclude: readonly string[],
): Promise<readonly string[]> {
  const source = spawn("dpkg-deb", ["--fsys-tarfile", archive], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const excluded = exclude.map((pattern) => `--exclude=${pattern}`);
  const target = spawn("tar", ["-xv", "-C", folder, "--keep-directory-symlink", ...excluded], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  const listed = text(target.stdout);
  const codes = Promise.all([exitCodeOf(source), exitCodeOf(target)]);
  // Ignore a broken pipe, because the exit codes report the failure.
  await pipeline(source.stdout, target.stdin).catch(() => undefined);
  if ((await codes).every((code) => code === 0)) return (await listed).trimEnd().split("\n");
  throw new ImageError("IMAGE_BASE", `${archive} could not be unpacked into ${folder}`);
}

function exitCodeOf(child: ChildProcess): Promise<number | null> {
  return new Promise((done, fail) => {
    child.once("error", fail);
    child.once("exit", done);
  });
}

async function removeOldRoots(folder: string): Promise<void> {
  const names = (await readdir(folder)).filter((name) => /^root-\w+$/.test(name));
  const dated = await Promise.all(
    names.map(async (name) => ({ name, usedMs: (await stat(join(folder, name))).mtimeMs })),
  );
  const old = dated.sort((a, b) => b.usedMs - a.usedMs).slice(ROOTS_KEPT);
  await Promise.all(old.map(({ name }) => rm(join(folder, name), { recursive: true })));
}

/** Returns a hash of a file with apt sources. */
async function hashOf(sources: string): Promise<string> {
  try {
    return shortHash(await readFile(sources, "utf8"));
  } catch (cause) {
    throw new ImageError("IMAGE_BASE", `--apt-sources ${errorMessage(cause)}`, cause);
  }
}

function shortHash(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 12);
}
