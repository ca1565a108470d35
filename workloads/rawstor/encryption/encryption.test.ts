import { createDecipheriv, randomBytes } from "node:crypto";
import { setImmediate as turn } from "node:timers/promises";

import { describe, expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { NEW_ENCRYPTION } from "#api/workload/rawstor/volume/volume-access.ts";
import { MemoryVolume } from "#test/support/memory-volume.ts";

import { EncryptedDevice } from "./encrypted-device.ts";
import { Unlocker } from "./unlock.ts";
import { unwrapDataKey } from "./wrapped-key.ts";

const BLOCK = 4096;
const KEY = randomBytes(64);
/** A key as the first release with encryption stores it, under the passphrase "open sesame". */
const STORED =
  "v1.ue_QOk9vHNMGIK8PnO77Pg.izGRarFuW6vNkudP.f5vrBOuBvoZ_l0fX-s4y2gpECQZOg3g7cK4angI7nsl6tqLiqfo60fRHjKE7mK_GfTaEBpkXjb10nHGiRBvODlkhKLibKoK0qpec_E30MGc.YFsF-eWMYnhsu26j0izliw";
const STORED_KEY =
  "alpKFRLLpI55fLo4K89CTroQxeQ0M81uXYF+9uC5X1j4Ar4CkFwkKSNZlzyTRaRrUXTS+NW0r/v9gWBESg4qwA==";

describe("EncryptedDevice", () => {
  it("stores each block under its number, and reads holes as zeros", async () => {
    const below = new MemoryVolume(4 * BLOCK);
    const device = new EncryptedDevice(below, KEY);
    const data = Buffer.alloc(BLOCK, "plain");
    await device.write(2 * BLOCK, data, { sync: true });
    await device.write(0, Buffer.alloc(BLOCK));
    expect(data.equals(Buffer.alloc(BLOCK, "plain"))).toBe(true);
    expect(below.calls).toEqual(["write 8192 4096 sync", "write 0 4096"]);
    const tweak = Buffer.from([2, ...Array<number>(15).fill(0)]);
    const stored = below.bytes.subarray(2 * BLOCK, 3 * BLOCK);
    expect(createDecipheriv("aes-256-xts", KEY, tweak).update(stored).equals(data)).toBe(true);
    const want = Buffer.concat([Buffer.alloc(2 * BLOCK), data, Buffer.alloc(BLOCK)]);
    expect(want.equals(await device.read(0, 4 * BLOCK))).toBe(true);
    await expect(device.write(4 * BLOCK - 1, data)).rejects.toThrow("beyond the end");
    await device.close();
    await expect(device.read(0, BLOCK)).rejects.toThrow("closed");
  });

  it.each([1, 2, 3])("concurrent unaligned changes lose no byte, seed %d", async (seed) => {
    const rng = seededRng(seed);
    const below = (limit: number): number => Math.floor(rng.next() * limit);
    const size = 6 * BLOCK;
    const stored = new MemoryVolume(size);
    stored.gate = async () => {
      for (let turns = below(4); turns > 0; turns -= 1) await turn();
    };
    const device = new EncryptedDevice(stored, KEY);
    const want = Buffer.alloc(size);
    for (let round = 0; round < 100; round += 1) {
      // The ranges are adjacent, so they share blocks and no bytes.
      const cuts = Array.from({ length: 8 }, () =>
        below(3) === 0 ? below(7) * BLOCK : below(size),
      );
      cuts.sort((a, b) => a - b);
      await Promise.all(
        cuts.slice(1).map((to, at) => {
          const from = cuts[at] ?? 0;
          const value = below(4) === 0 ? 0 : 1 + below(255);
          want.fill(value, from, to);
          if (value === 0) return device.discard(from, to - from);
          return device.write(from, Buffer.alloc(to - from, value));
        }),
      );
      const from = below(size);
      expect(want.subarray(from).equals(await device.read(from, size - from))).toBe(true);
    }
  });

  it("a partial write does not bring back bytes that a whole write has replaced", async () => {
    const below = new MemoryVolume(BLOCK);
    below.gate = () => turn();
    const device = new EncryptedDevice(below, KEY);
    await Promise.all([device.write(1, Buffer.from([1])), device.write(0, Buffer.alloc(BLOCK, 2))]);
    expect((await device.read(0, BLOCK))[100]).toBe(2);
  });
});

describe("keys", () => {
  const encryption = { cipher: NEW_ENCRYPTION.cipher, wrappedKey: STORED };

  it("a stored key still opens, and a changed one does not", async () => {
    const dataKey = await unwrapDataKey(STORED, "open sesame");
    expect(Buffer.from(dataKey ?? []).toString("base64")).toBe(STORED_KEY);
    const changed = `${STORED.slice(0, 60)}${STORED[60] === "A" ? "B" : "A"}${STORED.slice(61)}`;
    expect(await unwrapDataKey(changed, "open sesame")).toBeUndefined();
    await expect(unwrapDataKey(STORED.slice(1), "open sesame")).rejects.toThrow("damaged");
  });

  it.each(["\n", "\r\n"])("the passphrase may end with %j", async (end) => {
    const unlocker = new Unlocker({ secret: { key: `open sesame${end}` } });
    await expect(unlocker.check(encryption)).resolves.toBeUndefined();
  });

  it.each([
    [{}, "no key was given"],
    [{ secret: { password: "open sesame" } }, 'entry "key" of the node-stage Secret is missing'],
    [{ secret: { key: "\n" } }, "is empty"],
    [{ secret: { key: "x".repeat(4097) } }, "longer than 4096"],
    [{ secret: { key: "open sesame " } }, "the key is wrong"],
    [{ dataKey: KEY.toString("base64") }, "not that of this volume"],
  ])("keys %# are refused with the cause", async (keys, message) => {
    const failure = await new Unlocker(keys).check(encryption).catch((cause: unknown) => cause);
    expect(failure).toMatchObject({ code: "RAWSTOR_KEY" });
    expect(String(failure)).toContain(message);
    expect(String(failure)).not.toContain("sesame");
  });

  it("secretRef chooses the entry, and a plain volume refuses a key", async () => {
    const named = { ...encryption, secretRef: { name: "vault", key: "phrase" } };
    await new Unlocker({ secret: { phrase: "open sesame" } }).check(named);
    const unlocker = new Unlocker({ secret: { key: "open sesame" } });
    await expect(unlocker.check(named)).rejects.toThrow('entry "phrase" of Secret vault');
    await expect(unlocker.check(undefined)).rejects.toThrow("not encrypted");
  });
});
