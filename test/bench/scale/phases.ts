// The operations that are measured. docs/benchmarks/odgm.md describes them.
import { rm } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";

import { COLLECTION } from "#test/conformance/odgm/support/members.ts";

import type { Mix } from "./callers.ts";
import { ORDINALS } from "./cluster.ts";
import { electionsOfKill, electionsOfPlacement, type ByGroup } from "./elections.ts";
import type { Faults } from "./ledger.ts";
import { trendsOf, type Trend } from "./level.ts";
import { exportLines, generateLines, importLines, verifyLines } from "./lines.ts";
import { objectIdOf } from "./objects.ts";
import type { Footprint } from "./probes.ts";
import type { Session } from "./session.ts";

/** The runner uses member 0 as its data service, so another one is replaced. */
const REPLACED = 1;
const PAGE = 1_000;
const SOAK_SAMPLES = 60;

/** The context that a phase receives in addition to its session. */
export interface PhaseContext {
  readonly faults: Faults;
  readonly soakMs: number;
}

/** The results of a run that only the phase itself can report. */
export interface Outcome {
  /** The elections that the operation can cause. */
  readonly electionLimits?: ByGroup;
  readonly trends?: readonly Trend[];
}

/** A benchmark phase, which measures one operation. */
export interface Phase {
  /** The class that the phase needs newly loaded. If absent, the phase uses the current class. */
  readonly needs?: "empty" | "lines" | "basic" | "expiring";
  /** The calls that run meanwhile; absent: none. */
  readonly mix?: Mix;
  /** The class is out of service by design, so the pause has no aim. */
  readonly isOffline?: boolean;
  /** A step that runs before the calls begin, and is not measured. */
  prepare?(session: Session): Promise<void>;
  run(session: Session, context: PhaseContext): Promise<Outcome>;
  /** Checks the result of a phase that does not touch the class, in place of the audit. */
  verify?(session: Session, faults: Faults): Promise<void>;
}

/** All phases, in the order of a whole run. The last three run only if they are named. */
export const PHASES: ReadonlyMap<string, Phase> = new Map<string, Phase>([
  ["load", { needs: "empty", run: load }],
  ["backup", { mix: "add", prepare: removeBackup, run: backUp }],
  ["restore", { mix: "read", isOffline: true, prepare: ensureBackup, run: restore }],
  ["split", { mix: "add", run: split }],
  ["replace", { mix: "add", run: replace }],
  ["restart", { mix: "add", run: restart }],
  ["convert", { needs: "basic", mix: "add", run: convert }],
  ["expire", { needs: "expiring", mix: "add", run: expire }],
  ["list", { mix: "add", run: list }],
  ["soak", { mix: "churn", run: soak }],
  ["import", { needs: "lines", prepare: generateLines, run: importLines }],
  ["export", { prepare: ensureBackup, run: exportLines, verify: verifyLines }],
]);

async function load(session: Session): Promise<Outcome> {
  await session.loadSeed();
  return {};
}

async function removeBackup({ kept, state }: Session): Promise<void> {
  delete state.backup;
  await rm(kept.at("backup"), { recursive: true, force: true });
}

/** The backup must hold each call that was answered before it, and none that began after it. */
async function backUp({ cluster, kept, ledger, state }: Session): Promise<Outcome> {
  const { low } = ledger.ranges;
  const target = { kind: "folder", path: kept.at("backup") } as const;
  const collections = [cluster.collection];
  await cluster.runJob({ kind: "backup", collections, target, keep: 1, consistency: "Required" });
  state.backup = { low, high: ledger.ranges.high };
  return {};
}

async function ensureBackup(session: Session): Promise<void> {
  if (session.state.backup === undefined) await backUp(session);
}

async function restore(session: Session): Promise<Outcome> {
  const { ledger, state } = session;
  ledger.ranges = state.backup ?? ledger.ranges;
  await session.restore("backup");
  return {};
}

async function split({ cluster, state }: Session): Promise<Outcome> {
  const before = await cluster.statuses();
  state.layout = { ...state.layout, partitions: 2 * state.layout.partitions };
  await cluster.settle();
  return { electionLimits: electionsOfPlacement(before, await cluster.statuses()) };
}

async function replace({ cluster }: Session): Promise<Outcome> {
  const killed = (await cluster.statuses()).filter(({ ordinal }) => ordinal === REPLACED);
  await cluster.killMembers([REPLACED]);
  await cluster.eraseMember(REPLACED);
  await cluster.startMembers([REPLACED]);
  await cluster.settle();
  return { electionLimits: electionsOfKill(killed) };
}

async function restart({ cluster }: Session): Promise<Outcome> {
  const killed = await cluster.statuses();
  await cluster.killMembers(ORDINALS);
  await cluster.startMembers(ORDINALS);
  await cluster.settle();
  return { electionLimits: electionsOfKill(killed) };
}

async function convert({ cluster, state }: Session): Promise<Outcome> {
  state.layout = { ...state.layout, shardType: "Raft" };
  await cluster.settle();
  return {};
}

async function expire(session: Session): Promise<Outcome> {
  await session.cluster.until("the expired objects to go", () => session.holdsLiveObjects());
  return {};
}

/** The listing must be exactly the live objects, in order. */
async function list({ cluster, state }: Session, { faults }: PhaseContext): Promise<Outcome> {
  const { objects, expired } = state.population;
  let [next, cursor] = [expired, ""];
  do {
    const query = `limit=${PAGE}${cursor === "" ? "" : `&cursor=${encodeURIComponent(cursor)}`}`;
    const text = await cluster.gateway.request("GET", `/api/class/${COLLECTION}/objects?${query}`);
    const page = JSON.parse(text) as { objects: { object_id: string }[]; next_cursor?: string };
    for (const { object_id: id } of page.objects) {
      if (id !== objectIdOf(next)) faults.add(`${id} is listed in place of ${objectIdOf(next)}`);
      next += 1;
    }
    cursor = page.next_cursor ?? "";
  } while (cursor !== "");
  if (next !== objects)
    faults.add(`${next - expired} objects are listed, not ${objects - expired}`);
  return {};
}

async function soak({ cluster }: Session, { soakMs }: PhaseContext): Promise<Outcome> {
  const samples: (readonly Footprint[])[] = [];
  const startedMs = performance.now();
  while (samples.length < SOAK_SAMPLES) {
    const dueMs = startedMs + (soakMs * (samples.length + 1)) / SOAK_SAMPLES;
    await delay(Math.max(0, dueMs - performance.now()));
    samples.push(await cluster.probes.collect());
  }
  return { trends: trendsOf(samples) };
}
