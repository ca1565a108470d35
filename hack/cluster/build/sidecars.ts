// The sidecars of CSI drivers that Kubernetes publishes as images and as Go modules. A cluster on
// this machine reaches no registry, so that they are compiled once and packed under the images' own
// names: manifests are the same everywhere. Their go.mod files have replace lines, which count in
// the module itself only: a copy of its source is built, not a program that requires it.
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

import { writeAtomic } from "#hack/images/base-layer.ts";

import { archiveOf } from "../engines/local/base-images.ts";
import { withLock } from "../lock.ts";
import { check } from "../run.ts";
import type { CommandRunner } from "../run.ts";
import type { Say } from "./binaries.ts";
import { cachesFolder } from "./binaries.ts";

/** A program whose main package is `cmd/NAME` of a published Go module. */
export interface PublishedProgram {
  readonly name: string;
  readonly module: string;
  readonly version: string;
  /**
   * A module that go.mod replaces with a subfolder. Go publishes such a folder as a module of its
   * own and leaves it out of this one, so the build takes the published module of the same version.
   */
  readonly nestedModule?: string;
}

/** The published modules of external-snapshotter; the nested one holds the CRDs. */
export const EXTERNAL_SNAPSHOTTER = {
  module: "github.com/kubernetes-csi/external-snapshotter/v8",
  nestedModule: "github.com/kubernetes-csi/external-snapshotter/client/v8",
  version: "v8.6.0",
} as const;

/** The controller that a cluster runs once, for the snapshots of all its CSI drivers. */
export const SNAPSHOT_CONTROLLER = programOfSnapshotter("snapshot-controller");

/** Those that `config/csi/controller.yaml` names, in these versions. */
export const SIDECARS: readonly PublishedProgram[] = [
  {
    name: "csi-provisioner",
    module: "github.com/kubernetes-csi/external-provisioner/v6",
    version: "v6.4.1",
  },
  {
    name: "csi-resizer",
    module: "github.com/kubernetes-csi/external-resizer/v2",
    version: "v2.3.1",
  },
  programOfSnapshotter("csi-snapshotter"),
];

function programOfSnapshotter(name: string): PublishedProgram {
  const { module, nestedModule, version } = EXTERNAL_SNAPSHOTTER;
  return { name, module, nestedModule, version };
}

/** The conformance suite of CSI drivers. */
export const CSI_SANITY: PublishedProgram = {
  name: "csi-sanity",
  module: "github.com/kubernetes-csi/csi-test/v5",
  version: "v5.6.0",
};

const BUILD_DEADLINE_MS = 40 * 60_000;

/** The name under which Kubernetes publishes one. */
export function sidecarImage({ name, version }: PublishedProgram): string {
  return `registry.k8s.io/sig-storage/${name}:${version}`;
}

/** Path of an archive with the programs, as `ctr images import` takes it; made once. */
export async function sidecarImages(
  runner: CommandRunner,
  say: Say,
  programs: readonly PublishedProgram[] = SIDECARS,
): Promise<string> {
  const versions = programs.map(({ name, version }) => `${name}-${version}`).join("-");
  const archive = join(cachesFolder(), "images", `${versions}-${process.arch}.tar`);
  if (existsSync(archive)) return archive;
  const onWait = (): void => say("waiting for another process that builds the CSI sidecars");
  await withLock(`build/${archive}`, { deadlineMs: BUILD_DEADLINE_MS, onWait }, async () => {
    const images = [];
    for (const sidecar of programs) {
      const data = readFileSync(await buildPublished(runner, say, sidecar));
      const files = [{ name: sidecar.name, data }];
      const entrypoint = [`/${sidecar.name}`];
      images.push({ reference: sidecarImage(sidecar), entrypoint, files, links: [] });
    }
    mkdirSync(join(cachesFolder(), "images"), { recursive: true });
    await writeAtomic(archive, await archiveOf(images));
  });
  return archive;
}

/** The read-only folder of a published module in Go's cache; downloaded once. */
export async function downloadModule(
  runner: CommandRunner,
  module: string,
  version: string,
): Promise<string> {
  const wanted = ["go", "mod", "download", "-json", `${module}@${version}`];
  const { stdout } = await check(runner, wanted, { env: { GOFLAGS: "" } });
  return (JSON.parse(stdout) as { readonly Dir: string }).Dir;
}

/** Path of the program; built once. */
export async function buildPublished(
  runner: CommandRunner,
  say: Say,
  { name, module, version, nestedModule }: PublishedProgram,
): Promise<string> {
  const folder = join(cachesFolder(), "bin", `${name}-${version}-linux-${process.arch}`);
  const program = join(folder, name);
  if (existsSync(program)) return program;
  say(`building ${name} ${version} (once; cold: about 2 minutes)`);
  const published = await downloadModule(runner, module, version);
  const source = join(folder, "source.part");
  rmSync(source, { recursive: true, force: true });
  cpSync(published, source, { recursive: true });
  await check(runner, ["chmod", "-R", "u+w", source]);
  rmSync(join(source, "vendor"), { recursive: true, force: true });
  if (nestedModule !== undefined) {
    const replace = `-replace=${nestedModule}=${nestedModule}@${version}`;
    await check(runner, ["go", "mod", "edit", replace], { cwd: source, env: { GOWORK: "off" } });
  }
  const ldflags = `-s -w -X main.version=${version}`;
  await check(
    runner,
    ["go", "build", "-ldflags", ldflags, "-o", `../${name}.part`, `./cmd/${name}`],
    {
      cwd: source,
      env: { CGO_ENABLED: "0", GOFLAGS: "-mod=mod -trimpath -buildvcs=false", GOWORK: "off" },
      timeoutMs: BUILD_DEADLINE_MS,
    },
  );
  renameSync(`${program}.part`, program);
  rmSync(source, { recursive: true, force: true });
  return program;
}
