// A release in a folder of its own, its chart unpacked, and Helm to use it.
import { cp, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { parseAllDocuments } from "yaml";

import { check, type CommandResult } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { writeRelease } from "#hack/release/write.ts";

import { ensureHelm } from "./programs.ts";

/** Folder of the repository. */
export const ROOT = join(import.meta.dirname, "..", "..", "..");
/** The version and registry with which the release is built. */
export const SOURCE = { version: "1.2.3", registry: "registry.example/oaas" };

/** Every chart value that has an effect, written as a user would write it. */
export const VALUES = {
  image: { references: { odgm: "mirror.example/odgm@sha256:00" } },
  imagePullSecrets: [{ name: "registry" }],
  storageClass: "fast",
  operator: { replicas: 3, logLevel: "debug", nodeSelector: { pool: "system" } },
  gateway: {
    replicas: null,
    resources: { limits: { memory: "1Gi" } },
    tolerations: [{ key: "edge", operator: "Exists" }],
    service: { type: "LoadBalancer", annotations: { "example.com/a": "1" } },
    ingress: {
      enabled: true,
      className: "nginx",
      hosts: ["a.example.com", "b.example.com"],
      tls: [{ hosts: ["a.example.com"], secretName: "a-tls" }],
    },
    httpRoute: { enabled: true, parentRefs: [{ name: "public", namespace: "gateways" }] },
  },
  csi: { enabled: true, storageClass: { isDefault: true, copies: 3 } },
  monitoring: {
    enabled: true,
    labels: { release: "prometheus" },
    runbooks: "https://docs.example/runbooks/",
  },
};

/** A release in a scratch folder, with its chart unpacked and Helm to render it. */
export class UnpackedRelease {
  /** Scratch folder of the test; the release is in `release`, the chart in `oaas-operator`. */
  readonly folder: string;
  readonly #helm: string;

  private constructor(folder: string, helm: string) {
    this.folder = folder;
    this.#helm = helm;
  }

  static async make(): Promise<UnpackedRelease> {
    const helm = await ensureHelm();
    const folder = await mkdtemp(join(tmpdir(), "release-"));
    const made = new UnpackedRelease(folder, helm);
    await writeRelease(ROOT, { ...SOURCE, out: made.path() });
    await check(hostRunner, ["tar", "-xzf", made.path("oaas-operator-1.2.3.tgz"), "-C", folder]);
    return made;
  }

  /** `helm template` prints no notes, so a copy of the chart puts them into an object. */
  async notes(...args: readonly string[]): Promise<string> {
    const copy = join(this.folder, "with-notes");
    await cp(this.chart, copy, { recursive: true });
    const notes = '{{ include (print $.Template.BasePath "/NOTES.txt") . | toJson }}';
    await writeFile(join(copy, "templates", "notes.yaml"), `kind: Notes\nspec: ${notes}\n`);
    const only = ["--show-only", "templates/notes.yaml", "--set", "crds.install=false"];
    const text = await this.helm(["template", "oaas", copy, "-n", "oaas-system", ...only, ...args]);
    return parseAllDocuments(text)
      .flatMap((one) => one.get("spec") ?? [])
      .join("");
  }

  /** A file of the release. */
  path(...parts: readonly string[]): string {
    return join(this.folder, "release", ...parts);
  }

  /** The unpacked chart. */
  get chart(): string {
    return join(this.folder, "oaas-operator");
  }

  /** Runs Helm. A non-zero exit code does not reject the promise. */
  async tryHelm(args: readonly string[], kubeconfig = "/dev/null"): Promise<CommandResult> {
    const env = { KUBECONFIG: kubeconfig, HELM_CACHE_HOME: join(this.folder, "cache") };
    return await hostRunner.run([this.#helm, ...args], { env, timeoutMs: 120_000 });
  }

  async helm(args: readonly string[], kubeconfig?: string): Promise<string> {
    const { code, stdout, stderr } = await this.tryHelm(args, kubeconfig);
    if (code !== 0) throw new Error(`helm ${args.join(" ")}:\n${stderr}`);
    return stdout;
  }

  /** Renders the chart with these arguments. */
  async template(...args: readonly string[]): Promise<string> {
    return await this.helm(["template", "oaas", this.chart, ...args]);
  }

  /** Path of a file with these values. */
  async writeValues(values: object): Promise<string> {
    const path = join(this.folder, "values.json");
    await writeFile(path, JSON.stringify(values));
    return path;
  }

  async remove(): Promise<void> {
    await rm(this.folder, { recursive: true, force: true });
  }
}
