// The record of a push: the digest of each image under the tag, so that a release can pin it.
import { readFile } from "node:fs/promises";

import { errorMessage } from "#api/base/index.ts";

import { writeAtomic } from "../base-layer.ts";
import { ImageError } from "../model.ts";
import type { ImageDigests } from "./oci-layout.ts";

/** An image in a registry. */
export interface PushedImage extends ImageDigests {
  /** `PREFIX/NAME@DIGEST`, which names the same image even after the tag has moved. */
  readonly reference: string;
}

/** The images of one push, sorted by name. */
export interface PushedImages {
  /** `REGISTRY/PREFIX`. */
  readonly prefix: string;
  readonly tag: string;
  readonly images: readonly PushedImage[];
}

/** Writes the file of `--digests`. */
export async function writePushedImages(path: string, pushed: PushedImages): Promise<void> {
  await writeAtomic(path, Buffer.from(`${JSON.stringify(pushed, undefined, 2)}\n`));
}

/** Reads what `--digests` wrote. Throws IMAGE_PUSH if the file is something else. */
export async function readPushedImages(path: string): Promise<PushedImages> {
  try {
    const value: unknown = JSON.parse(await readFile(path, "utf8"));
    if (isPushedImages(value)) return value;
  } catch (cause) {
    throw new ImageError("IMAGE_PUSH", `${path}: ${errorMessage(cause)}`, cause);
  }
  throw new ImageError(
    "IMAGE_PUSH",
    `${path}: no list of pushed images; npm run images -- push --digests writes one`,
  );
}

function isPushedImages(value: unknown): value is PushedImages {
  if (typeof value !== "object" || value === null) return false;
  const { prefix, tag, images } = value as Partial<Record<keyof PushedImages, unknown>>;
  if (typeof prefix !== "string" || typeof tag !== "string" || !Array.isArray(images)) return false;
  return images.every((image: unknown) => {
    const { name, digest, platforms, reference } = (image ?? {}) as Partial<
      Record<string, unknown>
    >;
    return (
      typeof name === "string" &&
      typeof digest === "string" &&
      typeof reference === "string" &&
      typeof platforms === "object" &&
      platforms !== null
    );
  });
}
