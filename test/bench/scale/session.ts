// One loaded class with its processes and its ledger.
import { rm } from "node:fs/promises";

import { COLLECTION, MEMBER } from "#test/conformance/odgm/support/members.ts";
import { Members } from "#workloads/odgm/backup/job/members.ts";
import { silentLogger } from "#workloads/platform/index.ts";

import { Audit } from "./audit.ts";
import { Cluster, ORDINALS, type ClusterOptions } from "./cluster.ts";
import type { Kept, KeptState } from "./kept.ts";
import { Ledger, type Faults } from "./ledger.ts";
import { seedRecords, writeSeed, type SeedRecord } from "./seed.ts";

/** The cluster and the state that the phases work on. */
export class Session {
  readonly cluster: Cluster;
  readonly kept: Kept;
  readonly state: KeptState;
  readonly ledger: Ledger;
  readonly #deadlineMs: number;

  private constructor(cluster: Cluster, { kept, state, deadlineMs }: ClusterOptions) {
    this.cluster = cluster;
    this.kept = kept;
    this.state = state;
    this.ledger = new Ledger(state.population.objects, state.counters);
    this.#deadlineMs = deadlineMs;
  }

  /** Starts the processes. */
  static async open(options: ClusterOptions): Promise<Session> {
    return new Session(await Cluster.start(options), options);
  }

  /** Generates the backup that {@link loadSeed} restores, by default that of the population. */
  async writeSeed(
    records: Iterable<SeedRecord> = seedRecords(this.state.population, Date.now()),
  ): Promise<void> {
    await writeSeed(this.kept.at("seed"), records);
  }

  /** Loads the objects into the empty class. */
  async loadSeed(): Promise<void> {
    await this.restore("seed");
    await rm(this.kept.at("seed"), { recursive: true });
  }

  /** Replaces the content of the class with the backup in this kept folder. */
  async restore(folder: string): Promise<void> {
    await this.cluster.runJob({
      kind: "restore",
      collections: [this.cluster.collection],
      target: { kind: "folder", path: this.kept.at(folder) },
      restore: Date.now(),
      replace: true,
    });
  }

  /** Whether each partition's replicas agree on their objects, and all count the live ones. */
  async holdsLiveObjects(): Promise<boolean> {
    const statuses = await this.cluster.statuses();
    const counts = new Map<number, bigint>();
    for (const { partition, objects } of statuses.flatMap(({ shards }) => shards)) {
      if ((counts.get(partition) ?? objects) !== objects) return false;
      counts.set(partition, objects);
    }
    const { objects, expired } = this.state.population;
    const total = [...counts.values()].reduce((sum, count) => sum + Number(count), 0);
    return statuses.length === ORDINALS.length && total === objects - expired;
  }

  /** Reads every record from the leaders and checks it. No call may be running. */
  async audit(faults: Faults): Promise<void> {
    const audit = new Audit(this.state.population, this.ledger, faults);
    await this.readRecords((record) => audit.take(record));
    audit.finish();
  }

  /** Reads every record in the form that it has in a backup, from all leaders at once. */
  async readRecords(take: (record: SeedRecord) => void): Promise<void> {
    const { collection, grid } = this.cluster;
    const members = new Members(collection, await grid.tls(MEMBER), silentLogger);
    try {
      const spec = await members.settled();
      const exports = spec.partitions.map(async ({ partition }) => {
        const request = { collection: COLLECTION, partition, withCalls: true };
        let hasBegun = false;
        await members.lead(spec, partition, async (client) => {
          // A second export would repeat records, which the audit would report as duplicates.
          if (hasBegun) throw new Error(`the export of partition ${partition} was interrupted`);
          for await (const { records } of client.export(request, { timeoutMs: this.#deadlineMs })) {
            hasBegun = true;
            records.forEach(take);
          }
        });
      });
      await Promise.all(exports);
    } finally {
      members.close();
    }
  }
}
