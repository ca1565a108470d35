// Lists where the prebuilt programs of a recipe are published: the projects' own release files with
// their checksums, and packages of conda-forge. This file does no I/O; ready-built.ts fetches them.
import {
  etcdFile,
  kubernetesFile,
  type ReleaseFile,
} from "#controllers/runtime/testing/api-server/releases.ts";
import {
  COREDNS_VERSION,
  HELM_VERSION,
  KUBERNETES_VERSION,
  PROMETHEUS_VERSION,
} from "../versions.ts";
import type { Recipe } from "./sources.ts";

/** The arguments that print a program's version, and the pattern that a usable version matches. */
export interface VersionCall {
  readonly args: readonly string[];
  readonly matches: RegExp;
}

/** The ready-built programs of one recipe. */
export interface Release {
  readonly programs: readonly string[];
  readonly inPath: VersionCall;
  /** The release files to download; empty if none are used. */
  readonly files: readonly ReleaseFile[];
  /** `name=version` for micromamba; empty if conda-forge lacks the version. */
  readonly condaPackages: readonly string[];
}

/**
 * A program to fetch: a required or optional part of a cluster, or Helm for some tests and guides.
 */
export type Published = Pick<Recipe, "version"> & {
  readonly name: Recipe["name"] | "helm" | "prometheus";
};

/** The published programs of a recipe, if any, for `arch` as Go names it (amd64, arm64). */
export function releaseOf(name: Published["name"], arch: string): Release | undefined {
  switch (name) {
    case "kube":
      return kubernetes(arch);
    case "etcd":
      return etcd(arch);
    case "coredns":
      return coredns(arch);
    case "helm":
      return helm();
    case "prometheus":
      return prometheus(arch);
    case "metrics-server":
      return metricsServer();
    case "firewall":
      return undefined;
  }
}

/** The release of Helm. Only tests and guides need it, so PATH and conda-forge suffice. */
function helm(): Release {
  return {
    programs: ["helm"],
    inPath: { args: ["version", "--short"], matches: /^v(3\.(1[4-9]|[2-9]\d)|[4-9])\./ },
    files: [],
    condaPackages: [`kubernetes-helm=${HELM_VERSION.slice(1)}`],
  };
}

/** The release of Prometheus. Debian's build ("+ds") cannot discover the pods of a cluster. */
function prometheus(arch: string): Release {
  const version = PROMETHEUS_VERSION.slice(1);
  const base = `https://github.com/prometheus/prometheus/releases/download/${PROMETHEUS_VERSION}`;
  const folder = `prometheus-${version}.linux-${arch}`;
  return {
    programs: ["prometheus"],
    inPath: { args: ["--version"], matches: /version (2\.(3[4-9]|[4-9]\d)|[3-9]\.\d+)\.\d+ \(/ },
    files: [
      {
        url: `${base}/${folder}.tar.gz`,
        checksumUrl: `${base}/sha256sums.txt`,
        member: `${folder}/prometheus`,
        program: "prometheus",
      },
    ],
    condaPackages: [`prometheus=${version}`],
  };
}

/**
 * The release of metrics-server, which is published only as an image and so is found only in PATH.
 */
function metricsServer(): Release {
  return {
    programs: ["metrics-server"],
    inPath: { args: ["--version"], matches: /v0\.([8-9]|\d\d)\./ },
    files: [],
    condaPackages: [],
  };
}

function kubernetes(arch: string): Release {
  const programs = [
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
    "kubelet",
    "kube-proxy",
    "kubectl",
  ];
  const version = KUBERNETES_VERSION.slice(1);
  const minor = KUBERNETES_VERSION.split(".").slice(0, 2).join("\\.");
  return {
    programs,
    inPath: { args: ["--version"], matches: new RegExp(`${minor}\\.\\d+`) },
    files: programs.map((program) => kubernetesFile(program, KUBERNETES_VERSION, arch)),
    condaPackages: ["kubernetes-server", "kubernetes-node", "kubernetes-client"].map(
      (one) => `${one}=${version}`,
    ),
  };
}

function etcd(arch: string): Release {
  return {
    programs: ["etcd"],
    inPath: { args: ["--version"], matches: /etcd Version: 3\.([6-9]|\d\d)\./ },
    files: [etcdFile(arch)],
    condaPackages: [],
  };
}

function coredns(arch: string): Release {
  const version = COREDNS_VERSION.slice(1);
  const url =
    `https://github.com/coredns/coredns/releases/download/${COREDNS_VERSION}/` +
    `coredns_${version}_linux_${arch}.tgz`;
  return {
    programs: ["coredns"],
    inPath: { args: ["-version"], matches: /CoreDNS-1\.(1[1-9]|[2-9]\d)\./ },
    files: [{ url, checksumUrl: `${url}.sha256`, member: "coredns", program: "coredns" }],
    condaPackages: [],
  };
}
