// Checks that the kernel can serve block devices. A new enough version passes at once. Vendors
// backport features to kernels with old numbers, so an older kernel is asked for each feature.
import { closeSync } from "node:fs";
import { release as kernelRelease } from "node:os";

import { openFuseContext } from "./fuse-device.ts";
import { KernelError } from "./libc.ts";
import { tryLoopConfigure } from "./loop-device.ts";
import { takeDescriptor } from "./processes.ts";

/** A feature of the kernel; `use` throws KernelError if it is missing. */
export interface KernelFeature {
  readonly name: string;
  readonly use: () => Promise<void> | void;
}

const FEATURES: readonly KernelFeature[] = [
  { name: "fsopen", use: () => closeSync(openFuseContext()) },
  { name: "pidfd_getfd", use: () => closeSync(takeDescriptor(process.pid, process.stderr.fd)) },
  { name: "LOOP_CONFIGURE", use: tryLoopConfigure },
];

/** Whether a release such as `5.14.0-427.el9.x86_64` has at least this version. */
export function isLinuxAtLeast(major: number, minor: number, release = kernelRelease()): boolean {
  const [hasMajor = 0, hasMinor = 0] = release.split(".").map((part) => Number.parseInt(part, 10));
  return hasMajor > major || (hasMajor === major && hasMinor >= minor);
}

/** Rejects with KERNEL_UNSUPPORTED, naming the missing feature, if volumes cannot work here. */
export async function checkKernel(
  release: string = kernelRelease(),
  features: readonly KernelFeature[] = FEATURES,
): Promise<void> {
  if (isLinuxAtLeast(5, 8, release)) return;
  const missing: string[] = [];
  for (const { name, use } of features) {
    try {
      await use();
    } catch (cause: unknown) {
      if (!(cause instanceof KernelError)) throw cause;
      missing.push(`${name} (${cause.message})`);
    }
  }
  if (missing.length === 0) return;
  throw new KernelError(
    "KERNEL_UNSUPPORTED",
    `volumes need Linux 5.8 or newer, but this node runs ${release}, which lacks ` +
      `${missing.join(", ")}: upgrade the node's kernel`,
  );
}
