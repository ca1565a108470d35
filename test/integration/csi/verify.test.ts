// fio writes a raw volume of two copies at random, reads everything back and compares checksums,
// again and again while the volume's targets are killed in turn. Needs root, /dev/fuse and loop
// devices.
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, it } from "@jest/globals";

import { ensureFio, FIO, verifyingPass } from "#test/support/fio.ts";
import { LocalVolume } from "#test/support/local-volume.ts";
import { waitUntil } from "#test/support/wait.ts";

const MIB = 4;
const STATES_MS = 120_000;

let folder: string;
let volume: LocalVolume;

beforeAll(async () => {
  await ensureFio("verifies a volume");
  folder = await mkdtemp(join(tmpdir(), "verify-"));
  volume = await LocalVolume.start({ folder, copies: 2, sizeBytes: MIB << 20 });
}, 120_000);

afterAll(async () => {
  await volume?.stop();
  await rm(folder, { recursive: true });
}, 60_000);

/** Kills each target in turn, and waits until it was left out and has become current again. */
async function killTargets(): Promise<void> {
  for (const at of [0, 1]) {
    await volume.killTarget(at);
    const out = { what: `target ${String(at)} to be left out`, deadlineMs: STATES_MS };
    await waitUntil(() => volume.states[at] === "Out", out);
    await volume.startTarget(at);
    const back = { what: `target ${String(at)} to be current`, deadlineMs: STATES_MS };
    await waitUntil(() => volume.states.join() === "Current,Current", back);
  }
}

it("every block is as it was written, whichever target died meanwhile", async () => {
  let isOver = false;
  const verify = async (): Promise<void> => {
    const pass = verifyingPass(volume.path, { mib: MIB, writesPerSecond: 400 });
    do await promisify(execFile)(FIO, pass);
    while (!isOver);
  };
  await Promise.all([verify(), killTargets().finally(() => (isOver = true))]);
}, 300_000);
