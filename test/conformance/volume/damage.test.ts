// Tests damage in a volume that no client has open: mds repairs it on real targets, or tries only
// once.
import { mkdir, mkdtemp, open, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, expect, it, jest } from "@jest/globals";

import type { OstTarget } from "#api/rawstor/v1alpha1/index.ts";
import type { OstStatus } from "#api/workload/rawstor/ost.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { waitUntil } from "#test/support/wait.ts";
import { Repair } from "#workloads/mds/repair.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { dataPosition } from "#workloads/ost/disk/layout.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { startOst, stopOst, type OstProcess } from "../ost/ost-process.ts";

jest.setTimeout(120_000);

const ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
const KEY = Buffer.from("k".repeat(32));
const keyOf = (volumeId: string): Uint8Array => volumeKeyOf(KEY, volumeId);
const folder = await mkdtemp(join(tmpdir(), "damage-"));
const running = new Map<string, OstProcess>();

afterAll(async () => {
  await Promise.all([...running.values()].map(stopOst));
  await rm(folder, { recursive: true });
});

async function serve(target: string) {
  const [dataDir, keyFile] = [join(folder, target), join(folder, `${target}.key`)];
  await Promise.all([mkdir(dataDir), writeFile(keyFile, KEY)]);
  const scrub = ["--scrub-interval-seconds", "1", "--health-listen", "127.0.0.1:0"];
  const ost = await startOst({ dataDir, args: ["--key-file", keyFile, ...scrub] });
  running.set(target, ost);
  return { target, address: `127.0.0.1:${ost.port}` };
}

async function rot(target: string, blocks: readonly number[]): Promise<void> {
  const file = await open(join(folder, target, "objects", ID), "r+");
  for (const block of blocks) await file.write("x", dataPosition(block * 4096));
  await file.close();
}

/** The targets as the operator would show them. */
async function targetsNow(): Promise<readonly OstTarget[]> {
  const ask = async ([name, { healthPort }]: readonly [string, OstProcess]) => {
    const response = await fetch(`http://127.0.0.1:${healthPort}/status`);
    const { damage } = (await response.json()) as OstStatus;
    return { metadata: { name }, status: { damage } } as OstTarget;
  };
  return await Promise.all([...running].map(ask));
}

it("each copy is mended from the other, and a block that both have lost is tried once", async () => {
  const spec = newMap({
    sizeBytes: 8 << 20,
    policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
    copies: [await serve("a"), await serve("b")],
  });
  const store = new OneMapStore(ID, spec, {});
  for (const copy of spec.copies) await targetObjects(keyOf).make(copy, ID, spec);
  await store.change(ID, { kind: "made" });
  const repair = new Repair(store, { keyOf, node: "a", log: silentLogger });
  const needs = (): boolean => repair.needs(store.map.spec, ID);
  const untilDamage = (counts: string) =>
    waitUntil(
      async () => {
        const targets = await targetsNow();
        store.targets = () => targets;
        return targets.map(({ status }) => status?.damage?.[0]?.blocks ?? 0).join() === counts;
      },
      { what: `damaged blocks: ${counts}`, deadlineMs: 30_000 },
    );
  expect(needs()).toBe(false);

  // More blocks than one answer of a target can list.
  const many = Array.from({ length: 300 }, (_, block) => block);
  await Promise.all([rot("a", many), rot("b", [300, 2047])]);
  await untilDamage("300,2");
  expect(needs()).toBe(true);
  await repair.run(ID);
  await untilDamage("0,0");
  expect(needs()).toBe(false);

  await Promise.all([rot("a", [5]), rot("b", [5])]);
  await untilDamage("1,1");
  expect(needs()).toBe(true);
  await repair.run(ID);
  await untilDamage("1,1");
  expect(needs()).toBe(false);
  expect(store.map.spec.copies.map(({ state }) => state)).toEqual(["Current", "Current"]);
});
