// Pins the partitions of several collections at one instant; see docs/design/objects.md.
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage, type Logger } from "#api/base/index.ts";
import type { ConsistencyReason } from "#api/workload/oaas/programs/backup.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";

import type { CopyRun, Settled } from "./copy.ts";
import { PAUSE_MS, RETRY_FOR_MS, type BackupClient, type Members } from "./members.ts";

/** The options of a step of a cut. */
export const STEP = { timeoutMs: 5_000 };
const ATTEMPTS_MAX = 5;
/** The least pause after a failed attempt, so that a call seldom meets two holds. */
const ATTEMPT_PAUSE_MS = 1_000;

/** The partitions of one collection that one member leads. */
export interface Share {
  readonly of: Settled;
  readonly client: BackupClient;
  readonly name: { readonly collection: string; readonly cut: string };
  readonly partitions: number[];
}

/** Confirmed pins. They hold every write that was answered before the time `at`. */
export interface TakenCut {
  readonly kind: "cut";
  readonly at: string;
  readonly shares: readonly Share[];
}

/** Why there is no cut. */
export interface NoCut {
  readonly kind: "none";
  readonly reason: ConsistencyReason;
  readonly message: string;
}

/** Tries to take a cut. The caller must keep its pins, and release them. */
export async function takeCut(run: CopyRun, all: readonly Members[]): Promise<TakenCut | NoCut> {
  const endMs = performance.now() + RETRY_FOR_MS;
  for (let attempt = 1; ; attempt += 1) {
    const shares = await prepare(all, endMs);
    const outcome = "kind" in shares ? shares : await pin(run, shares);
    if (outcome.kind === "cut") return outcome;
    run.log.warn("cut failed", { attempt, reason: outcome.reason, why: outcome.message });
    if (attempt === ATTEMPTS_MAX) return outcome;
    // The random part separates Jobs of the same schedule.
    await delay(ATTEMPT_PAUSE_MS * (1 + Math.random() / 2));
  }
}

/** Never throws, because a pin that is not released expires. */
export async function releaseCut(shares: readonly Share[], log: Logger): Promise<void> {
  const releases = shares.map(({ client, name }) =>
    client.releaseCut(name, STEP).catch((cause: unknown) => {
      log.warn("pin not released", { collection: name.collection, why: errorMessage(cause) });
    }),
  );
  await Promise.all(releases);
}

async function pin({ log, nowMs }: CopyRun, shares: readonly Share[]): Promise<TakenCut | NoCut> {
  const at = new Date(nowMs()).toISOString();
  const startedMs = performance.now();
  const pins = shares.map(({ client, name, partitions, of: { spec } }) => {
    const layout = { partitionCount: spec.partitions.length, slots: spec.slots };
    return client.pinCut({ ...name, ...layout, partitions }, STEP);
  });
  try {
    await Promise.all(pins);
    // This is the instant of the cut: every member has pinned, and none has been asked to confirm.
    const heldMs = Math.round(performance.now() - startedMs);
    await Promise.all(shares.map(({ client, name }) => client.confirmCut(name, STEP)));
    log.info("cut taken", { heldMs });
    return { kind: "cut", at, shares };
  } catch (cause: unknown) {
    await releaseCut(shares, log);
    if (!(cause instanceof GrpcFailure)) throw cause;
    const reason =
      cause.status === status.DEADLINE_EXCEEDED ? "HoldExpired" : "PartitionsUnsettled";
    return { kind: "none", reason, message: cause.message };
  }
}

/** Waits until `endMs` for elections, conversions and restores to end. */
async function prepare(all: readonly Members[], endMs: number): Promise<readonly Share[] | NoCut> {
  for (;;) {
    const found = (await Promise.all(all.map(findLeaders))).flat();
    const problem = found.find((one) => "kind" in one);
    if (problem === undefined) return found.filter((one) => "client" in one);
    if (problem.reason === "OldPods" || performance.now() > endMs) return problem;
    await delay(PAUSE_MS);
  }
}

/** Returns as soon as all partitions have a leader, so that a silent follower delays nothing. */
async function findLeaders(members: Members): Promise<readonly Share[] | NoCut> {
  const of = { members, ...(await members.settledInGrid()) };
  const name = { collection: members.collection, cut: randomUUID() };
  const missing = new Set(of.spec.partitions.map(({ partition }) => partition));
  const shares: Share[] = [];
  const failures: GrpcFailure[] = [];
  const complete = Promise.withResolvers<void>();
  const answers = members.clients(of.spec).map(async (client) => {
    try {
      const led = await client.prepareCut({ collection: name.collection }, STEP);
      const partitions = led.partitions.filter((partition) => missing.delete(partition));
      if (partitions.length > 0) shares.push({ of, client, name, partitions });
      if (missing.size === 0) complete.resolve();
    } catch (cause: unknown) {
      if (!(cause instanceof GrpcFailure)) throw cause;
      failures.push(cause);
    }
  });
  await Promise.race([complete.promise, Promise.all(answers)]);
  if (missing.size === 0) return shares;
  const where = `partition ${Math.min(...missing)} of ${members.name}`;
  if (failures.some((failure) => failure.status === status.UNIMPLEMENTED)) {
    return { kind: "none", reason: "OldPods", message: `${where} has no leader of this release` };
  }
  const why = failures[0]?.message ?? "it has no leader, or is being converted or restored";
  return { kind: "none", reason: "PartitionsUnsettled", message: `${where}: ${why}` };
}
