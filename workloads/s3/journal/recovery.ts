// Fills an empty index from the newest checkpoint that is complete, and the changes after it. A
// volume that does not answer fails the attempt, because skipping it would silently lose changes.
import type { S3RecoveryRequest } from "#api/workload/s3/s3-journal.ts";
import { STORE_KEY } from "#workloads/core/s3/layout/entries.ts";

import { logged } from "../store/context.ts";
import { type JournalContext, repeat, sleep } from "./context.ts";
import { Lease, LeaseWatch } from "./lease.ts";
import { Loader } from "./loader.ts";
import { replay } from "./replay.ts";
import { Sources } from "./sources.ts";
import { RECOVERY, RECOVERY_KEY, type RecoveryState } from "./state.ts";
import { readHead } from "./tenure.ts";

/** A takeover starts from the beginning, so it waits this many times as long as a writer's. */
const PATIENCE = 10;

/** Runs one attempt. Does nothing if the index has a marker, or if another gateway is at work. */
export async function recover(
  context: JournalContext,
  { journal }: S3RecoveryRequest,
  closing: AbortSignal,
): Promise<void> {
  const { index, tuning, log } = context;
  const { history } = await readHead(context);
  if ((await index.get(STORE_KEY)) !== undefined) return;
  const previous = await index.get(RECOVERY_KEY);
  if (!(await isVacant(context, previous, closing))) return;
  // Without a checkpoint nothing is written, because the restore of a backup needs an empty index.
  await (await Sources.open(context, journal)).manifests().next();
  // The request does not apply to a later index, which may be waiting for a backup.
  if ((await readHead(context)).history !== history || closing.aborted) return;
  const place = { key: RECOVERY_KEY, codec: RECOVERY, previous, marker: undefined };
  const lease = new Lease(context, { ...place, state: { entries: 0 } });
  const end = (): void => lease.end("the gateway is shutting down");
  closing.addEventListener("abort", end);
  const loop = { name: "renewing the recovery's lease", pauseMs: tuning.beatMs };
  const renewing = repeat(context, { ...loop, signal: lease.signal }, () => lease.renew());
  try {
    await lease.renew();
    await load(context, lease, await Sources.open(context, journal));
  } finally {
    closing.removeEventListener("abort", end);
    await logged(log, "the lease of the recovery is left to expire", lease.release());
    await renewing;
  }
}

async function isVacant(
  context: JournalContext,
  value: Uint8Array | undefined,
  closing: AbortSignal,
): Promise<boolean> {
  const { index, tuning } = context;
  if (value === undefined || RECOVERY.decode(value).isReleased) return true;
  const watch = new LeaseWatch();
  watch.see(value);
  while (watch.silentBeats < PATIENCE * tuning.silentBeats) {
    await sleep(context, tuning.beatMs, closing);
    watch.see(await index.get(RECOVERY_KEY));
    if (watch.silentBeats === 0 || closing.aborted) return false;
  }
  return true;
}

async function load(
  context: JournalContext,
  lease: Lease<RecoveryState>,
  sources: Sources,
): Promise<void> {
  for await (const manifest of sources.manifests()) {
    const loader = new Loader(context, lease);
    await loader.clear();
    const replaying = replay(context, {
      manifest,
      volumes: sources.volumes,
      apply: (effect) => loader.apply(effect),
    });
    const replayed = await sources.unlessLost(replaying);
    await loader.settle();
    if (replayed === undefined) continue;
    const { reachedMs, warning } = replayed;
    const recovered = { reachedMs, finishedMs: context.clock.nowMs() };
    await loader.finish(warning === undefined ? recovered : { ...recovered, warning });
    const reached = new Date(reachedMs).toISOString();
    context.log.info("recovered the index", { reached, warning, skipped: sources.losses });
    return;
  }
}
