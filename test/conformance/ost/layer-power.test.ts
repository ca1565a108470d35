// A complete layer never changes, wherever the power fails or the process is killed. The real
// process runs a random history, and its disk is rebuilt as of many moments and served again.
import { rm } from "node:fs/promises";

import { afterEach, describe, expect, it, jest } from "@jest/globals";

import { parseOstSettings } from "#api/workload/rawstor/ost.ts";
import { startRecording, type CrashImage, type Recording } from "#test/support/power/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import { startOst as serve } from "#workloads/ost/ost.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { RawstorError } from "#workloads/rawstor/errors.ts";

import { deletionsEnded, openCopy, startTarget } from "./layer-copy.ts";
import { LayerHistory, START_BYTES } from "./layer-history.ts";
import { keyFile, OST_MAIN, Scratch, stopOst } from "./ost-process.ts";

jest.setTimeout(600_000);

const SEED = Number(process.env["SEED"] ?? 20261227);
/** The share of all steps at which the power is cut. `POWER_CUTS=1` takes every one. */
const SHARE = Number(process.env["POWER_CUTS"] ?? 0.1);
/**
 * The disk's capacity. A small disk has the smallest journal, so the history causes checkpoints.
 */
const CAPACITY = "128Mi";

const scratch = new Scratch();
const recordings: Recording[] = [];

afterEach(async () => {
  await scratch.clear();
  for (const recording of recordings.splice(0)) await recording.discard();
});

async function diskWithObject(): Promise<string> {
  const dataDir = scratch.folder();
  const ost = await startTarget(scratch, dataDir);
  const { object } = await openCopy(ost.port, START_BYTES);
  await object.write(1 << 20, Buffer.alloc(START_BYTES - (1 << 20), "the first content"));
  await stopOst(ost);
  return dataDir;
}

/** Records the real process on `dataDir` while `work` runs, and then kills it. */
async function record(
  dataDir: string,
  work: (port: number) => Promise<unknown>,
  stub: readonly "fdatasync"[] = [],
): Promise<Recording> {
  const flags = ["--key-file", keyFile(scratch.folder()), "--capacity", CAPACITY];
  const command = [process.execPath, OST_MAIN, "--data", dataDir, "--listen", "127.0.0.1:0"];
  const running = await startRecording({ command: [...command, ...flags], dataDir, stub });
  let log = "";
  running.child.stderr?.on("data", (chunk: Buffer) => (log += chunk.toString()));
  try {
    const find = () => /serving host=\S+ port=(\d+)/.exec(log)?.[1];
    await work(Number(await waitUntil(find, { what: "the port", deadlineMs: 60_000 })));
  } finally {
    process.kill(await running.pid(), "SIGKILL");
  }
  const recording = await running.finish();
  recordings.push(recording);
  return recording;
}

async function recordHistory(rounds: number, stub?: readonly "fdatasync"[]) {
  const history = new LayerHistory(SEED);
  const dataDir = await diskWithObject();
  const work = async (port: number): Promise<void> => {
    const copy = await openCopy(port);
    await history.run(copy, rounds);
    await deletionsEnded(copy.layers);
  };
  return { history, dataDir, recording: await record(dataDir, work, stub) };
}

async function problemsOf(image: CrashImage, history: LayerHistory): Promise<readonly string[]> {
  const parsed = parseOstSettings({
    dataDir: image.folder,
    listen: "127.0.0.1:0",
    keyFile: keyFile(scratch.folder()),
  });
  if (parsed.kind !== "ok") throw new Error("settings");
  const ost = await serve(parsed.config, silentLogger);
  try {
    const copy = await openCopy(ost.port);
    const problems = await history.problemsOf(copy, image.cutAtMs);
    copy.target.close();
    return problems.map((problem) => `${problem} (${image.name})`);
  } finally {
    await ost.close();
  }
}

/** Cuts the power just before and just after a share of the moments at which a sync ends. */
async function cutAtSteps(recording: Recording, history: LayerHistory, share: number) {
  const { data, names } = recording.journal;
  const steps = new Set([...data, ...names].map(({ durableAt }) => durableAt * 1000));
  const cuts = [...steps].filter(Number.isFinite).flatMap((atMs) => [atMs - 0.002, atMs + 0.002]);
  const problems: string[] = [];
  for (const [index, cutAtMs] of cuts.entries()) {
    // The golden ratio spreads the chosen cuts evenly and without a period.
    if (((index + SEED) * 0.618034) % 1 >= share) continue;
    const mode = index % 2 === 0 ? "any" : "all-lost";
    const image = await recording.imageAt({ cutAtMs, mode, seed: SEED + index });
    problems.push(...(await problemsOf(image, history)));
    await rm(image.folder, { recursive: true });
  }
  return { cuts: cuts.length, problems };
}

describe(`a complete layer (seed ${String(SEED)})`, () => {
  it("survives a power cut at any step, also during the recovery from kill -9", async () => {
    const { history, dataDir, recording } = await recordHistory(10);
    const { cuts, problems } = await cutAtSteps(recording, history, SHARE);
    expect(problems).toEqual([]);
    expect(cuts).toBeGreaterThan(150);
    // Opening the journal gives both halves a new salt, and each checkpoint one more.
    const salts = recording.journal.data.flatMap((change) =>
      change.kind === "write" ? (/"salt":"\w+"/.exec(change.data.toString("latin1")) ?? []) : [],
    );
    expect(new Set(salts).size).toBeGreaterThan(2);
    const recovery = await record(dataDir, () => Promise.resolve());
    expect(recovery.journal.data.length).toBeGreaterThan(0);
    expect((await cutAtSteps(recovery, history, 3 * SHARE)).problems).toEqual([]);
  });

  it("is seen to change by this very check when fdatasync does nothing", async () => {
    const { history, recording } = await recordHistory(2, ["fdatasync"]);
    const problems: string[] = [];
    for await (const image of recording.crashImages(SEED, 30)) {
      problems.push(...(await problemsOf(image, history).catch(() => [])));
      if (problems.some((problem) => problem.includes("has changed"))) break;
    }
    expect(problems.join("\n")).toContain("has changed");
  });

  it("survives kill -9 under load, again and again", async () => {
    const history = new LayerHistory(SEED);
    const dataDir = await diskWithObject();
    for (let kills = 0; kills <= 5; kills++) {
      const ost = await startTarget(scratch, dataDir, ["--capacity", CAPACITY]);
      const copy = await openCopy(ost.port);
      expect(await history.problemsOf(copy, Date.now())).toEqual([]);
      await history.run(copy, 3);
      const timer = setTimeout(() => ost.kill("SIGKILL"), 5 + 23 * kills);
      await expect(history.run(copy, Infinity)).rejects.toBeInstanceOf(RawstorError);
      expect((await ost.ended).signal).toBe("SIGKILL");
      clearTimeout(timer);
    }
  });
});
