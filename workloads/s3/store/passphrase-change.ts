// Serves `spec.passphraseChange` (docs/design/s3.md). Every gateway that was started with
// it takes the steps, without an election: each is a conditional change of the key check.
import { setTimeout as delay } from "node:timers/promises";

import { PlatformError } from "#api/base/index.ts";
import type { S3PassphraseReport } from "#api/workload/s3/s3-admin.ts";
import { GATEWAY, PREFIX } from "#workloads/core/s3/layout/entries.ts";

import type { Index } from "../index/port.ts";
import type { SegmentKeys } from "../segments/key-port.ts";
import type { KeyContext } from "./key-check.ts";
import { adoptSuccessor, checkPassphrase, readKeyCheck, replaceKeyCheck } from "./key-check.ts";
import { scanAll } from "./scan.ts";

/** The ports of a change. */
export interface PassphraseChangeOptions extends KeyContext {
  /** The key check that a recovery would find. */
  readonly journalKeyCheck: (index: Index) => Promise<string | undefined>;
}

/** The change on one gateway. */
export interface PassphraseChange {
  /** The result of the last step; undefined before it, and if no change is requested. */
  report(): S3PassphraseReport | undefined;
  /** Waits for a running step. */
  close(): Promise<void>;
}

const STEP_MS = 5_000;

const WAITS = {
  "no-previous":
    "the Secret needs the new passphrase in its entry, and the old one in the entry with the " +
    'suffix ".previous"; after a finished change, remove spec.passphraseChange',
  wrong: 'neither the entry of the Secret nor the one with the suffix ".previous" opens the store',
  gateways: "waiting until every gateway has restarted with this request",
  journal: "waiting until the index and its journal have the new wrapping of the key",
} as const;

/** Takes a step every few seconds, if this gateway has a request. */
export function startPassphraseChange(options: PassphraseChangeOptions): PassphraseChange {
  const closing = new AbortController();
  const { signal } = closing;
  let last: S3PassphraseReport | undefined;
  const running = (async () => {
    while (!signal.aborted) {
      last = await stepPassphraseChange(options);
      if (last === undefined) return;
      await Promise.allSettled([delay(STEP_MS, undefined, { signal })]);
    }
  })();
  return {
    report: () => last,
    close: () => {
      closing.abort();
      return running;
    },
  };
}

/** Takes the step that is due; undefined without a request. Failures are part of the result. */
export async function stepPassphraseChange(
  options: PassphraseChangeOptions,
): Promise<S3PassphraseReport | undefined> {
  const { keys } = options.segments;
  const id = keys?.changeId;
  if (keys === undefined || id === undefined) return undefined;
  try {
    const wait = await step(options, keys);
    return wait === undefined ? { id } : { id, pending: WAITS[wait] };
  } catch (cause: unknown) {
    if (!(cause instanceof PlatformError)) throw cause;
    return { id, pending: cause.message };
  }
}

async function step(
  options: PassphraseChangeOptions,
  keys: SegmentKeys,
): Promise<keyof typeof WAITS | undefined> {
  const { index, journalKeyCheck } = options;
  await checkPassphrase(options);
  const { check } = keys.ring;
  const stage = await keys.ring.stage();
  if (stage === "no-previous" || stage === "wrong") return stage;
  if (stage !== "due") {
    const stored = [await journalKeyCheck(index), await readKeyCheck(index)];
    if (stored.some((one) => one !== check)) return "journal";
  }
  if (stage === "changed") return undefined;
  // A gateway from before the request may lack the new passphrase, or be of an older release.
  for await (const { value } of scanAll(index, PREFIX.gateway)) {
    if (GATEWAY.decode(value).passphraseChange !== keys.changeId) return "gateways";
  }
  // After a restore of the index, taking the step again could give the store a second root key.
  if (!(await adoptSuccessor(keys, check))) {
    const { failure } = await keys.readJournalChecks();
    if (failure !== undefined) throw failure;
    const next = await keys.ring.nextCheck(check, stage);
    if (next !== undefined) await replaceKeyCheck(index, check, next);
  }
  await checkPassphrase(options);
  return "journal";
}
