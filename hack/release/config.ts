// Renders config/ for a release with kubectl's kustomize, and inserts the release's images.
import { parseAllDocuments } from "yaml";
import { join } from "node:path";

import { binaries, haveBinaries } from "#hack/cluster/build/binaries.ts";
import { findInPath } from "#hack/cluster/in-path.ts";
import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { DEVELOPMENT_TAG, REPOSITORY_HOST } from "#hack/images/model.ts";
import { PlatformError } from "#api/base/index.ts";

import type { ImageSource } from "./chart/values.ts";
import type { Manifest } from "./chart/manifest.ts";

const DEADLINE_MS = 60_000;

/** A release that cannot be written; the message says what to do. */
export class ReleaseError extends PlatformError {
  override readonly name = "ReleaseError";
  readonly code = "RELEASE";
}

/** The YAML of a folder with a kustomization. */
export async function kustomize(root: string, folder: string): Promise<string> {
  const own = haveBinaries(["kube"]) ? binaries().path("kubectl") : undefined;
  const kubectl = findInPath("kubectl") ?? own;
  if (kubectl === undefined) throw new ReleaseError("kubectl is not in PATH: install it");
  const argv = [kubectl, "kustomize", join(root, folder)];
  return (await check(hostRunner, argv, { timeoutMs: DEADLINE_MS })).stdout;
}

/** The objects of a stream of YAML documents. */
export function objectsOf(text: string): readonly Manifest[] {
  return parseAllDocuments(text).flatMap((document) => {
    const [error] = document.errors;
    if (error !== undefined) throw new ReleaseError(`no YAML: ${error.message}`);
    const object = document.toJS() as Manifest | null;
    return object === null ? [] : [object];
  });
}

const OURS = new RegExp(
  `${REPOSITORY_HOST.replaceAll(".", "\\.")}/([a-z0-9-]+):${DEVELOPMENT_TAG}\\b`,
  "g",
);

/** The text with images of the release in place of those of development. */
export function withImages(text: string, { registry, version }: ImageSource): string {
  return text.replaceAll(OURS, (_, name: string) => `${registry}/${name}:${version}`);
}

/** References of all images in a text, sorted, each once. */
export function imagesIn(text: string): readonly string[] {
  const found = [...text.matchAll(/^\s*(?:- )?image: (\S+)$/gm)].map(([, image = ""]) => image);
  return [...new Set(found)].sort();
}
