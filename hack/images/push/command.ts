// The command line of `npm run images -- push`.
import { existsSync } from "node:fs";
import { dirname } from "node:path";

import { Command, Option } from "commander";

import { ImageError } from "../model.ts";
import { ARCHITECTURE_NAMES, type Architecture } from "./architecture.ts";
import { pushImages } from "./push.ts";
import { writePushedImages } from "./pushed-images.ts";

interface Flags {
  readonly tag: string;
  readonly arch?: Architecture;
  readonly plainHttp?: boolean;
  readonly digests?: string;
  readonly aptSources?: string;
}

async function run(destination: string, names: readonly string[], flags: Flags): Promise<void> {
  if (flags.digests !== undefined && !existsSync(dirname(flags.digests))) {
    const folder = dirname(flags.digests);
    throw new ImageError("IMAGE_DESTINATION", `--digests: there is no folder ${folder}`);
  }
  const pushed = await pushImages({
    destination,
    tag: flags.tag,
    names,
    ...(flags.arch === undefined ? {} : { architectures: [flags.arch] }),
    ...(flags.aptSources === undefined ? {} : { aptSources: flags.aptSources }),
    plainHttp: flags.plainHttp === true,
    say: (line) => console.error(line),
  });
  if (flags.digests !== undefined) await writePushedImages(flags.digests, pushed);
}

/** The subcommand `push`. */
export function pushCommand(): Command {
  return new Command("push")
    .description("build the images for amd64 and arm64 and upload them to a registry")
    .argument("<registry/prefix>", "an image NAME becomes REGISTRY/PREFIX/NAME")
    .argument("[names...]", "names of images; none means all")
    .requiredOption("--tag <tag>", "tag of every image, such as a version")
    .addOption(
      new Option("--arch <architecture>", "push for this one only").choices(ARCHITECTURE_NAMES),
    )
    .option("--digests <file>", "write the digest of each image to this JSON file")
    .option("--plain-http", "the registry has no TLS, or a certificate that is not verified")
    .option("--apt-sources <file>", "take Debian packages from these sources")
    .addHelpText("after", "\nLog in first: skopeo login REGISTRY, or docker or podman login.")
    .action(run);
}
