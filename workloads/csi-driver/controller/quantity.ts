// Parses sizes in the format of Kubernetes quantities.
import { parseQuantity } from "#api/meta/index.ts";

const MIB = 1 << 20;
const NANO = 1_000_000_000n;

/** Formats a size, which is a whole number of MiB, as a Kubernetes quantity. */
export function quantityOf(sizeBytes: number): string {
  return `${String(sizeBytes / MIB)}Mi`;
}

/**
 * Converts a quantity to bytes, rounded up. Returns 0 for invalid text, which the API server
 * refuses anyway.
 */
export function bytesOf(quantity: string): number {
  return Number(((parseQuantity(quantity)?.nano ?? 0n) + NANO - 1n) / NANO);
}

/** Formats a size for messages, such as `1.5Gi`, rounded down. */
export function sizeText(bytes: number): string {
  const units = ["", "Ki", "Mi", "Gi", "Ti", "Pi"];
  const at = units.findLastIndex((_, power) => bytes >= 1024 ** power);
  if (at < 1) return String(Math.max(0, bytes));
  return `${String(Math.floor((bytes / 1024 ** at) * 10) / 10)}${units[at] ?? ""}`;
}
