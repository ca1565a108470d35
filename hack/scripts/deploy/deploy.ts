// Puts the system onto a cluster that is up: images, kinds, operators, gateway. Used by `npm start`
// and by the end-to-end tests, so that both run the very same manifests.
import { readFileSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { waitForCrds } from "#hack/cluster/crds.ts";
import { archivesOf, buildClusterImages, buildImages } from "#hack/images/index.ts";
import type { BuiltImage } from "#hack/images/index.ts";
import type { Cluster } from "#hack/cluster/index.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const OVERLAYS = join(ROOT, "config", "overlays");
const FIELD_MANAGER = "oaas-doors";
const ROLLOUT_TIMEOUT = "180s";

/** Receives progress messages, one line at a time. */
export type Say = (line: string) => void;

/** A folder of config/overlays for a throw-away cluster. */
export type LocalOverlay = "local" | "local-s3";

/** The fields of an image that {@link substituteImages} needs. */
export type ImageTag = Pick<BuiltImage, "repository" | "tag">;

/**
 * The text with every `repository:dev` of a built image replaced by the tag of its content, so that
 * a changed program changes the object that names it. With `registry`, also the repository's host.
 */
export function substituteImages(
  text: string,
  images: readonly ImageTag[],
  registry?: string,
): string {
  let result = text;
  for (const { repository, tag } of images) {
    const name = repository.slice(repository.lastIndexOf("/") + 1);
    const target = registry === undefined ? repository : `${registry.replace(/\/$/, "")}/${name}`;
    // In these manifests, a repository name is always followed by a tag.
    result = result.replaceAll(`${repository}:dev`, `${target}:${tag}`);
  }
  return result;
}

/** The packages that `npm start` applies and `npm run down` removes. */
export const SAMPLES: readonly string[] = ["quickstart", "guestbook"];

/** The manifest of one of {@link SAMPLES}. */
export function readSample(name: string): string {
  return readFileSync(join(ROOT, "config", "samples", `${name}.yaml`), "utf8");
}

/** Namespaced names of the Deployments in a stream of YAML documents. */
export function deploymentsIn(text: string): readonly { namespace: string; name: string }[] {
  return parseAllDocuments(text).flatMap((document) => {
    const object = document.toJS() as {
      readonly kind?: string;
      readonly metadata?: { readonly name?: string; readonly namespace?: string };
    } | null;
    if (object?.kind !== "Deployment" || object.metadata?.name === undefined) return [];
    const { name, namespace } = object.metadata;
    return [{ name, namespace: namespace ?? "default" }];
  });
}

/** Builds these images, or all, and loads them on the nodes; cheap when nothing changed. */
export async function shipImages(
  cluster: Cluster,
  say: Say,
  names?: readonly string[],
): Promise<readonly BuiltImage[]> {
  const images = await (names === undefined
    ? buildClusterImages({ say })
    : buildImages(names, { say }));
  await cluster.loadImages(archivesOf(images));
  return images;
}

/** A local overlay with the tags of these images. */
export async function renderSystem(
  cluster: Cluster,
  images: readonly ImageTag[],
  overlay: LocalOverlay = "local",
): Promise<string> {
  const rendered = await cluster.kubectl(["kustomize", join(OVERLAYS, overlay)]);
  return substituteImages(rendered.stdout, images, cluster.imageRegistry);
}

/** Installs the kinds and waits until the API server serves them. */
export async function installKinds(cluster: Cluster): Promise<void> {
  // Server-side: a CRD is larger than the annotation that client-side apply needs.
  const folder = join(ROOT, "crds");
  await cluster.kubectl([...applyServerSide(), "-k", folder]);
  const kinds = (await readdir(folder)).filter((name) => name.endsWith(".yaml"));
  const names = kinds.map((file) => file.replace(/^([^.]+)\.(.+)\.yaml$/, "$1.$2"));
  await waitForCrds(cluster, names);
}

/** Installs kinds, operators and gateway and waits until all their pods are up to date. */
export async function deploySystem(
  cluster: Cluster,
  images: readonly ImageTag[],
  say: Say,
  overlay: LocalOverlay = "local",
): Promise<void> {
  await installKinds(cluster);
  const manifests = await renderSystem(cluster, images, overlay);
  await cluster.kubectl([...applyServerSide(), "-f", "-"], { input: manifests });
  for (const { namespace, name } of deploymentsIn(manifests)) {
    await cluster.kubectl([
      "rollout",
      "status",
      `deployment/${name}`,
      `--namespace=${namespace}`,
      `--timeout=${ROLLOUT_TIMEOUT}`,
    ]);
    say(`${namespace}/${name} is up`);
  }
}

/** Applies a manifest of the repository with the tags of these images. */
export async function applyManifest(
  cluster: Cluster,
  text: string,
  images: readonly ImageTag[],
): Promise<void> {
  const input = substituteImages(text, images, cluster.imageRegistry);
  await cluster.kubectl([...applyServerSide(), "-f", "-"], { input });
}

function applyServerSide(): readonly string[] {
  return ["apply", "--server-side", "--force-conflicts", `--field-manager=${FIELD_MANAGER}`];
}
