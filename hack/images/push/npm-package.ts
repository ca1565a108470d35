// Fetches npm packages for other platforms, which `npm ci` leaves out. npm fetches them with the
// user's own settings, and the result must match the hash in package-lock.json.
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";

import { cachesFolder } from "#hack/cluster/build/binaries.ts";
import { withLock } from "#hack/cluster/lock.ts";
import { tail, type CommandRunner, type Say } from "#hack/cluster/run.ts";

import { ImageError } from "../model.ts";

/** One published package. */
export interface NpmPackage {
  readonly name: string;
  readonly version: string;
  /** The hash from package-lock.json. Without it, only npm's own check applies. */
  readonly integrity?: string;
}

const LOCK_DEADLINE_MS = 20 * 60_000;

/** The package as package-lock.json has it. Throws IMAGE_BUNDLE if it has none of that name. */
export function lockedPackage(lock: string, name: string): NpmPackage {
  const { packages } = JSON.parse(lock) as {
    readonly packages: Readonly<Record<string, { version?: string; integrity?: string }>>;
  };
  const { version, integrity } = packages[`node_modules/${name}`] ?? {};
  if (version !== undefined && integrity !== undefined) return { name, version, integrity };
  throw new ImageError(
    "IMAGE_BUNDLE",
    `${name} is missing in package-lock.json; it is an optional dependency of its main package: ` +
      "run npm install",
  );
}

/** The folder of the unpacked package; fetched once. */
export async function ensureNpmPackage(
  wanted: NpmPackage,
  { runner, say }: { readonly runner: CommandRunner; readonly say: Say },
): Promise<string> {
  const label = `${wanted.name}@${wanted.version}`;
  const folder = join(cachesFolder(), "npm", label.replace("/", "+"));
  const unpacked = join(folder, "package");
  if (existsSync(unpacked)) return unpacked;
  const onWait = (): void => say(`waiting for another process that fetches ${label}`);
  await withLock(`images/${folder}`, { deadlineMs: LOCK_DEADLINE_MS, onWait }, async () => {
    if (existsSync(unpacked)) return;
    say(`fetching ${label}`);
    const half = `${folder}.part`;
    await rm(half, { recursive: true, force: true });
    await mkdir(half, { recursive: true });
    const packed = await runner.run(["npm", "pack", "--silent", label], { cwd: half });
    const archive = (await readdir(half)).find((name) => name.endsWith(".tgz"));
    if (packed.code !== 0 || archive === undefined) {
      const said = tail(`${packed.stdout}${packed.stderr}`, 8);
      throw new ImageError("IMAGE_BUNDLE", `npm did not fetch ${label}:\n${said}`);
    }
    if (wanted.integrity !== undefined) {
      checkIntegrity(label, await readFile(join(half, archive)), wanted.integrity);
    }
    const tar = await runner.run(["tar", "-xzf", archive], { cwd: half });
    if (tar.code !== 0) {
      throw new ImageError("IMAGE_BUNDLE", `${label} could not be unpacked:\n${tail(tar.stderr)}`);
    }
    await rm(join(half, archive));
    await rename(half, folder);
  });
  return unpacked;
}

/** Throws IMAGE_BUNDLE unless `data` has the hash that package-lock.json names. */
export function checkIntegrity(label: string, data: Uint8Array, integrity: string): void {
  const [algorithm = "", want = ""] = integrity.split(/-(.*)/s);
  const got = createHash(algorithm).update(data).digest("base64");
  if (got === want) return;
  throw new ImageError(
    "IMAGE_BUNDLE",
    `${label} is not what package-lock.json promises: ${algorithm}-${got} in place of ${integrity}`,
  );
}
