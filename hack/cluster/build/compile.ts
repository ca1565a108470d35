// Compiles a program of sources.ts with the Go toolchain. Used when no ready-built program answers.
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PROGRESS_INTERVAL_MS } from "../progress.ts";
import { check, ClusterError } from "../run.ts";
import type { CommandRunner, Say } from "../run.ts";
import { GO_VERSION_MIN } from "../versions.ts";
import { renderGoMod } from "./sources.ts";
import type { Recipe } from "./sources.ts";

const BUILD_DEADLINE_MS = 40 * 60_000;

/** Compiles the recipe into an existing, empty folder. Throws with advice if Go is missing. */
export async function compile(
  runner: CommandRunner,
  say: Say,
  recipe: Recipe,
  folder: string,
): Promise<void> {
  await requireGo(runner);
  say(`compiling ${recipe.name} ${recipe.version} (once; cold: ${recipe.coldBuild})`);
  const env = { CGO_ENABLED: "0", GOFLAGS: "-mod=mod -trimpath -buildvcs=false", GOWORK: "off" };
  const upstream = await upstreamGoMod(runner, recipe, { cwd: folder, env });
  writeFileSync(join(folder, "go.mod"), renderGoMod(recipe, upstream));
  writeFileSync(join(folder, "main.go"), recipe.main);
  const progress = compileProgress(say, recipe.name);
  try {
    await check(runner, ["go", "build", "-v", "-ldflags", recipe.ldflags, "-o", recipe.name, "."], {
      cwd: folder,
      env,
      onStderr: progress.seen,
      timeoutMs: BUILD_DEADLINE_MS,
    });
  } finally {
    progress.stop();
  }
  for (const link of recipe.links) symlinkSync(recipe.name, join(folder, link));
}

async function requireGo(runner: CommandRunner): Promise<void> {
  const seen = await runner.run(["go", "env", "GOVERSION"], { env: { GOTOOLCHAIN: "local" } });
  const advice =
    `engine local compiles what it cannot download: install Go ` +
    `${GO_VERSION_MIN} or newer (https://go.dev/dl, or the package golang-go), ` +
    `or choose --engine kind (needs Docker) or --engine kubeconfig --context NAME`;
  if (seen.code !== 0) throw new ClusterError("CLUSTER_HOST", `no Go toolchain in PATH; ${advice}`);
  const [major = 0, minor = 0] = seen.stdout.trim().replace(/^go/, "").split(".").map(Number);
  const [minMajor = 0, minMinor = 0] = GO_VERSION_MIN.split(".").map(Number);
  if (major < minMajor || (major === minMajor && minor < minMinor)) {
    throw new ClusterError("CLUSTER_HOST", `${seen.stdout.trim()} is too old; ${advice}`);
  }
}

async function upstreamGoMod(
  runner: CommandRunner,
  recipe: Recipe,
  options: { readonly cwd: string; readonly env: Readonly<Record<string, string>> },
): Promise<string> {
  const wanted = `${recipe.module}@${recipe.version}`;
  const result = await check(runner, ["go", "mod", "download", "-json", wanted], {
    ...options,
    // Outside of any module; -mod would be refused.
    env: { ...options.env, GOFLAGS: "" },
  });
  const { GoMod: path } = JSON.parse(result.stdout) as { readonly GoMod?: string };
  if (path === undefined) {
    throw new ClusterError("CLUSTER_HOST", `the Go module proxy has no ${wanted}`);
  }
  return readFileSync(path, "utf8");
}

/** One line every 15 seconds, so that a long compilation does not look dead. */
function compileProgress(say: Say, name: string): { seen(chunk: string): void; stop(): void } {
  let packages = 0;
  let last = "";
  const startedAt = performance.now();
  const timer = setInterval(() => {
    const seconds = Math.round((performance.now() - startedAt) / 1000);
    say(`compiling ${name}: ${seconds} s, ${packages} packages${last && `, ${last}`}`);
  }, PROGRESS_INTERVAL_MS);
  return {
    seen(chunk) {
      const lines = chunk.split("\n").filter((line) => line.trim() !== "");
      packages += lines.length;
      last = lines.at(-1)?.trim() ?? last;
    },
    stop: () => clearInterval(timer),
  };
}
