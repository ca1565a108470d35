// The index on three real members of a private collection, with mutual TLS.
import { afterAll, beforeAll, describe, expect, test } from "@jest/globals";

import { Backup } from "#api/gen/oaas-backup_pb.ts";
import { DataService } from "#api/gen/oprc-data_pb.ts";
import { COLLECTION, MEMBER, OPERATOR, options } from "#test/conformance/odgm/support/members.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient, status } from "#workloads/platform/index.ts";
import type { Index } from "#workloads/s3/index/port.ts";

import { IndexBed } from "./index-bed.ts";
import { batch, bytes, increment, indexContract, textAt } from "./index-contract.ts";

let bed: IndexBed;
let index: Index;

beforeAll(async () => {
  bed = await IndexBed.start({ logBytesMax: "1000000" });
  index = await bed.open();
});
afterAll(() => bed.close());

describe("the contract", () => indexContract(() => index));

test("nothing is served without the client's certificate", async () => {
  const other = await bed.open(OPERATOR, 300);
  await expect(other.get("counter")).rejects.toMatchObject({ code: "UNAVAILABLE" });
  const plain = createGrpcClient(DataService, { address: bed.grid.pod(0).odgm.at("grpc") });
  const asked = plain.getValue({ clsId: COLLECTION, objectId: "index", key: "counter" }, options);
  await expect(asked).rejects.toMatchObject({ status: status.UNIMPLEMENTED });
  plain.close();
});

test("each write runs once while the leader is killed and a member is replaced", async () => {
  const counts = [0, 0, 0, 0];
  const stop = new AbortController();
  const writers = counts.map(async (_, at) => {
    const own = await bed.open();
    for (let count = 1; !stop.signal.aborted; count += 1) {
      await increment(own, `once/${at}`);
      counts[at] = count;
    }
  });
  const progress = async (): Promise<void> => {
    const before = [...counts];
    const hasGoneOn = () => counts.every((count, at) => count > (before[at] ?? 0) + 5);
    await waitUntil(hasGoneOn, { what: "every writer goes on", deadlineMs: 60_000 });
  };
  try {
    await progress();
    const leader = await bed.leader();
    await bed.grid.kill(leader);
    await progress();
    await bed.restart(leader);
    await progress();
    await bed.replaceMember(120_000);
    await progress();
  } finally {
    stop.abort();
    await Promise.all(writers);
  }
  const stored = await Promise.all(counts.map((_, at) => textAt(index, `once/${at}`)));
  expect(stored).toEqual(counts.map(String));
});

test("a restore removes a large index in several commands, and writes go on after it", async () => {
  for (let first = 0; first < 25_000; first += 5000) {
    const keys = Array.from({ length: 5000 }, (_, at) => `wiped/${first + at}`);
    await index.commit(batch({ set: keys.map((key) => ({ key, value: bytes("v") })) }));
  }
  const address = bed.grid.pod(await bed.leader()).odgm.at("link");
  const tls = { folder: await bed.grid.tls(MEMBER), serverIdentity: MEMBER };
  const backup = createGrpcClient(Backup, { address, tls });
  const place = { collection: COLLECTION, partition: 0, restore: 1n, attempt: 1n };
  const { parts } = await backup.beginImport({ ...place, replace: true }, { timeoutMs: 120_000 });
  // One part begins the restore, 25 remove entries, and one removes the object's record.
  expect(parts).toBeGreaterThanOrEqual(27);
  await backup.import({ ...place, part: parts + 1, last: true }, options);
  backup.close();
  expect(await index.scan({ prefix: "", limit: 1 })).toEqual({ entries: [], more: false });
  expect((await bed.shardOf(await bed.leader()))?.objects).toBe(0n);
  await increment(index, "counter");
  expect(await textAt(index, "counter")).toBe("1");
});
