// The deletion of unused blobs by three real members, while their collection grows, is converted
// from Basic to Raft and loses its leader. The members' hours are short, and the test writes a
// bucket in which every blob has been marked long ago, so one missed reference loses a blob.
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { ODGM_ENV } from "#api/workload/oaas/programs/odgm.ts";
import { makeFolder, writeFiles } from "#test/integration/cli/project-folder.ts";
import { waitUntil } from "#test/support/wait.ts";
import { blobOwnerOf, issueBlobName } from "#workloads/core/grid/entries/index.ts";
import { blobFolderOf, type BlobFolder } from "#workloads/odgm/files/bucket.ts";
import { seriesKeyOf } from "#workloads/odgm/files/folder-survey.ts";
import { silentLogger } from "#workloads/platform/index.ts";
import { startStandalone, type Standalone } from "#workloads/s3/standalone.ts";

import { COLLECTION, MEMBER } from "../support/members.ts";
import { Bed, PATIENT, read, soon } from "../support/slot-bed.ts";

const KEYS = { accessKeyId: "files-test", secretAccessKey: "a secret of this test" };
const LONG_AGO_MS = Date.now() - 100 * 86_400_000;
const OWNER = blobOwnerOf("identity-1", MEMBER);
const SHORT_HOURS = `const real = setTimeout;
  globalThis.setTimeout = (run, ms, ...rest) =>
    real(run, ms === 3600000 && new Error().stack.includes("file-cleanup") ? 20 : ms, ...rest);`;

let folder: string;
let s3: Standalone;
let bed: Bed;
let bucket: BlobFolder;
let blobs = 0;

beforeAll(async () => {
  folder = await makeFolder();
  const listen = { host: "127.0.0.1", port: 0 };
  const buckets = [{ name: "pictures", cors: [] }];
  s3 = await startStandalone({
    folder: join(folder, "s3"),
    listen,
    ...KEYS,
    buckets,
    log: silentLogger,
  });
  await writeFiles(join(folder, "secrets", "key"), {
    AWS_ACCESS_KEY_ID: KEYS.accessKeyId,
    AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey,
  });
  const shape = { shardType: "Basic", replicas: 1, partitions: 2, options: {} } as const;
  bed = await Bed.make(
    3,
    { ...shape, resolvedClassJson: "" },
    {
      env: { [ODGM_ENV.fileSecretsDir]: join(folder, "secrets") },
      nodeArgs: ["--import", `data:text/javascript,${encodeURIComponent(SHORT_HOURS)}`],
    },
  );
  await waitUntil(async () => (await read(bed, "any")).status === 404, soon("a link"));
}, 180_000);

afterAll(async () => {
  await bed.close();
  await s3.close();
  await rm(folder, { recursive: true });
}, 60_000);

async function oldBlob(id: string, owner = OWNER, nowMs = LONG_AGO_MS): Promise<string> {
  const random = String((blobs += 1)).padStart(32, "0");
  const entry = { cls: COLLECTION, partition: 0, id, key: "picture" };
  const name = issueBlobName(entry, { owner, nowMs, random });
  await bucket.touch(name);
  return name;
}

function mark(name: string): Promise<void> {
  return bucket.touch(`${name}.unused1-${Math.floor(LONG_AGO_MS / 1000)}`);
}

async function stored(): Promise<readonly string[]> {
  const keys: string[] = [];
  for await (const key of bucket.list("")) if (!key.includes(".")) keys.push(key);
  return keys;
}

it("deletes only unused blobs through growth, conversion and the loss of a leader", async () => {
  const endpoint = `http://127.0.0.1:${s3.port}`;
  const store = { bucket: "pictures", endpoint, secretRef: { name: "key" } };
  const place = { store, prefix: `${COLLECTION}/`, keys: () => KEYS, nowMs: Date.now };
  bucket = blobFolderOf({ ...place, signal: new AbortController().signal });
  const used: string[] = [];
  for (let at = 0; at < 16; at += 1) {
    const name = await oldBlob(`user-${at}`);
    const request = { method: "PUT", headers: PATIENT, body: JSON.stringify(name) };
    expect((await fetch(bed.url(`/user-${at}/entries/picture`), request)).status).toBe(200);
    used.push(name);
  }
  // This blob owner belongs to a copy of these disks in another namespace.
  const copied = blobOwnerOf("identity-1", `${MEMBER}-copy`);
  const kept = [...used, await oldBlob("user-0", copied, LONG_AGO_MS - 1000)].toSorted();
  await bucket.touch(seriesKeyOf(OWNER, { sinceMs: LONG_AGO_MS, lastMs: Date.now() }));
  const expectPassDuring = async (change: () => Promise<void>): Promise<void> => {
    const state = { isChanging: true };
    const changed = change().finally(() => (state.isChanging = false));
    // Every cleanup pass removes the marks of the blobs that it finds in use.
    const marking = waitUntil(
      async () => {
        await Promise.all(kept.map(mark));
        return !state.isChanging;
      },
      { ...soon("the end of the change"), intervalMs: 300 },
    );
    await Promise.all([changed, marking]);
    const unused = await oldBlob("user-0");
    await waitUntil(async () => {
      if (!(await stored()).includes(unused)) return true;
      // A pass that saw the blob without this mark has left a fresh one.
      for await (const key of bucket.list(`${unused}.`)) {
        if (Number(key.split("-").at(-1)) * 1000 > LONG_AGO_MS) await bucket.remove(key);
      }
      await mark(unused);
      return false;
    }, soon("the deletion of an unused blob"));
    expect(await stored()).toEqual(kept);
  };
  const want = (change: Parameters<Bed["expander"]["want"]>[0]) => (): Promise<void> => {
    bed.expander.want(change);
    return bed.done();
  };
  const files = { ...store, deleteUnusedAfterDays: 30 };
  const resolvedClassJson = JSON.stringify({ keys: [{ name: "picture", type: "File" }], files });
  await expectPassDuring(want({ resolvedClassJson, partitions: 4 }));
  await expectPassDuring(want({ shardType: "Raft", replicas: 3 }));
  await waitUntil(() => bed.leaderOf(0) !== undefined, soon("a leader"));
  const leader = bed.leaderOf(0) ?? 0;
  await expectPassDuring(() => bed.grid.kill(leader));
}, 400_000);
