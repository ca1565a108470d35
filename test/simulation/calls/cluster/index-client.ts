// The users' operations on the class with indexes: direct writes, scans, queries and a restore.
import { Backup, type BackupRecord } from "#api/gen/oaas-backup_pb.ts";
import { DataService, type ValData } from "#api/gen/oprc-data_pb.ts";
import type { Query } from "#api/workload/oaas/classes/indexes.ts";
import { CONSISTENCY_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { createGrpcClient, GrpcFailure, type GrpcClient } from "#workloads/platform/grpc/index.ts";

import type { Seen } from "../check/indexes.ts";
import { machine } from "../machine/globals.ts";
import { drawFields, INDEXED_OBJECTS } from "../program/index-plan.ts";
import { addressOf, CLASSES } from "../program/plan.ts";
import { endpointOf, GATEWAY } from "./layout.ts";
import { eventually, orFailure } from "./polling.ts";

const CALL = { timeoutMs: 2_000 };
const [CLASS] = CLASSES;
/** A restore sends this many records at a time, so that most large objects span two parts. */
const PART_RECORDS = 3;

/** A client of the first class. It runs in the director process. */
export class IndexClient {
  readonly #data = createGrpcClient(DataService, { address: GATEWAY });
  readonly #backups: readonly GrpcClient<typeof Backup>[];

  constructor(members: number) {
    this.#backups = Array.from({ length: members }, (_, ordinal) =>
      createGrpcClient(Backup, { address: endpointOf(0, "link", ordinal) }),
    );
  }

  /** Gives the object random fields. */
  write(object: number): Promise<unknown> {
    const { all, set } = drawFields(machine().kernel.rng);
    const values = [...set].map(([key, json]) => [key, { data: Buffer.from(json) }] as const);
    const deleteKeys = all.filter((key) => !set.has(key));
    const request = { ...addressOf(object), values: Object.fromEntries(values), deleteKeys };
    return this.#data.batchSetValues(request, CALL);
  }

  delete(object: number): Promise<unknown> {
    return this.#data.delete(addressOf(object), CALL);
  }

  /** Reads every object strongly, in the order of {@link INDEXED_OBJECTS}. */
  async scan(): Promise<readonly (Seen | undefined)[]> {
    const read = (object: number) => eventually("an object", () => this.#read(object));
    return await Promise.all(INDEXED_OBJECTS.map(read));
  }

  /** Reads all pages of a query. Returns the first refusal that a retry cannot cure instead. */
  async query(query: Query, limit: number): Promise<readonly Seen[] | GrpcFailure> {
    const results: Seen[] = [];
    const first = { clsId: CLASS, query: JSON.stringify(query), limit };
    let cursor: Uint8Array | undefined;
    do {
      const request = cursor === undefined ? first : { ...first, cursor };
      const page = await eventually("a page", async () => {
        const answer = await orFailure(Array.fromAsync(this.#data.listObjects(request, CALL)));
        if (answer instanceof GrpcFailure && isTransient(answer)) throw answer;
        return { answer };
      });
      if (page.answer instanceof GrpcFailure) return page.answer;
      for (const { objectId: id, version, fields } of page.answer.slice(0, -1)) {
        results.push({ id, version, fields: parsed(fields) });
      }
      cursor = page.answer.at(-1)?.nextCursor;
    } while (cursor !== undefined);
    return results;
  }

  /** Exports a partition. */
  backUp(partition: number): Promise<readonly BackupRecord[]> {
    return this.#atLeader("a backup", async (backup) => {
      const parts = await Array.fromAsync(backup.export({ collection: CLASS, partition }, CALL));
      return parts.flatMap(({ records }) => records);
    });
  }

  /** Replaces the objects of a partition. Each failure begins a new attempt. */
  async restore(partition: number, records: readonly BackupRecord[]): Promise<void> {
    let attempt = 0n;
    await this.#atLeader("a restore", async (backup) => {
      const place = { collection: CLASS, partition, restore: 1n, attempt: (attempt += 1n) };
      const { done, parts } = await backup.beginImport({ ...place, replace: true }, CALL);
      const rest = [...records];
      for (let part = parts + 1, last = done; !last; part += 1) {
        const some = rest.splice(0, PART_RECORDS);
        last = rest.length === 0;
        await backup.import({ ...place, part, records: some, last }, CALL);
      }
      return true;
    });
  }

  /** Asks one member after the other, until one succeeds. */
  #atLeader<T>(what: string, ask: (backup: GrpcClient<typeof Backup>) => Promise<T>): Promise<T> {
    return eventually<T>(what, async () => {
      for (const backup of this.#backups) {
        const answer = await orFailure(ask(backup));
        if (!(answer instanceof GrpcFailure)) return answer;
      }
      return false;
    });
  }

  async #read(object: number): Promise<Seen | undefined> {
    const address = addressOf(object);
    const headers = { [CONSISTENCY_HEADER]: "Strong" };
    const answer = await orFailure(this.#data.get(address, { ...CALL, headers }));
    if (answer instanceof GrpcFailure) {
      if (answer.code === "NO_OBJECT") return undefined;
      throw answer;
    }
    const { obj, objectVersion: version = 0n } = answer;
    return { id: address.objectId, version, fields: parsed(obj?.entries ?? {}) };
  }
}

function isTransient({ retry, code }: GrpcFailure): boolean {
  return retry.kind !== "never" || code === "DEADLINE_EXCEEDED";
}

function parsed(entries: Readonly<Record<string, ValData>>): Seen["fields"] {
  const fields = Object.entries(entries).map(([key, { data }]): [string, unknown] => [
    key,
    JSON.parse(Buffer.from(data).toString()),
  ]);
  return Object.fromEntries(fields);
}
