// Members of a collection whose objects are backed up and restored by the real program.
import { createHash } from "node:crypto";

import { toJson } from "@bufbuild/protobuf";

import { assert } from "#api/base/index.ts";
import { ObjDataSchema } from "#api/gen/oprc-data_pb.ts";
import type { BackupJob, JobReport, JobTarget } from "#api/workload/oaas/programs/backup.ts";
import { BACKUP_JOB_ENV, parseReport } from "#api/workload/oaas/programs/backup.ts";
import { waitUntil } from "#test/support/wait.ts";
import { runJob } from "#workloads/odgm/backup/job/job.ts";
import { silentLogger } from "#workloads/platform/index.ts";

import { DataClient } from "./data-client.ts";
import { COLLECTION, Grid, MEMBER, options, type MemberProgram } from "./members.ts";
import { launch, type Ended } from "./odgm-process.ts";

/** Name of the OdgmCollection. */
export const NAME = "cart";

/** The configuration of the collection under test. */
export interface BedShape {
  readonly shardType: "Basic" | "Raft" | "Mst";
  readonly members: number;
  readonly partitions: number;
  /** Replicas of each partition; default 1. */
  readonly replicas?: number;
  /** Default Folded. */
  readonly objectIds?: "Exact" | "";
  readonly resolvedClassJson?: string;
  /** Default: the newest. */
  readonly callFormat?: number;
  /** Functions of the class. */
  readonly functions?: readonly {
    readonly name: string;
    readonly url: string;
    readonly concurrency?: string;
  }[];
}

/** The fields that differ from job to job. */
export type RunOf =
  | Omit<Extract<BackupJob, { kind: "backup" }>, Common>
  | Omit<Extract<BackupJob, { kind: "restore" }>, Common>;
type Common = "kind" | "collections" | "target";

/** The OdgmBackup that owns the backup runs. */
export const OWNER = { cluster: "c", namespace: "shop", name: "nightly" };

/** The members of one collection, with methods that run backups and restores against them. */
export class BackupBed {
  readonly grid: Grid;
  readonly data: DataClient;

  constructor(grid: Grid) {
    this.grid = grid;
    this.data = new DataClient(grid.pod(0).odgm.at("grpc"), COLLECTION);
  }

  /** New members with certificates of a new authority, which serve an empty collection. */
  static async start(
    { shardType, members, partitions, replicas = 1, functions = [], ...more }: BedShape,
    program: MemberProgram = {},
  ): Promise<BackupBed> {
    const grid = await Grid.make(program);
    await Promise.all(Array.from({ length: members }, (_, ordinal) => grid.start(ordinal)));
    const incarnations = await grid.format();
    const plain = grid.spec(partitions);
    const wanted = grid.spec(partitions, {
      ...more,
      shardType,
      functions: [...functions],
      members: plain.members.map((member) => {
        return { ...member, incarnation: incarnations[member.ordinal] ?? "" };
      }),
      partitions: plain.partitions.map(({ partition }) => {
        const ordinals = Array.from({ length: replicas }, (_, at) => (partition + at) % members);
        const founders = ordinals.map((ordinal) => incarnations[ordinal] ?? "");
        const ids = ordinals.map((ordinal) => BigInt(ordinal + 1));
        // A Basic partition with founders is being converted to Raft.
        if (shardType === "Basic") return { partition, members: ids };
        return { partition, members: ids, founded: 1n, founders };
      }),
    });
    await grid.rollOut(0n, wanted);
    await waitUntil(async () => (await countPreferredLeaders(grid)) >= partitions, {
      what: "every partition is led by its first member",
      deadlineMs: 30_000,
    });
    return new BackupBed(grid);
  }

  /** Runs a job to its end, in this process. */
  async run(target: JobTarget, job: RunOf): Promise<JobReport> {
    return await runJob({
      job: this.job(target, job),
      version: "test",
      log: silentLogger,
      env: process.env,
    });
  }

  /** Runs the program as a pod does. */
  async runProgram(target: JobTarget, job: RunOf): Promise<Ended & { report?: JobReport }> {
    const env = { [BACKUP_JOB_ENV]: JSON.stringify(this.job(target, job)) };
    const ended = await launch({ args: ["job"], env }).ended;
    const line = ended.log.split("\n").find((text) => text.startsWith("{"));
    const report = parseReport(line ?? "");
    return report === undefined ? ended : { ...ended, report };
  }

  /** Builds the job as the operator would. */
  job(target: JobTarget, job: RunOf): BackupJob {
    const collection = {
      name: NAME,
      collection: COLLECTION,
      members: this.grid.pods.map(({ odgm }) => odgm.at("link")),
      tls: { folder: this.grid.tlsDir(MEMBER), identity: MEMBER },
    };
    const parts = { collections: [collection], target };
    return "keep" in job
      ? { kind: "backup", owner: OWNER, ...parts, ...job }
      : { kind: "restore", ...parts, ...job };
  }
  /** Every object as readers see it, by id, with its version. */
  async objects(): Promise<ReadonlyMap<string, string>> {
    const found = new Map<string, string>();
    for (let after: Uint8Array | undefined; ;) {
      const cursor = after === undefined ? {} : { cursor: after };
      const page = await this.data.listObjects({ limit: 500, ...cursor });
      for (const { name, version } of page) found.set(name, `${version} ${await this.#read(name)}`);
      after = page.at(-1)?.cursor;
      if (after === undefined || after.byteLength === 0) return found;
    }
  }

  close(): void {
    this.data.close();
    this.grid.close();
  }

  async #read(id: string): Promise<string> {
    const { obj } = await this.data.raw.get(this.data.to(id), options);
    if (obj === undefined) throw new Error(`object ${id} has gone`);
    // Ignore the metadata, because the object's location may differ.
    const { metadata, ...content } = toJson(ObjDataSchema, obj) as Record<string, unknown>;
    assert(metadata !== undefined, "an object says where it is");
    return createHash("sha256").update(JSON.stringify(content)).digest("hex");
  }
}

/** Any other leader would hand over a few seconds later, and so interrupt the calls of a test. */
async function countPreferredLeaders({ pods }: Grid): Promise<number> {
  let count = 0;
  for (const { admin, ordinal } of pods) {
    const { shards } = await admin.getStatus({}, options);
    const led = shards.filter((one) => one.leader && one.partition % pods.length === ordinal);
    count += new Set(led.map(({ partition }) => partition)).size;
  }
  return count;
}
