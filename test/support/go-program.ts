// Programs in Go that a test or bench needs, built from source once into the caches folder.
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";

import { cachesFolder } from "#hack/cluster/build/binaries.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";

/** Describes the Go program to build. */
export interface GoProgram {
  /** The name of the built binary. */
  readonly name: string;
  /** The folder of go.mod. */
  readonly module: string;
  /** The path of the `main` package inside the module, for example "./etcd". */
  readonly main: string;
}

/** Builds the program and returns its path. The build is cached until the source changes. */
export async function buildGoProgram(
  { name, module, main }: GoProgram,
  say: (line: string) => void,
): Promise<string> {
  const hash = createHash("sha256");
  for (const entry of readdirSync(module, { recursive: true, encoding: "utf8" }).sort()) {
    if (/\.(go|mod|sum)$/.test(entry)) hash.update(readFileSync(join(module, entry)));
  }
  const folder = join(cachesFolder(), "bin", `${name}-${hash.digest("hex").slice(0, 12)}`);
  const program = join(folder, name);
  if (existsSync(program)) return program;
  say(`building ${name} (once; cold: one to three minutes)`);
  mkdirSync(folder, { recursive: true });
  const env = { CGO_ENABLED: "0", GOFLAGS: "-trimpath -buildvcs=false", GOTOOLCHAIN: "local" };
  const argv = ["go", "build", "-ldflags", "-s -w", "-o", `${program}.part`, main];
  await check(hostRunner, argv, { cwd: module, env });
  renameSync(`${program}.part`, program);
  return program;
}
