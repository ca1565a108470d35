// Server programs from the distribution's packages, unpacked once into the caches folder. They are
// not installed, because that would start them as system services.
import { mkdirSync, readdirSync } from "node:fs";
import { machine } from "node:os";
import { join } from "node:path";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";

import { ensureCachedFolder } from "./cached-folder.ts";

const DEADLINE = { timeoutMs: 240_000 };

/** A program, and the environment in which it finds its libraries. */
export interface UnpackedProgram {
  readonly path: string;
  readonly env: Readonly<Record<string, string>>;
}

/** The program in /usr/sbin of a package, by default the one with its name. Needs no root. */
export async function ensureDebianServer(
  name: string,
  debianPackage: string = name,
): Promise<UnpackedProgram> {
  const folder = await ensureCachedFolder(`debian-${name}`, async (scratch) => {
    const [lists, archives] = [join(scratch, "lists"), join(scratch, "archives")];
    for (const path of [lists, archives]) mkdirSync(join(path, "partial"), { recursive: true });
    const settings = [`Dir::State::Lists=${lists}`, `Dir::Cache=${scratch}`, "Debug::NoLocking=1"];
    const apt = ["apt-get", "-q", ...settings.flatMap((setting) => ["-o", setting])];
    await check(hostRunner, [...apt, "update"], DEADLINE);
    // This also fetches the libraries that the machine lacks.
    const download = [
      "--download-only",
      "--reinstall",
      "--no-install-recommends",
      "-y",
      debianPackage,
    ];
    await check(hostRunner, [...apt, "install", ...download], DEADLINE);
    for (const file of readdirSync(archives).filter((one) => one.endsWith(".deb"))) {
      await check(hostRunner, ["dpkg-deb", "-x", join(archives, file), join(scratch, "root")]);
    }
  });
  const libraries = ["usr/lib", "lib"].map((lib) =>
    join(folder, "root", lib, `${machine()}-linux-gnu`),
  );
  return {
    path: join(folder, "root/usr/sbin", name),
    env: { LD_LIBRARY_PATH: libraries.join(":") },
  };
}
