// XXH3 of many small blocks. The addon allocates a Buffer for every hash, which costs several times
// as much as hashing 4 KiB. So this calls xxHash's own C function in the addon's library, by koffi.
// It is not part of index.ts, so that images that move no blocks need no koffi.
import { readFileSync } from "node:fs";

import koffi from "koffi";

import { xxh128Text, xxh3 } from "./index.ts";

/** koffi returns a number instead of a bigint if the value fits into one. */
type HashAt = (address: number, lengthBytes: number) => number | bigint;

type HashOf = (data: Uint8Array, lengthBytes: number) => number | bigint;

type Hash128Of = (data: Uint8Array, bytes: number) => Record<"low" | "high", number | bigint>;

/** Binds the native hash functions on Linux. Other systems use the addon's functions. */
function bind(): { hashAt: HashAt; hashOf: HashOf; hash128Of: Hash128Of } | undefined {
  if (process.platform !== "linux") return undefined;
  const maps = readFileSync("/proc/self/maps", "utf8");
  const library = / (\/.*\/xxhash-addon\/.*\.node)$/m.exec(maps)?.[1];
  if (library === undefined) return undefined;
  // On x86 the dispatching form chooses the widest vector instructions of the processor.
  const name = process.arch === "x64" ? "XXH3_64bits_dispatch" : "XXH3_64bits";
  const loaded = koffi.load(library);
  const halves = koffi.struct({ low: "uint64_t", high: "uint64_t" });
  return {
    hashAt: loaded.func(`uint64_t ${name}(uintptr_t data, size_t length)`),
    hashOf: loaded.func(`uint64_t ${name}(const void *data, size_t length)`),
    hash128Of: loaded.func("XXH3_128bits", halves, ["const void *", "size_t"]),
  };
}

const { hashAt, hashOf, hash128Of } = bind() ?? {};
const EMPTY_HASH = xxh3(new Uint8Array(0));

/** {@link xxh3}, with the widest vector instructions and without an allocation. */
export function xxh3Direct(data: Uint8Array): bigint {
  if (data.byteLength === 0) return EMPTY_HASH;
  return hashOf === undefined ? xxh3(data) : BigInt(hashOf(data, data.byteLength));
}

/** {@link xxh128Text} in hexadecimal digits, without the Buffer that the addon allocates. */
export function xxh128Direct(data: Uint8Array): string {
  if (hash128Of === undefined || data.byteLength === 0) return xxh128Text(data, "hex");
  const { high, low } = hash128Of(data, data.byteLength);
  return ((BigInt(high) << 64n) | BigInt(low)).toString(16).padStart(32, "0");
}

/** Calls `take` with {@link xxh3} of each block of `data`, in order; the last may be short. */
export function xxh3Blocks(
  data: Uint8Array,
  blockBytes: number,
  take: (hash: bigint, index: number) => void,
): void {
  if (data.byteLength === blockBytes) {
    take(xxh3Direct(data), 0);
    return;
  }
  const address = Number(koffi.address(data));
  for (let at = 0, index = 0; at < data.byteLength; at += blockBytes, index++) {
    const lengthBytes = Math.min(blockBytes, data.byteLength - at);
    const hash = hashAt?.(address + at, lengthBytes) ?? xxh3(data.subarray(at, at + lengthBytes));
    take(BigInt(hash), index);
  }
}
