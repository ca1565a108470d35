// Parses the destination of a push (REGISTRY/PREFIX, where the prefix may be empty) and the tag of
// its images. Source of the grammar: the OCI distribution specification, and the references of the
// Docker command line.
import { ImageError } from "../model.ts";

const HOST = /^(?:[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?|\[[0-9a-fA-F:]+\])(?::\d{1,5})?$/;
/** One component of a repository's path. */
export const PATH_WORD = /^[a-z0-9]+(?:(?:\.|_|__|-+)[a-z0-9]+)*$/;
const TAG = /^\w[\w.-]{0,127}$/;

/** Parts of a destination that was checked. */
export interface Destination {
  /** Host and port of the registry. */
  readonly registry: string;
  /** `REGISTRY/PREFIX`: the repository of an image is this, `/` and the image's name. */
  readonly prefix: string;
}

/** Reads `REGISTRY/PREFIX`. Throws IMAGE_DESTINATION that says which part is wrong. */
export function parseDestination(text: string): Destination {
  const refuse = (why: string): never => {
    throw new ImageError("IMAGE_DESTINATION", `${JSON.stringify(text)}: ${why}`);
  };
  const scheme = /^([a-z][a-z0-9+.-]*):\/\//i.exec(text);
  if (scheme !== null) {
    refuse(`leave out the scheme ${scheme[0]}; --plain-http is for registries without TLS`);
  }
  if (text.includes("@")) refuse("leave out the digest (@...); images get their own");
  const [registry = "", ...words] = text.replace(/\/$/, "").split("/");
  const tag = /:([^:]*)$/.exec(words.at(-1) ?? "");
  if (tag !== null) refuse(`leave out the tag :${tag[1] ?? ""}; it is given with --tag`);
  const looksLikeHost = /[.:]/.test(registry) || registry === "localhost";
  if (!HOST.test(registry) || !looksLikeHost) {
    refuse("it must begin with the registry's host name, as in registry.example.com/team/oaas");
  }
  const bad = words.find((word) => !PATH_WORD.test(word));
  if (bad !== undefined) {
    refuse(`${JSON.stringify(bad)}: a prefix has small letters, digits, and single . _ - between`);
  }
  return { registry, prefix: [registry, ...words].join("/") };
}

/** Throws IMAGE_DESTINATION unless registries accept the tag. */
export function checkTag(tag: string): void {
  if (TAG.test(tag)) return;
  throw new ImageError(
    "IMAGE_DESTINATION",
    `--tag ${JSON.stringify(tag)}: a tag has up to 128 letters, digits, _ . and -, and begins ` +
      "with none of . and -",
  );
}

/** Returns the reference `REGISTRY/PREFIX/NAME:TAG` of a pushed image. */
export function referenceOf(prefix: string, name: string, tag: string): string {
  return `${prefix}/${name}:${tag}`;
}
