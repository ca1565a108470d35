// Runs skopeo, which talks to the registry with the credentials that `skopeo login`, `podman login`
// or `docker login` have stored. Builds its command lines and reduces each of its errors to one
// line.
import type { CommandResult, CommandRunner } from "#hack/cluster/run.ts";
import { ensureHostPrograms, type HostProgram } from "#hack/cluster/host-packages.ts";

import { ImageError } from "../model.ts";

/** How to reach a registry. */
export interface RegistryAccess {
  /** The host and port of the registry. */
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
 * Throws IMAGE_PUSH before the long build if the registry cannot be reached or refuses the
 * credentials. Any other answer is left to the upload to judge, because every registry has its own
 * words for an image that does not exist yet.
 */
export async function checkAccess(access: RegistryAccess, reference: string): Promise<void> {
  const tls = access.plainHttp ? ["--tls-verify=false"] : [];
  const words = ["skopeo", "inspect", "--raw", ...tls, `docker://${reference}`];
  const result = await access.runner.run(words);
  const error = errorOf(result);
  if (result.code === 0 || (await isAnswerAboutImage(access, error))) return;
  throw pushError(access, reference, error);
}

/** Uploads the image `name` of the layout in `folder`, every architecture, under one reference. */
export async function copyImage(
  access: RegistryAccess,
  { folder, name, reference }: Readonly<Record<"folder" | "name" | "reference", string>>,
): Promise<void> {
  const result = await access.runner.run(
    [
      "skopeo",
      // No trust policy is needed, because the image is our own and comes from a local folder.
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

const REFUSED = /unauthorized|authentication required|denied|forbidden|status code 40[13]/i;

/** Whether the registry was reached, and its error may only mean that the image is new. */
async function isAnswerAboutImage(access: RegistryAccess, error: string): Promise<boolean> {
  if (!/reading manifest|manifest unknown|name unknown|status code 404/i.test(error)) return false;
  if (!REFUSED.test(error)) return true;
  // Docker Hub answers "denied" for a repository that does not exist yet, also to its owner.
  if (!/denied/i.test(error)) return false;
  const login = await access.runner.run(["skopeo", "login", "--get-login", access.registry]);
  return login.code === 0;
}

function pushError(access: RegistryAccess, reference: string, error: string): ImageError {
  const { registry } = access;
  const say = (text: string): ImageError => new ImageError("IMAGE_PUSH", text);
  if (REFUSED.test(error)) {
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
