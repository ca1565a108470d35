// A second replica is built from the only one, under writes and rotating snapshots.
import { setTimeout as delay } from "node:timers/promises";

import { ID } from "#test/conformance/mds/volume-bed.ts";

import { STEADY_WRITES_PER_SECOND, SteadyLoad } from "./load.ts";
import type { Result, Settings } from "./phase.ts";
import { Rotation, SNAPSHOT_INTERVAL_MS, SNAPSHOTS_KEPT } from "./rotation.ts";
import { secondsSince, Subject, writerOf } from "./subject.ts";
import { verify } from "./verify.ts";

const TIMEOUT_MS = 180_000;
/** A rebuild that ends only because it holds back writes or snapshots misses the aim. */
const SHARE_MIN = 0.9;

/** The time counts from adding the replica to the map. */
export async function rebuild(settings: Settings): Promise<readonly Result[]> {
  const subject = await Subject.start(settings.sizeBytes, 1, 1);
  const { store } = subject.bed;
  await subject.slowDown("sparse");
  const load = new SteadyLoad(subject, writerOf(await subject.open()));
  const rotation = new Rotation(subject);
  await delay(SNAPSHOTS_KEPT * SNAPSHOT_INTERVAL_MS);
  const [writesBefore, snapshotsBefore] = [load.acknowledged, rotation.readyCount];
  const addedAtMs = performance.now();
  await store.change(ID, { kind: "policy", policy: { ...store.map.spec.policy, copies: 2 } });
  const copy = { target: "t1", address: `127.0.0.1:${String(subject.target(1).port)}` };
  await store.change(ID, { kind: "add", copy });
  const isWhole = await subject.becomesWhole(addedAtMs + (settings.timeoutMs ?? TIMEOUT_MS));
  const seconds = secondsSince(addedAtMs);
  const figures = {
    seconds,
    states: subject.states,
    writesPerSecond: Math.round((load.acknowledged - writesBefore) / seconds),
    longestWriteMs: Math.round(load.longestWriteMs),
    snapshots: rotation.readyCount - snapshotsBefore,
    snapshotsDue: Math.floor((seconds * 1000) / SNAPSHOT_INTERVAL_MS),
    ...(isWhole ? {} : { work: store.map.status?.work }),
    ...(await subject.diskCounts()),
  };
  await Promise.all([load.stop(), subject.speedUp()]);
  const snapshots = await rotation.stop();
  const isMet =
    isWhole &&
    figures.writesPerSecond >= SHARE_MIN * STEADY_WRITES_PER_SECOND &&
    figures.snapshots >= Math.floor(SHARE_MIN * figures.snapshotsDue);
  const aim = `ends under ${String(STEADY_WRITES_PER_SECOND)} writes a second and rotating snapshots`;
  return [{ aim, isMet, figures, ...(await verify(subject, snapshots)) }];
}
