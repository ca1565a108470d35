// The releases of Kubernetes and etcd that tests run: their versions, where they are published,
// and where they are kept. The cluster of hack/cluster uses the same ones.
import { homedir } from "node:os";
import { join } from "node:path";

/** Every source of ready-built programs has this release of Kubernetes. */
export const KUBERNETES_DEFAULT = "v1.34.3";

/** etcd server; the 3.6 line is the first with everything "consistent list from cache" needs. */
export const ETCD_VERSION = "v3.6.16";

/** One file of a release. */
export interface ReleaseFile {
  readonly url: string;
  /** Text file that has the SHA-256 of `url`'s file, alone or in a line that ends with its name. */
  readonly checksumUrl: string;
  /** Path of the program in a .tar.gz; absent if the file is the program itself. */
  readonly member?: string;
  readonly program: string;
}

/** A program of Kubernetes for Linux, with `arch` as Go names it (amd64, arm64). */
export function kubernetesFile(program: string, version: string, arch: string): ReleaseFile {
  const url = `https://dl.k8s.io/release/${version}/bin/linux/${arch}/${program}`;
  return { url, checksumUrl: `${url}.sha256`, program };
}

/** The archive of etcd for Linux. */
export function etcdFile(arch: string): ReleaseFile {
  const base = `https://github.com/etcd-io/etcd/releases/download/${ETCD_VERSION}`;
  const folder = `etcd-${ETCD_VERSION}-linux-${arch}`;
  return {
    url: `${base}/${folder}.tar.gz`,
    checksumUrl: `${base}/SHA256SUMS`,
    member: `${folder}/etcd`,
    program: "etcd",
  };
}

/** The cache folder that all checkouts share: OAAS_CACHE_DIR, which the bootstrap sets. */
export function cachesFolder(): string {
  const { OAAS_CACHE_DIR: own, XDG_CACHE_HOME: xdg } = process.env;
  return own ?? join(xdg ?? join(homedir(), ".cache"), "oaas-operator");
}
