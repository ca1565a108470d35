// Sizes as people read them.

const UNITS = ["", "Ki", "Mi", "Gi", "Ti", "Pi"];

/** Formats a size such as `1.5Gi`, rounded down. */
export function sizeText(bytes: number): string {
  let unit = 0;
  let value = Math.max(0, bytes);
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024;
    unit += 1;
  }
  return `${Math.floor(value * 10) / 10}${UNITS[unit] ?? ""}`;
}
