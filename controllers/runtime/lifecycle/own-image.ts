// Derives the images of the programs that an operator runs from the image of its own container. All
// images of a release share one registry and one tag, so a tool that rewrites the operator's image
// (kustomize, Helm, an admission policy) thereby rewrites them all.
import type { Pod } from "kubernetes-types/core/v1.js";

import type { Client } from "../client/client.ts";
import { KINDS } from "../kinds/builtin.ts";
import type { ObjectKey } from "../kinds/kind.ts";

/** Name of the container of an operator in its pod. */
export const OPERATOR_CONTAINER = "operator";

/**
 * The image of the container `operator` of this pod, as its manifest names it. Throws if there is
 * no such pod or container.
 */
export async function readOwnImage(client: Client, pod: ObjectKey): Promise<string> {
  const found = await client.get<Pod>(KINDS.Pod, pod);
  const containers = found?.spec?.containers ?? [];
  const image = containers.find(({ name }) => name === OPERATOR_CONTAINER)?.image;
  if (image !== undefined) return image;
  throw new Error(
    `pod ${pod.namespace}/${pod.name} has no container "${OPERATOR_CONTAINER}" with an image: ` +
      "name the images of what the operator runs by its flags",
  );
}

interface Reference {
  /** The registry and path with a trailing slash; empty if the image has none. */
  readonly prefix: string;
  readonly tag: string | undefined;
  readonly hasDigest: boolean;
}

function parseReference(image: string): Reference {
  const [named = "", digest] = image.split("@");
  const lastAt = named.lastIndexOf("/") + 1;
  const colon = named.indexOf(":", lastAt);
  return {
    prefix: named.slice(0, lastAt),
    tag: colon === -1 ? undefined : named.slice(colon + 1),
    hasDigest: digest !== undefined,
  };
}

/**
 * Derives the image `name` from the operator's: `R/operator-oaas:V` -> `R/odgm:V`. A digest is
 * dropped if there is also a tag. Returns undefined for a digest alone, from which no other image
 * can be derived.
 */
export function imageBeside(own: string, name: string): string | undefined {
  const { prefix, tag, hasDigest } = parseReference(own);
  if (tag === undefined) return hasDigest ? undefined : `${prefix}${name}`;
  return `${prefix}${name}:${tag}`;
}

/**
 * Like {@link imageBeside}, but throws an error that names the flag to set if there is no such
 * image.
 */
export function requireImageBeside(own: string, name: string, flag: string): string {
  const image = imageBeside(own, name);
  if (image !== undefined) return image;
  throw new Error(
    `the operator's image ${own} has a digest and no tag, from which the image of ${name} does ` +
      `not follow: set ${flag}=IMAGE`,
  );
}

/** The version that the tag of an image names (`v1.2.3` -> `1.2.3`); undefined for other tags. */
export function versionOfImage(image: string): string | undefined {
  return /^v?(\d+\.\d+\.\d+(?:-[\w.-]+)?)$/.exec(parseReference(image).tag ?? "")?.[1];
}
