import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { git, type ApplicationStatus } from "../argocd.ts";
import { eventually, type Kube } from "../kube.ts";

/** A Git repository with one package, and the Application of Argo CD that deploys it. */
export class Application {
  readonly #kube: Kube;
  readonly #name: string;
  readonly #folder: string;

  constructor(kube: Kube, name: string, parent: string) {
    this.#kube = kube;
    this.#name = name;
    this.#folder = join(parent, name);
  }

  async create(manifest: string): Promise<void> {
    await mkdir(this.#folder);
    await git(this.#folder, "init", "--initial-branch=main");
    await this.commit(manifest);
    const spec = {
      project: "default",
      source: { repoURL: `file://${this.#folder}`, targetRevision: "main", path: "." },
      destination: { server: "https://kubernetes.default.svc", namespace: this.#kube.namespace },
      syncPolicy: { automated: {}, syncOptions: ["ServerSideApply=true"] },
    };
    const head = { apiVersion: "argoproj.io/v1alpha1", kind: "Application" };
    const metadata = { name: this.#name };
    await this.#kube.in("argocd").apply(JSON.stringify({ ...head, metadata, spec }));
  }

  async commit(manifest: string): Promise<void> {
    await writeFile(join(this.#folder, "package.yaml"), manifest);
    await git(this.#folder, "add", ".");
    await git(this.#folder, "commit", "--message", "edit the package");
  }

  /** Waits until the newest commit has this health and such a message, and returns the message. */
  async shows(health: RegExp, message: RegExp): Promise<string> {
    const head = await git(this.#folder, "rev-parse", "HEAD");
    const read = async (): Promise<ApplicationStatus> =>
      (await this.#kube.in("argocd").get("application", this.#name))?.status ?? {};
    const probe = async (): Promise<string | undefined> => {
      const status = await read();
      const text = status.resources?.[0]?.health?.message ?? "";
      const isSynced = status.sync?.status === "Synced" && status.sync.revision === head;
      const isShown = health.test(status.health?.status ?? "") && message.test(text);
      return isSynced && isShown ? text : undefined;
    };
    const seen = async (): Promise<string> => JSON.stringify((await read()).resources);
    return await eventually(`${this.#name} to be ${health} with ${message}`, 240_000, probe, seen);
  }
}
