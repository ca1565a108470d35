// Reads the kernel's boot id. A different id means that the page cache was lost.
import { readFile } from "node:fs/promises";

let known: Promise<string> | undefined;

/** The kernel's boot id, which is the same in every container until the next reboot. */
export function bootId(): Promise<string> {
  known ??= readFile("/proc/sys/kernel/random/boot_id", "utf8").then((text) => text.trim());
  return known;
}
