// Sizes as Kubernetes writes them.
const MIB = 1 << 20;

const UNITS: Readonly<Record<string, number>> = {
  "": 1,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
};

/** Whole MiB. */
export function quantityOf(sizeBytes: number): string {
  return `${String(sizeBytes / MIB)}Mi`;
}

/** 0 for what is no quantity; the API server refuses that. */
export function bytesOf(quantity: string): number {
  const [, digits = "", unit = ""] = /^(\d+(?:\.\d+)?)([A-Za-z]*)$/.exec(quantity) ?? [];
  return Math.ceil(Number(digits) * (UNITS[unit] ?? 0));
}

/** For people, such as `1.5Gi`, rounded down. */
export function sizeText(bytes: number): string {
  const units = ["", "Ki", "Mi", "Gi", "Ti", "Pi"];
  const at = units.findLastIndex((_, power) => bytes >= 1024 ** power);
  if (at < 1) return String(Math.max(0, bytes));
  return `${String(Math.floor((bytes / 1024 ** at) * 10) / 10)}${units[at] ?? ""}`;
}
