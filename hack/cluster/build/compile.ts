// Compiles a program of sources.ts, published.ts, knative.ts or velero.ts with the Go toolchain.
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { PROGRESS_INTERVAL_MS } from "../progress.ts";
import { check, ClusterError, type CommandRunner, type Say } from "../run.ts";
import { GO_VERSION_MIN } from "../versions.ts";
import { PROVISIONER, renderSharedGoMod, type PublishedProgram } from "./published.ts";
import { renderGoMod, type Recipe } from "./sources.ts";

const BUILD_DEADLINE_MS = 40 * 60_000;
/**
 * All builds use the same settings, so that they share Go's cache. Debugging data is not generated,
 * because the linker would drop it. The compiler collects garbage less often while it has memory.
 */
const GO_ENV = {
  CGO_ENABLED: "0",
  GOFLAGS: "-mod=mod -trimpath -buildvcs=false -gcflags=all=-dwarf=false",
  GOGC: "400",
  GOMEMLIMIT: "2GiB",
  GOWORK: "off",
};

/** Compiles the recipe into an existing, empty folder. Throws with advice if Go is missing. */
export async function compile(
  runner: CommandRunner,
  say: Say,
  recipe: Recipe,
  folder: string,
): Promise<void> {
  await requireGo(runner);
  say(`compiling ${recipe.name} ${recipe.version} (once; cold: ${recipe.coldBuild})`);
  writeFileSync(join(folder, "go.mod"), await goModOf(runner, recipe, folder));
  writeFileSync(join(folder, "main.go"), recipe.main);
  const args = ["-ldflags", recipe.ldflags, "-o", recipe.name, "."];
  await goBuild(runner, compileProgress(say, recipe.name), args, folder);
  for (const link of recipe.links) symlinkSync(recipe.name, join(folder, link));
}

/** CoreDNS and the firewall use the shared go.mod, so that client-go is compiled once. */
async function goModOf(runner: CommandRunner, recipe: Recipe, folder: string): Promise<string> {
  if (recipe.name !== "coredns" && recipe.name !== "firewall") {
    return renderGoMod(recipe, await upstreamGoMod(runner, recipe, folder));
  }
  const shared = renderSharedGoMod(await upstreamGoMod(runner, PROVISIONER, folder));
  const own = `require ${recipe.module} ${recipe.version}\n`;
  return shared.includes(own) ? shared : shared + own;
}

/**
 * Compiles the program to `path`, whose folder must exist. go.mod and go.sum stay in that folder.
 */
export async function compilePublished(
  runner: CommandRunner,
  say: Say,
  { name, module, version }: PublishedProgram,
  path: string,
): Promise<void> {
  await requireGo(runner);
  say(`compiling ${name} ${version} (once)`);
  const folder = dirname(path);
  const goMod = renderSharedGoMod(await upstreamGoMod(runner, PROVISIONER, folder));
  writeFileSync(join(folder, "go.mod"), goMod);
  const args = ["-ldflags", `-s -w -X main.version=${version}`, "-o", path];
  await goBuild(runner, compileProgress(say, name), [...args, `${module}/cmd/${name}`], folder);
}

/**
 * Compiles these programs of the module's folder `cmd` into an existing folder, against the
 * dependencies that the module itself names.
 */
export async function compileCommands(
  runner: CommandRunner,
  say: Say,
  {
    module,
    version,
    names,
  }: Omit<PublishedProgram, "name"> & { readonly names: readonly string[] },
  folder: string,
): Promise<void> {
  const build = {
    title: `${module} ${version}`,
    goModLines: [`require ${module} ${version}`],
    packages: names.map((name) => `${module}/cmd/${name}`),
    ldflags: "-s -w",
  };
  await compilePackages(runner, say, build, folder);
}

/** Compiles main packages into an existing folder, from the modules that `goModLines` require. */
export async function compilePackages(
  runner: CommandRunner,
  say: Say,
  build: {
    readonly title: string;
    readonly goModLines: readonly string[];
    readonly packages: readonly string[];
    readonly ldflags: string;
  },
  folder: string,
): Promise<void> {
  await requireGo(runner);
  say(`compiling ${build.title} (once)`);
  const lines = ["module oaas.local/commands", `go ${GO_VERSION_MIN}`, ...build.goModLines, ""];
  writeFileSync(join(folder, "go.mod"), lines.join("\n"));
  const args = ["-ldflags", build.ldflags, "-o", "./", ...build.packages];
  await goBuild(runner, compileProgress(say, build.title), args, folder);
}

async function goBuild(
  runner: CommandRunner,
  progress: ReturnType<typeof compileProgress>,
  args: readonly string[],
  folder: string,
): Promise<void> {
  try {
    await check(runner, ["go", "build", "-v", ...args], {
      cwd: folder,
      env: GO_ENV,
      onStderr: progress.seen,
      timeoutMs: BUILD_DEADLINE_MS,
    });
  } finally {
    progress.stop();
  }
}

async function requireGo(runner: CommandRunner): Promise<void> {
  const seen = await runner.run(["go", "env", "GOVERSION"], { env: { GOTOOLCHAIN: "local" } });
  const advice =
    `engine local compiles what it cannot download: install Go ` +
    `${GO_VERSION_MIN} or newer (https://go.dev/dl), ` +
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
  { module, version }: Pick<Recipe, "module" | "version">,
  folder: string,
): Promise<string> {
  const wanted = `${module}@${version}`;
  const result = await check(runner, ["go", "mod", "download", "-json", wanted], {
    cwd: folder,
    // This command runs outside any module, where Go refuses -mod.
    env: { ...GO_ENV, GOFLAGS: "" },
  });
  const { GoMod: path } = JSON.parse(result.stdout) as { readonly GoMod?: string };
  if (path === undefined) {
    throw new ClusterError("CLUSTER_HOST", `the Go module proxy has no ${wanted}`);
  }
  return readFileSync(path, "utf8");
}

/** Prints a line every 15 seconds, so that a long compilation does not seem to hang. */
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
