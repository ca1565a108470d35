// The architectures that images are pushed for, under the names that each tool has for them.

/** An architecture, named as in image indexes and Debian packages. */
export type Architecture = "amd64" | "arm64";

/** Names of one architecture. */
export interface ArchitectureNames {
  /** The name in `process.arch` and in npm packages. */
  readonly node: string;
  /** Folder of its libraries under /lib. */
  readonly libraries: string;
  /** The dynamic linker. */
  readonly linker: string;
  /** The name in `qemu-NAME`, the emulator that runs its programs on other machines. */
  readonly qemu: string;
}

/** Every architecture that can be pushed, in the order of an image index. */
export const ARCHITECTURES: Readonly<Record<Architecture, ArchitectureNames>> = {
  amd64: {
    node: "x64",
    libraries: "x86_64-linux-gnu",
    linker: "/lib64/ld-linux-x86-64.so.2",
    qemu: "x86_64",
  },
  arm64: {
    node: "arm64",
    libraries: "aarch64-linux-gnu",
    linker: "/lib/ld-linux-aarch64.so.1",
    qemu: "aarch64",
  },
};

/** The names as a list. */
export const ARCHITECTURE_NAMES = Object.keys(ARCHITECTURES) as readonly Architecture[];

/** Whether this machine runs programs of the architecture without emulation. */
export function isOwn(architecture: Architecture): boolean {
  return ARCHITECTURES[architecture].node === process.arch;
}
