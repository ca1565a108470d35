// An encrypted volume and a limited one, on real targets behind the real mds.
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { NEW_ENCRYPTION } from "#api/workload/rawstor/volume/volume-access.ts";
import { ID, startVolumeBed, type VolumeBed } from "#test/conformance/mds/volume-bed.ts";
import { waitUntil } from "#test/support/wait.ts";
import { openVolume, type OpenedVolume, type VolumeKeys } from "#workloads/rawstor/index.ts";

jest.setTimeout(120_000);

const TEXT = "a text that no target may see";
const DATA = Buffer.alloc(64 << 10, TEXT);
const KEYS = { secret: { key: "open sesame" } };
const until = <T>(what: string, look: () => T) => waitUntil(look, { what, deadlineMs: 60_000 });

let bed: VolumeBed;
let opened: OpenedVolume[];

function setMap(spec: RawstorMapSpec): void {
  bed.store.map = { ...bed.store.map, spec };
}

async function open(keys: VolumeKeys = {}): Promise<OpenedVolume> {
  const volume = await openVolume({ mds: bed.mds, volumeId: ID, node: "t0", keys });
  opened.push(volume);
  return volume;
}

async function holdsData(volume: OpenedVolume): Promise<boolean> {
  return DATA.equals(await volume.read(4096, DATA.length));
}

async function targetsWith(text: string | Buffer): Promise<number> {
  const found = new Set<string>();
  for (const target of ["t0", "t1"]) {
    const all = await readdir(join(bed.folder, target), { recursive: true, withFileTypes: true });
    for (const file of all.filter((one) => one.isFile())) {
      if ((await readFile(join(file.parentPath, file.name))).includes(text)) found.add(target);
    }
  }
  return found.size;
}

beforeEach(async () => {
  opened = [];
  bed = await startVolumeBed(2, 4 << 20);
  setMap({ ...bed.spec(), encryption: NEW_ENCRYPTION });
});

afterEach(async () => {
  for (const volume of opened) await volume.close();
  await bed.stop();
});

it("the targets have the wrapped key before the first write, and never plaintext", async () => {
  const volume = await open(KEYS);
  expect(await targetsWith(bed.spec().encryption?.wrappedKey ?? "no key")).toBe(2);
  await volume.write(4096, DATA, { sync: true });
  const dataKey = volume.dataKey?.() ?? "";
  await volume.close();
  for (const secret of [TEXT, "open sesame", dataKey, Buffer.from(dataKey, "base64")]) {
    expect(await targetsWith(secret)).toBe(0);
  }
  expect(await holdsData(await open(KEYS))).toBe(true);
  expect(await holdsData(await open({ dataKey }))).toBe(true);
});

it("a wrong key, no key and an older client leave the present client alone", async () => {
  const volume = await open(KEYS);
  const { epoch } = bed.spec();
  await expect(open({ secret: { key: "other" } })).rejects.toThrow("the key is wrong");
  await expect(open()).rejects.toThrow("no key was given");
  const older = async () => bed.store.change(ID, { kind: "open", holder: "old", node: "t0" });
  await expect(older()).rejects.toThrow('the feature "encryption"');
  expect(bed.spec().epoch).toBe(epoch);
  await volume.write(4096, DATA, { sync: true });
});

it.each([0, 100])(
  "a map from before the first mount, %d epochs on, regains its key",
  async (by) => {
    const backup = bed.spec();
    const volume = await open(KEYS);
    await volume.write(4096, DATA, { sync: true });
    await volume.close();
    const { encryption } = bed.spec();
    setMap({ ...backup, epoch: backup.epoch + by });
    await expect(open({ secret: { key: "other" } })).rejects.toThrow("the key is wrong");
    expect(await holdsData(await open(KEYS))).toBe(true);
    expect(bed.spec().encryption).toEqual(encryption);
  },
);

it("a map that has lost its encryption admits no plain client", async () => {
  await (await open(KEYS)).close();
  const { encryption: _, ...plain } = bed.spec();
  setMap(plain);
  await expect(open()).rejects.toThrow("the volume is encrypted");
});

it("mds rebuilds a copy without the key, and regardless of the limits", async () => {
  const volume = await open(KEYS);
  await bed.targets[1]?.stop();
  await volume.write(4096, DATA, { sync: true });
  await volume.close();
  await bed.store.change(ID, { kind: "qos", qos: { iops: 1, bytesPerSecond: 4096 } });
  expect(bed.spec().copies[1]?.state).toBe("Out");
  await bed.targets[1]?.start();
  await until("the rebuild", () => bed.spec().copies[1]?.state === "Current");
  await until("the end of the repair", () => bed.spec().lease === undefined);
  expect(await targetsWith(bed.spec().encryption?.wrappedKey ?? "no key")).toBe(2);
  await bed.targets[0]?.stop();
  expect(await holdsData(await open(KEYS))).toBe(true);
});

it("a limit in the map holds requests up until it is removed", async () => {
  await bed.store.change(ID, { kind: "qos", qos: { bytesPerSecond: 4096 } });
  const volume = await open(KEYS);
  // This write uses up the bandwidth limit for the next 17 minutes.
  await volume.write(0, Buffer.alloc(4 << 20));
  let isRead = false;
  const reading = volume.read(0, 4096).then(() => (isRead = true));
  await volume.flush();
  await volume.resized();
  expect(isRead).toBe(false);
  await bed.store.change(ID, { kind: "qos" });
  await reading;
});
