// Live queries on real programs: a gateway, a class from its source, and two Raft partitions.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, expect, it, jest } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { waitUntil } from "#test/support/wait.ts";
import { connect, watch } from "#workloads/sdk/client/index.ts";

import { BackupBed, type RunOf } from "../odgm/support/backup-bed.ts";
import { COLLECTION } from "../odgm/support/members.ts";
import { scratch } from "../odgm/support/odgm-process.ts";
import { keyOf, pathOf, WatchBed } from "./support/watch-bed.ts";

jest.setTimeout(120_000);

const SOURCE = `import { index, method, OaaSObject, query } from "oaas";

const idsOf = async (owner: string) => {
  const { items } = await query("${COLLECTION}", "byOwner", { where: { owner } });
  return items.map(({ id }) => id).join();
};

export default class Room extends OaaSObject {
  static indexes = { byOwner: index("owner") };
  owner = "";

  @method()
  add(owner: string) {
    this.owner = owner;
  }

  @method({ readonly: true })
  siblings() {
    return idsOf(this.owner);
  }

  @method({ readonly: true, stateless: true })
  ownedBy(owner: string) {
    return idsOf(owner);
  }

  @method({ readonly: true, stateless: true })
  mine() {
    return idsOf(this.caller!.id);
  }
}
`;

interface Room {
  add(owner: string): void;
  siblings(): string;
  ownedBy(owner: string): string;
  mine(): string;
}

const bed = new WatchBed({
  source: SOURCE,
  readonly: ["siblings"],
  stateless: ["ownedBy", "mine"],
  partitions: 2,
  indexes: [{ name: "byOwner", fields: ["owner"], initial: ['""'] }],
});
const folder = { kind: "folder", path: scratch() } as const;
let backups: BackupBed;
let ending = new AbortController();

const clientOf = (user = "user0") => connect({ url: bed.gateway.url, token: keyOf(user) });
const roomOf = (id: string, user?: string) => clientOf(user).object<Room>(COLLECTION, id);

/** Reads a watch. Returns a function that waits until its last result is the given one. */
function follow(results: AsyncIterable<string>): (ids: string) => Promise<void> {
  let last: string | Error | undefined;
  const read = async (): Promise<void> => {
    for await (last of results);
  };
  read().catch((cause: unknown) => (last = new Error("the watch has failed", { cause })));
  return async (ids) => {
    const isOver = (): boolean => last === ids || last instanceof Error;
    await waitUntil(isOver, { what: `the result "${ids}"`, deadlineMs: 60_000, intervalMs: 10 });
    if (last instanceof Error) throw last;
  };
}

function followOwner(owner: string): (ids: string) => Promise<void> {
  return follow(watch(clientOf().class<Room>(COLLECTION)).ownedBy(owner, ending));
}

async function runJob(job: RunOf): Promise<void> {
  const report = await backups.run(folder, job);
  assert(report.kind === "done", JSON.stringify(report));
}

beforeAll(async () => {
  await bed.start("Raft");
  await bed.leader();
  backups = new BackupBed(bed.grid);
});
afterEach(async () => {
  ending.abort();
  ending = new AbortController();
  // A client that reconnects would also get the newest result.
  expect(await bed.metric('oaas_gateway_watches_ended_total{reason="error"}')).toBe(0);
});
afterAll(async () => {
  backups.data.close();
  await bed.close();
});

it("follows objects that enter and leave a result, for each caller", async () => {
  const one = follow(watch(clientOf("user1").class<Room>(COLLECTION)).mine(undefined, ending));
  const two = follow(watch(roomOf("any", "user2")).mine(undefined, ending));
  await Promise.all([one(""), two("")]);
  for (const id of ["a", "b", "c", "d"]) await roomOf(id).add("key:user1");
  const siblings = follow(watch(roomOf("a")).siblings(undefined, ending));
  await Promise.all([one("a,b,c,d"), siblings("a,b,c,d")]);
  await roomOf("b").add("key:user2");
  await Promise.all([one("a,c,d"), two("b"), siblings("a,c,d")]);
  await bed.send("DELETE", pathOf("c"));
  await Promise.all([one("a,d"), siblings("a,d")]);
  await roomOf("a").add("key:user2");
  await Promise.all([one("d"), two("a,b"), siblings("a,b")]);
});

it("refuses a method of an object on its class, and a caller without a key", async () => {
  const first = (results: AsyncGenerator<string>) => results.next();
  await expect(first(watch(clientOf().class<Room>(COLLECTION)).siblings())).rejects.toMatchObject({
    status: 400,
    message: expect.stringContaining("watch objects/ID/watches/siblings"),
  });
  const anonymous = connect({ url: bed.gateway.url }).class<Room>(COLLECTION);
  await expect(first(watch(anonymous).mine())).rejects.toMatchObject({ status: 401 });
});

it("follows an import, a restore and an erasure", async () => {
  await roomOf("kept").add("cleo");
  const shows = followOwner("cleo");
  await shows("kept");
  await runJob({ keep: 1 });
  const line = { class: COLLECTION, id: "imported", fields: { owner: "cleo" } };
  await writeFile(join(folder.path, "in.jsonl"), JSON.stringify(line));
  await runJob({ restore: 1, jsonLines: "in.jsonl" });
  await shows("imported,kept");
  await runJob({ restore: 2, replace: true });
  await shows("kept");
  await bed.send("PUT", `${pathOf("kept")}/erasure`);
  await shows("");
});

it("outlasts a killed leader, and a data pod that the method cannot reach", async () => {
  const leader = await bed.leader();
  const other = (leader + 1) % 3;
  await bed.runner.kill();
  await bed.startRunner(other);
  const shows = followOwner("dora");
  await shows("");
  await bed.grid.kill(leader);
  for (const id of ["e", "f", "g", "h"]) await roomOf(id).add("dora");
  await shows("e,f,g,h");
  await bed.restartMember(leader);
  await bed.grid.kill(other);
  const remove = (): Promise<boolean> => bed.send("DELETE", pathOf("e")).then(() => true);
  await waitUntil(remove, { what: "a deletion by the other two pods", deadlineMs: 60_000 });
  await bed.restartMember(other);
  await shows("f,g,h");
});
