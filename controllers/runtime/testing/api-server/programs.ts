// Finds kube-apiserver and etcd, or downloads them once into the cache folder.
import { existsSync, readdirSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { delimiter, join, resolve } from "node:path";

import { errorMessage } from "#api/base/index.ts";

import {
  cachesFolder,
  ETCD_VERSION,
  etcdFile,
  KUBERNETES_DEFAULT,
  kubernetesFile,
  type ReleaseFile,
} from "./releases.ts";

const TARGET = `${process.platform}-${process.arch}`;
const ADVICE =
  "set KUBEBUILDER_ASSETS to a folder with kube-apiserver and etcd, as `setup-envtest use -p path` prints it";

/** The absolute paths of both programs. */
export async function findPrograms(): Promise<{
  readonly apiServer: string;
  readonly etcd: string;
}> {
  const arch = process.arch === "x64" ? "amd64" : process.arch;
  const apiServer = kubernetesFile("kube-apiserver", KUBERNETES_DEFAULT, arch);
  return {
    apiServer: await findProgram(apiServer, `kube-${KUBERNETES_DEFAULT}`),
    etcd: await findProgram(etcdFile(arch), `etcd-${ETCD_VERSION}`),
  };
}

/** Looks only in KUBEBUILDER_ASSETS if that is set; otherwise in the cache, PATH and the release. */
export async function findProgram(file: ReleaseFile, release: string): Promise<string> {
  const { KUBEBUILDER_ASSETS: assets = "", PATH: path = "" } = process.env;
  const cache = resolve(cachesFolder(), "bin");
  const folders =
    assets === "" ? [...foldersOf(cache, release), ...path.split(delimiter)] : [assets];
  const found = folders
    .filter((folder) => folder !== "")
    .map((folder) => resolve(folder, file.program))
    .find((one) => existsSync(one));
  if (found !== undefined) return found;
  if (assets !== "") throw new Error(`${assets} has no ${file.program}; ${ADVICE}`);
  if (process.platform !== "linux")
    throw new Error(`${file.program} is downloaded only on Linux; ${ADVICE}`);
  return await downloadInto(join(cache, `${release}-${TARGET}`), file);
}

/** Includes the folders that hack/cluster fills, whose names also have the hash of a recipe. */
function foldersOf(cache: string, release: string): readonly string[] {
  return (existsSync(cache) ? readdirSync(cache) : [])
    .filter((name) => name.startsWith(`${release}-`) && name.endsWith(TARGET))
    .map((name) => join(cache, name));
}

/** The program gets its name last, so that tests in other processes never run half of it. */
async function downloadInto(folder: string, file: ReleaseFile): Promise<string> {
  const { download } = await import("./download.ts");
  await mkdir(folder, { recursive: true });
  const scratch = await mkdtemp(join(folder, "part-"));
  process.stderr.write(`downloading ${file.url}\n`);
  try {
    await download(file, join(scratch, file.program));
    await rename(join(scratch, file.program), join(folder, file.program));
    return join(folder, file.program);
  } catch (cause: unknown) {
    throw new Error(`cannot download ${file.url}: ${errorMessage(cause)}; ${ADVICE}`, { cause });
  } finally {
    await rm(scratch, { recursive: true });
  }
}
