// A system of Debian packages in a folder, and how its programs run here: through its own dynamic
// linker, and through qemu-user where the processor is another one. qemu is called by name; nothing
// is registered with the kernel.
import { basename, join } from "node:path";

import { tail, type CommandRunner } from "#hack/cluster/run.ts";

import { ImageError } from "../model.ts";
import type { System } from "../system.ts";
import { ARCHITECTURES, isOwn, type Architecture } from "./architecture.ts";
import { ensureDebianProgram, type DebianHost, type DebianProgram } from "./debian.ts";
import { packageEntries } from "./package-records.ts";

/** Builds the command lines that run programs from an unpacked root folder. */
export interface Starter {
  /**
   * The command line of a program of an unpacked image. Its path and its arguments are paths of
   * this machine. The image must have the dynamic linker where programs look for it.
   */
  readonly command: (root: string, words: readonly string[]) => readonly string[];
  /** Like `command`, for a statically linked program. */
  readonly direct: (root: string, words: readonly string[]) => readonly string[];
  /** The command line that prints the libraries of a program, as `ldd` does. */
  readonly list: (root: string, program: string) => readonly string[];
}

function emulatorOf(name: string): DebianProgram {
  return {
    names: [`qemu-${name}`, `qemu-${name}-static`],
    package: "qemu-user-static",
    exclude: ["./usr/share/*", "./usr/lib/*", "./usr/bin/qemu-[!ax]*"],
  };
}

/** Returns how to start programs of this architecture. Fetches qemu if needed and not in PATH. */
export async function starterFor(architecture: Architecture, host: DebianHost): Promise<Starter> {
  const { libraries, linker, qemu } = ARCHITECTURES[architecture];
  const emulator = isOwn(architecture)
    ? undefined
    : await ensureDebianProgram(emulatorOf(qemu), host);
  const direct: Starter["direct"] = (root, words) =>
    emulator === undefined ? words : [emulator, "-L", root, ...words];
  const librariesIn = (root: string): readonly string[] => {
    return ["--library-path", join(root, "lib", libraries)];
  };
  return {
    command: (root, words) => {
      return direct(root, [join(root, linker), ...librariesIn(root), ...words]);
    },
    direct,
    list: (root, program) => {
      // In a package, the linker is a link to an absolute path, which would lead out of the folder.
      const file = join(root, "lib", libraries, basename(linker));
      return direct(root, [file, ...librariesIn(root), "--list", program]);
    },
  };
}

/** The system of unpacked packages at `root`, with the Node at `nodePath`. */
export function unpackedSystem(options: {
  readonly architecture: Architecture;
  readonly root: string;
  readonly nodePath: string;
  readonly starter: Starter;
  readonly runner: CommandRunner;
}): System {
  const { architecture, root, nodePath, starter, runner } = options;
  return {
    root,
    nodeArch: ARCHITECTURES[architecture].node,
    nodePath,
    missingPrograms: "refuse",
    ldd: async (program) => {
      const result = await runner.run(starter.list(root, program));
      if (result.code === 0) return insideOf(root, result.stdout);
      const said = tail(result.stderr || result.stdout, 5);
      throw new ImageError("IMAGE_BASE", `${program}: its libraries were not found:\n${said}`);
    },
    packagesOf: (files) => packageEntries(root, files),
  };
}

/**
 * Rewrites the linker's output to the paths that the system's own programs see. The linker itself
 * gets the path at which programs look for it. A library that was found on this machine, because
 * the packages lack it, counts as missing.
 */
export function insideOf(root: string, output: string): string {
  return output
    .split("\n")
    .map((line) => {
      const match = /^\s*(\S+) => (\/\S+) (\(0x.*)$/.exec(line);
      if (match === null) return line;
      const [, name = "", path = "", address = ""] = match;
      if (!path.startsWith(`${root}/`)) return `\t${name} => not found`;
      if (name.startsWith("/")) return `\t${name} ${address}`;
      return `\t${name} => ${path.slice(root.length)} ${address}`;
    })
    .join("\n");
}
