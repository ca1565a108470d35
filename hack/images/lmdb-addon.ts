// Builds lmdb's addon without the two faults in its list of free pages (docs/design/store.md). The
// source is the npm package of package-lock.json, into which two statements are inserted.
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { glob, mkdir, readFile, rename } from "node:fs/promises";
import { dirname, join } from "node:path";

import { errorMessage } from "#api/base/index.ts";
import { cachesFolder } from "#hack/cluster/build/binaries.ts";
import { ensureHostPrograms } from "#hack/cluster/host-packages.ts";
import { withLock } from "#hack/cluster/lock.ts";
import { check, type CommandRunner, type Say } from "#hack/cluster/run.ts";

import { ImageError } from "./model.ts";
import { ARCHITECTURES, isOwn, type Architecture } from "./push/architecture.ts";
import { ensureNpmPackage, lockedPackage } from "./push/npm-package.ts";

interface Host {
  readonly runner: CommandRunner;
  readonly say: Say;
}

/** The folder of the C library in the package. */
export const LMDB_LIBRARY = "dependencies/lmdb/libraries/liblmdb";
/** The SHA-256 of the mdb.c to which the line numbers below refer, that of lmdb 3.5.12. */
const SOURCE_HASH = "24f71e088da67e76eebacf11e201a8524cdc8b7e614de7a87189f833eca409b4";
/** Our statements, by the number of the line that they follow. */
const INSERTIONS: Readonly<Record<number, string>> = {
  // The allocator must not search the tree of free pages while that tree is being changed.
  2876: "if (mc->mc_dbi == FREE_DBI) break;",
  // A deletion can rebalance that tree, and leave the cursor on a freed page.
  4318: "mdb_cursor_init(&mc, txn, FREE_DBI, NULL);",
};

/**
 * The options of the published binary, on which the tests outside a cluster run.
 * @NOTE That binary is not optimized either.
 */
const FLAGS = [
  ..."-O0 -w -s -shared -fPIC -pthread -fvisibility=hidden -fno-exceptions".split(" "),
  ...["MDB_MAXKEYSIZE=0", "MDB_USE_ROBUST", "NAPI_DISABLE_CPP_EXCEPTIONS"].map((one) => `-D${one}`),
];
const C_FILES = [
  `${LMDB_LIBRARY}/midl.c`,
  `${LMDB_LIBRARY}/chacha8.c`,
  "dependencies/lz4/lib/lz4.c",
];
const LOCK_FILE = join(import.meta.dirname, "..", "..", "package-lock.json");
const LOCK_DEADLINE_MS = 20 * 60_000;

/**
 * The path of the addon for a release. As root it installs a missing compiler. Throws if the addon
 * cannot be built.
 */
export async function releaseAddon(architecture: Architecture, host: Host): Promise<string> {
  const target = ARCHITECTURES[architecture].libraries;
  const compiler = isOwn(architecture)
    ? { program: "g++", package: "g++" }
    : { program: `${target}-g++`, package: `g++-${target.replace("_", "-")}` };
  const purpose = `builds the corrected lmdb for ${architecture}`;
  await ensureHostPrograms(host.runner, host.say, [{ ...compiler, purpose }], "");
  return await ensureAddon(compiler.program, host);
}

/** The path of the addon for a local image. If it cannot be built, says why and gives undefined. */
export async function localAddon(host: Host): Promise<string | undefined> {
  try {
    return await ensureAddon("g++", host);
  } catch (cause: unknown) {
    host.say(`using lmdb's published binary, which has a rare fault: ${errorMessage(cause)}`);
    return undefined;
  }
}

/**
 * The path of the addon that this compiler builds, once. It ends in `build/Release/lmdb.node`,
 * which lmdb loads from the folder that the variable LMDB_PREBUILD names.
 */
export async function ensureAddon(compiler: string, host: Host): Promise<string> {
  const { stdout: version } = await check(host.runner, [compiler, "--version"]);
  const lock = await readFile(LOCK_FILE, "utf8");
  const lmdb = lockedPackage(lock, "lmdb");
  const name = "node-addon-api";
  const napi = { ...lockedPackage(lock, `lmdb/node_modules/${name}`), name };
  const inputs = [version, process.arch, process.version, lmdb, napi, INSERTIONS, FLAGS, C_FILES];
  const folder = join(cachesFolder(), `lmdb-${hashOf(JSON.stringify(inputs)).slice(0, 12)}`);
  const addon = join(folder, "build", "Release", "lmdb.node");
  const onWait = (): void => host.say("waiting for another process that builds lmdb");
  await withLock(`images/${folder}`, { deadlineMs: LOCK_DEADLINE_MS, onWait }, async () => {
    if (existsSync(addon)) return;
    const cwd = await ensureNpmPackage(lmdb, host);
    const nodeHeaders = join(dirname(process.execPath), "..", "include", "node");
    const headers = [await ensureNpmPackage(napi, host), nodeHeaders, ...C_FILES.map(dirname)];
    const input = correctedSource(await readFile(join(cwd, LMDB_LIBRARY, "mdb.c"), "utf8"));
    const cppFiles = (await Array.fromAsync(glob("src/*.cpp", { cwd }))).sort();
    host.say(`building the corrected lmdb with ${compiler}`);
    await mkdir(dirname(addon), { recursive: true });
    // The mapping keeps this machine's paths out of the binary, so that digests repeat.
    const includes = headers.flatMap((path) => [`-I${path}`, `-ffile-prefix-map=${path}=.`]);
    const cFiles = ["-", ...C_FILES].flatMap((file) => ["-x", "c", file]);
    const files = [...cFiles, "-x", "c++", ...cppFiles, "-o", `${addon}.part`];
    await check(host.runner, [compiler, ...FLAGS, ...includes, ...files], { cwd, input });
    await rename(`${addon}.part`, addon);
  });
  return addon;
}

/** Inserts the statements into mdb.c. Throws IMAGE_BUNDLE for any other version of that file. */
export function correctedSource(source: string): string {
  if (hashOf(source) !== SOURCE_HASH) {
    throw new ImageError(
      "IMAGE_BUNDLE",
      "lmdb's mdb.c has changed: update SOURCE_HASH and INSERTIONS in hack/images/lmdb-addon.ts, " +
        "and run npm run bench -- lmdb-soak",
    );
  }
  const lines = source.split("\n");
  return lines.flatMap((line, at) => [line, INSERTIONS[at + 1] ?? []].flat()).join("\n");
}

function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
