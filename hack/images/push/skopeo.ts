// skopeo speaks to the registry, with the credentials that `skopeo login`, `podman login` or
// `docker login` have stored. Here are its command lines, and its errors in one line each.
import type { CommandResult, CommandRunner } from "#hack/cluster/run.ts";
import { ensureHostPrograms, type HostProgram } from "#hack/doors/host-packages.ts";

import { ImageError } from "../model.ts";

/** How to reach a registry. */
export interface RegistryAccess {
  /** Host and port. */
  readonly registry: string;
  /** HTTP, or HTTPS with a certificate that is not verified. */
  readonly plainHttp: boolean;
  readonly runner: CommandRunner;
}

const SKOPEO: HostProgram = {
  program: "skopeo",
  package: "skopeo",
  purpose: "pushes images to registries",
};
const ATTEMPTS = "3";

/** Guarantees that skopeo is in PATH; installs Debian's package as root. */
export async function ensureSkopeo(
  runner: CommandRunner,
  say: (line: string) => void,
): Promise<void> {
  await ensureHostPrograms(runner, say, [SKOPEO], "");
}

/**
 * Throws IMAGE_PUSH if the registry does not answer or refuses the credentials. An image that does
 * not exist yet is no error.
 */
export async function checkAccess(access: RegistryAccess, reference: string): Promise<void> {
  const tls = access.plainHttp ? ["--tls-verify=false"] : [];
  const words = ["skopeo", "inspect", "--raw", ...tls, `docker://${reference}`];
  const result = await access.runner.run(words);
  if (result.code === 0 || isUnknown(errorOf(result))) return;
  throw pushError(access, reference, errorOf(result));
}

/** Uploads the image `name` of the layout in `folder`, every architecture, under one reference. */
export async function copyImage(
  access: RegistryAccess,
  { folder, name, reference }: Readonly<Record<"folder" | "name" | "reference", string>>,
): Promise<void> {
  const result = await access.runner.run(
    [
      "skopeo",
      // A policy says which images of others to trust; this one is ours, and comes from a folder.
      "--insecure-policy",
      "copy",
      "--all",
      "--preserve-digests",
      "--retry-times",
      ATTEMPTS,
      ...(access.plainHttp ? ["--dest-tls-verify=false"] : []),
      `oci:.:${name}`,
      `docker://${reference}`,
    ],
    { cwd: folder },
  );
  if (result.code !== 0) throw pushError(access, reference, errorOf(result));
}

/** The message of the last error that skopeo logged. */
export function errorOf({ stderr }: Pick<CommandResult, "stderr">): string {
  const messages = [...stderr.matchAll(/level=(?:fatal|error) msg=("(?:[^"\\]|\\.)*")/g)];
  const last = messages.at(-1)?.[1];
  if (last === undefined) return stderr.trim().split("\n").at(-1) ?? "";
  return last.slice(1, -1).replaceAll('\\"', '"').replaceAll("\\n", " ").replaceAll("\\\\", "\\");
}

function isUnknown(error: string): boolean {
  return /manifest unknown|name unknown|repository .*not found|status code 404/i.test(error);
}

function pushError(access: RegistryAccess, reference: string, error: string): ImageError {
  const { registry } = access;
  const say = (text: string): ImageError => new ImageError("IMAGE_PUSH", text);
  if (/unauthorized|authentication required|denied|forbidden|status code 40[13]/i.test(error)) {
    return say(
      `${registry} refuses to take ${reference} from you: log in with "skopeo login ${registry}" ` +
        `as a user with the right to push (${error})`,
    );
  }
  if (/server gave HTTP response to HTTPS client/i.test(error)) {
    return say(`${registry} speaks plain HTTP; if that is meant, add --plain-http`);
  }
  return say(`${reference} was not pushed: ${error}`);
}
