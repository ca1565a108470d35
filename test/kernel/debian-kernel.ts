// A kernel of Debian, downloaded with apt and unpacked into the project's caches. It is not
// installed.
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, rename, rm, symlink } from "node:fs/promises";
import { join } from "node:path";

import { cachesFolder } from "#hack/cluster/build/binaries.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";

/** An unpacked kernel package. */
export interface DebianKernel {
  /** The kernel's version, as `uname -r` prints it. */
  readonly release: string;
  /** Holds `boot` and `lib/modules`. */
  readonly root: string;
}

const PREFIX = "linux-image-";

/** The newest kernel of a series such as `6.1` that apt offers. Throws if it offers none. */
export async function debianKernel(series: string): Promise<DebianKernel> {
  const folder = join(cachesFolder(), "kernels");
  await mkdir(folder, { recursive: true });
  const pattern = `^${PREFIX}${series.replace(".", "\\.")}\\.[0-9]+(-[0-9]+|\\+deb[0-9]+)-amd64$`;
  const cached = newest(await readdir(folder), pattern);
  const name = cached ?? (await download(series, pattern, folder));
  return { release: name.slice(PREFIX.length), root: join(folder, name) };
}

function newest(names: readonly string[], pattern: string): string | undefined {
  return names
    .filter((name) => new RegExp(pattern).test(name))
    .toSorted((a, b) => a.localeCompare(b, "en", { numeric: true }))
    .at(-1);
}

async function download(series: string, pattern: string, folder: string): Promise<string> {
  if ((await hostRunner.run(["apt-get", "--version"])).code !== 0) {
    throw new Error(`Linux ${series} comes from apt, which is not here: run this on Debian 12`);
  }
  // Package lists may be absent, or name versions that the archive has dropped.
  if (process.getuid?.() === 0) await check(hostRunner, ["apt-get", "-q", "update"]);
  const offered = await check(hostRunner, ["apt-cache", "pkgnames", PREFIX]);
  const name = newest(offered.stdout.split("\n"), pattern);
  if (name === undefined) {
    throw new Error(`apt offers no Linux ${series} for amd64: run this on Debian 12`);
  }
  const work = await mkdtemp(join(folder, "download-"));
  try {
    await check(hostRunner, ["apt-get", "-q", "download", name], { cwd: work });
    const [archive = ""] = await readdir(work);
    const root = join(work, "root");
    await check(hostRunner, ["dpkg-deb", "--extract", join(work, archive), root]);
    if (!existsSync(join(root, "lib"))) await symlink("usr/lib", join(root, "lib"));
    await check(hostRunner, ["/sbin/depmod", "--basedir", root, name.slice(PREFIX.length)]);
    await rename(root, join(folder, name));
    return name;
  } finally {
    await rm(work, { recursive: true });
  }
}
