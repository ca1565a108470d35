import { expect, it } from "@jest/globals";

import { largestVolumeBytes } from "#api/workload/rawstor/volume/stripe-capacity.ts";

import type { Place } from "./placement.ts";
import { placeVolume } from "./stripe-placement.ts";

const MIB = 2 ** 20;
const policy = { copies: 2, minCopies: 1, failureDomain: "Host" } as const;

/** One list of free MiB per host. */
function placesOf(hosts: readonly (readonly number[])[]): readonly Place[] {
  return hosts.flatMap((disks, host) =>
    disks.map((mib, disk) => ({
      target: `h${host}-${disk}`,
      address: "127.0.0.1:1",
      labels: {},
      host: `h${host}`,
      rack: undefined,
      zone: undefined,
      weight: 100,
      totalBytes: 1000 * MIB,
      freeBytes: mib * MIB,
    })),
  );
}

function placed(volumeId: string, sizeBytes: number, targets: number, places: readonly Place[]) {
  const volume = { volumeId, sizeBytes, policy, selector: undefined };
  return placeVolume(volume, { chunkSize: "1Mi", targets }, places);
}

it("stripes take targets that the volume does not use yet", () => {
  const found = placed("v", 40 * MIB, 4, placesOf(Array.from({ length: 8 }, () => [1000])));
  const stripes = found.kind === "placed" ? found.stripes : [];
  expect(new Set(stripes.flatMap(({ places }) => places.map(({ target }) => target))).size).toBe(8);
});

it.each([
  {
    hosts: [
      [32, 32],
      [32, 32],
      [32, 32],
    ],
    targets: 0,
  },
  {
    hosts: [
      [32, 32],
      [32, 32],
      [32, 32],
    ],
    targets: 3,
  },
  { hosts: [[90], [10, 20], [30], [7, 25]], targets: 0 },
  { hosts: [[90], [10, 20], [30], [7, 25]], targets: 32 },
])("the size that is reported for $hosts in $targets stripes can be placed", (given) => {
  const { hosts, targets } = given;
  const domains = hosts.map((disks) => disks.map((mib) => mib * MIB));
  const sizeBytes = largestVolumeBytes(domains, { ...policy, chunkBytes: MIB, targets });
  for (let id = 0; id < 30; id++) {
    const places = placesOf(hosts);
    const found = placed(`v${id}`, sizeBytes, targets, places);
    if (found.kind === "short") throw new Error(`v${id}: ${found.message}`);
    for (const { places: copies } of found.stripes) {
      expect(new Set(copies.map(({ host }) => host)).size).toBe(2);
    }
    for (const { target, freeBytes } of places) {
      const here = found.stripes.filter((one) => one.places.some((at) => at.target === target));
      expect(here.reduce((sum, one) => sum + one.sizeBytes, 0)).toBeLessThanOrEqual(freeBytes);
    }
  }
});

it("a shortage names the stripes and the room of each target", () => {
  expect(placed("v", 60 * MIB, 3, placesOf([[100], [45]]))).toEqual({
    kind: "short",
    message:
      "3 stripes of 20Mi wanted, each on 2 hosts, but the targets have room for 5 of these 6 " +
      "copies; a higher number of targets makes smaller stripes; h0-0 has 100Mi left; " +
      "h1-0 has 45Mi left",
  });
});

it("a stripe is no larger than a target can store", () => {
  const found = placed("v", 9 * 2 ** 40, 2, placesOf([[2 ** 30], [2 ** 30]]));
  expect(found).toMatchObject({ message: expect.stringContaining("holds at most 4Ti") });
});

it("stripes take only selected targets, and a shortage names the selector", () => {
  const selector = { matchLabels: { disk: "ssd" } };
  const places = placesOf([[32], [32], [1000], [1000]]).map((one, at) =>
    at < 2 ? { ...one, labels: selector.matchLabels } : one,
  );
  const place = (mib: number) =>
    placeVolume(
      { volumeId: "v", sizeBytes: mib * MIB, policy, selector },
      { chunkSize: "1Mi", targets: 2 },
      places,
    );
  const found = place(32);
  const used = found.kind === "placed" ? found.stripes.flatMap((one) => one.places) : [];
  expect(used.map(({ target }) => target).sort()).toEqual(["h0-0", "h0-0", "h1-0", "h1-0"]);
  expect(place(64)).toEqual({
    kind: "short",
    message: expect.stringContaining('the selector "disk=ssd" matches 2 of 4 OstTargets'),
  });
});
