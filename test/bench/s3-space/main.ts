// Measures how much of its disks a store fills, and its memory while a large object passes.
import { parseArgs } from "node:util";

import { fill } from "./fill.ts";
import { transfer } from "./large-object.ts";
import { withStore } from "./store.ts";

const USAGE = `npm run bench -- s3-space [--capacity-mib 4096] [--object-mb 10000] [--encrypted]
A size of 0 skips its phase. Each phase needs about four times its size in the temporary folder.`;
const MIB = 2 ** 20;
const SIZE_MAX = 1_000_000;

const { values } = parseArgs({
  options: {
    "capacity-mib": { type: "string", default: "4096" },
    "object-mb": { type: "string", default: "10000" },
    encrypted: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});

function sizeOf(option: "capacity-mib" | "object-mb"): number {
  const text = values[option];
  if (/^\d+$/u.test(text) && Number(text) <= SIZE_MAX) return Number(text);
  throw new Error(`--${option} must be an integer from 0 to ${SIZE_MAX}, not "${text}"`);
}

function print(line: object): void {
  console.log(JSON.stringify(line));
}

async function run(capacityBytes: number, sizeBytes: number, isEncrypted: boolean): Promise<void> {
  if (capacityBytes > 0) {
    const filled = await withStore({ capacityBytes, isEncrypted }, fill);
    print({ phase: "fill", capacityBytes, ...filled });
  }
  if (sizeBytes > 0) {
    const shape = { capacityBytes: Math.ceil((1.15 * sizeBytes) / MIB + 128) * MIB, isEncrypted };
    const sha256 = await withStore(shape, (store) => transfer(store, sizeBytes, print));
    print({ phase: "verified", sizeBytes, sha256 });
  }
}

if (values.help) console.error(USAGE);
else await run(sizeOf("capacity-mib") * MIB, sizeOf("object-mb") * 1e6, values.encrypted);
