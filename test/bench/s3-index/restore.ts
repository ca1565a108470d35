// Backs up the index, and restores it in two attempts, with the code of the operator's Jobs.
import { assert } from "#api/base/index.ts";
import { COLLECTION, MEMBER } from "#test/conformance/odgm/support/members.ts";
import type { IndexBed } from "#test/conformance/s3/index-bed.ts";
import { FolderStore } from "#workloads/odgm/backup/job/folder-store.ts";
import { Members } from "#workloads/odgm/backup/job/members.ts";
import { runBackup } from "#workloads/odgm/backup/job/run-backup.ts";
import { runRestore } from "#workloads/odgm/backup/job/run-restore.ts";
import { silentLogger as log } from "#workloads/platform/index.ts";

const CUT = new Error("the restore is interrupted");

/** A folder whose reads fail once they have returned a number of bytes. */
class CutStore extends FolderStore {
  bytesLeft = Infinity;

  override async *read(path: string): AsyncGenerator<Uint8Array> {
    for await (const chunk of super.read(path)) {
      this.bytesLeft -= chunk.byteLength;
      if (this.bytesLeft < 0) throw CUT;
      yield chunk;
    }
  }
}

async function withMembers<T>(bed: IndexBed, use: (members: Members) => Promise<T>): Promise<T> {
  const { grid } = bed;
  const job = {
    name: "index",
    collection: COLLECTION,
    members: grid.pods.map(({ odgm }) => odgm.at("link")),
    tls: { folder: grid.tlsDir(MEMBER), identity: MEMBER },
  };
  const members = new Members(job, await grid.tls(MEMBER), log);
  return use(members).finally(() => members.close());
}

/** Writes a backup to the folder. */
export async function backUp(bed: IndexBed, folder: string): Promise<{ readonly bytes: number }> {
  const run = { store: new FolderStore(folder), keep: 1, version: "bench", owner: undefined, log };
  const { bytes } = await withMembers(bed, (members) =>
    runBackup({ ...run, collections: [members], nowMs: Date.now }),
  );
  return { bytes };
}

/**
 * Replaces the index with its backup of `bytes`. The first attempt ends halfway, and the leader is
 * killed and started again. The second attempt has to remove that half first.
 */
export async function restoreInterrupted(
  bed: IndexBed,
  folder: string,
  bytes: number,
): Promise<object> {
  const store = new CutStore(folder);
  const choice = { at: undefined, finishedBy: undefined, history: undefined };
  const run = { ...choice, store, restore: 1, replace: true, nowMs: Date.now, log };
  const attempt = () => withMembers(bed, (one) => runRestore({ ...run, collections: [one] }));
  // A restore reads the file twice, first to check it.
  store.bytesLeft = 1.5 * bytes;
  const first = await attempt().catch((cause: unknown) => {
    if (cause !== CUT) throw cause;
  });
  assert(first === undefined, "the first attempt is interrupted");
  const leader = await bed.leader();
  await bed.grid.kill(leader);
  await bed.restart(leader);
  store.bytesLeft = Infinity;
  const startedAtMs = performance.now();
  await attempt();
  return { secondAttemptSeconds: Math.round((performance.now() - startedAtMs) / 1000) };
}
