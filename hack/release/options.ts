// The options of a release: its version, the location of its images, and the folder to write.
import { InvalidArgumentError } from "commander";

import { PATH_WORD } from "#hack/images/push/destination.ts";

/** A release to write. */
export interface ReleaseOptions {
  /** The tag of all images. Without a leading `v`, it is also the version of the chart. */
  readonly version: string;
  /** Registry and folder of the images, without a slash at the end. */
  readonly registry: string;
  /** Absolute path of a folder that is new or empty. */
  readonly out: string;
}

const PART = "(?:0|[1-9]\\d*)";
const VERSION = new RegExp(
  `^v?${PART}\\.${PART}\\.${PART}(?:-[0-9A-Za-z-]+(?:\\.[0-9A-Za-z-]+)*)?$`,
);

/** Parses a semantic version that is also a valid tag. Throws InvalidArgumentError otherwise. */
export function parseVersion(text: string): string {
  if (VERSION.test(text) && text.length <= 128) return text;
  throw new InvalidArgumentError("expected a semantic version such as 1.2.3 or v1.2.3-rc.1");
}

const HOST = /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?(:\d{1,5})?$/i;

/** Parses `HOST[:PORT][/FOLDER...]`. Throws InvalidArgumentError naming the invalid part. */
export function parseRegistry(text: string): string {
  if (text.includes("://")) {
    throw new InvalidArgumentError("expected HOST/FOLDER without a scheme such as https://");
  }
  const [host = "", ...folders] = text.replace(/\/$/, "").split("/");
  if (!HOST.test(host)) {
    throw new InvalidArgumentError(`"${host}" is no host, expected such as registry.example/oaas`);
  }
  const bad = folders.find((folder) => !PATH_WORD.test(folder));
  if (bad === undefined) return [host, ...folders].join("/");
  throw new InvalidArgumentError(`"${bad}" is no folder of a registry: lower-case letters, digits`);
}
