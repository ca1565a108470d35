// Writes the archives of a release by running the programs of its commit:
// `node hack/bootstrap.mjs test/conformance/compat/releases/main.ts RELEASE`.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";

import { sourcesAt } from "#test/support/release-at.ts";
import { LATER_RELEASES, RELEASES, type Release } from "#test/support/releases.ts";
import { waitUntil } from "#test/support/wait.ts";

import { BackupBed } from "../../odgm/support/backup-bed.ts";
import { DataClient } from "../../odgm/support/data-client.ts";
import { COLLECTION } from "../../odgm/support/members.ts";
import { clearAll, scratch, stopOdgm } from "../../odgm/support/odgm-process.ts";
import { keyFile, startOst } from "../../ost/ost-process.ts";
import { releaseData } from "./archives.ts";
import { recordCalls } from "./calls.ts";
import { readAll, RECORDED, RECORDED_TYPES } from "./contents.ts";
import { recordS3 } from "./s3.ts";
import { connectVolume, VOLUME, VOLUME_WRITE } from "./volume.ts";
import { recordWholeVolume } from "./whole-volumes.ts";

/** Writes two series of objects, with a clean stop between them and SIGKILL after the second. */
async function fill(bed: BackupBed): Promise<void> {
  const objects = Object.entries(RECORDED);
  await bed.data.set("object-7", { text: "deleted" });
  for (const [id, entries] of objects.slice(0, 20)) await bed.data.set(id, entries ?? {});
  await bed.data.batch("object-1", { text: "overwritten", extra: "deleted" });
  await stopOdgm(bed.grid.pod(0).odgm);

  const { odgm } = await bed.grid.start(0);
  const data = new DataClient(odgm.at("grpc"), COLLECTION);
  await waitUntil(() => readAll(data), { what: "the restarted member", deadlineMs: 60_000 });
  for (const [id, entries] of objects.slice(20)) await data.set(id, entries ?? {});
  await data.batch("object-1", RECORDED["object-1"] ?? {}, { deleteKeys: ["extra"] });
  await data.delete("object-7");
  data.close();
  await bed.grid.kill(0);
}

/** Returns the data folder. */
async function recordStore(root: string, shardType: "Raft" | "Mst"): Promise<string> {
  const main = join(root, "workloads", "odgm", "main.ts");
  const consistency = shardType === "Raft" ? "Strong" : "None";
  const resolvedClassJson = JSON.stringify({ consistency });
  const shape = { shardType, members: 1, partitions: 2, resolvedClassJson };
  const bed = await BackupBed.start(shape, { main });
  try {
    await fill(bed);
  } finally {
    bed.close();
  }
  return bed.grid.pod(0).dataDir;
}

/** Returns the data folder. */
async function recordVolume(root: string): Promise<string> {
  const dataDir = scratch();
  const main = join(root, "workloads", "ost", "main.ts");
  const ost = await startOst({ dataDir, main, args: ["--key-file", keyFile(scratch())] });
  try {
    const target = await connectVolume(ost.port);
    const [{ id, sizeBytes }] = VOLUME.objects;
    await target.install(VOLUME.epoch, VOLUME.map);
    await target.allocate(id, sizeBytes);
    const object = await target.open(id);
    if (object === undefined) throw new Error("the allocated object is missing");
    await object.write(VOLUME_WRITE.offset, VOLUME_WRITE.bytes, { sync: true });
    target.close();
  } finally {
    ost.kill("SIGKILL");
    await ost.ended;
  }
  return dataDir;
}

/** Packs the folder that `write` returns, unless the archive exists. */
async function record(
  release: Release,
  name: string,
  write: (root: string) => Promise<string>,
): Promise<void> {
  const archive = releaseData(release, `${name}.tgz`);
  if (existsSync(archive)) return;
  const parent = scratch();
  cpSync(await write(await sourcesAt(release)), join(parent, name), { recursive: true });
  mkdirSync(dirname(archive), { recursive: true });
  execFileSync("tar", ["-czf", archive, "--owner=0", "--group=0", "-C", parent, name]);
  console.log(`wrote ${archive}`);
}

const release = RELEASES.find((one) => one === process.argv[2]);
if (release === undefined) throw new Error(`name one of ${RELEASES.join(", ")}`);
try {
  for (const shardType of RECORDED_TYPES) {
    await record(release, shardType.toLowerCase(), (root) => recordStore(root, shardType));
  }
  // The first release has no volumes.
  if (release !== "c029429") await record(release, "volume", recordVolume);
  if (LATER_RELEASES.some((one) => one === release)) {
    await record(release, "calls", recordCalls);
    await record(release, "s3", recordS3);
    for (const kind of ["snapshots", "encrypted"] as const) {
      await record(release, kind, (root) => recordWholeVolume(root, kind));
    }
  }
} finally {
  await clearAll();
}
