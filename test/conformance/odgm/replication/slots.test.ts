// Adds partitions to a Hashed collection, under outside load through the real gateway: slots move
// to the new partitions while clients write, read and list. The last column of the table says
// whether the leaders of a source and of a target are killed on the way.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { SlotMoveState } from "#api/gen/oaas-admin_pb.ts";
import type { CasOutput, Operation, RegisterInput } from "#test/support/linearizability.ts";
import { checkRegisters, tellViolation } from "#test/support/linearizability.ts";
import { waitUntil } from "#test/support/wait.ts";

import { DataClient } from "../support/data-client.ts";
import type { Shape } from "../support/expansion.ts";
import { COLLECTION } from "../support/members.ts";
import { Bed, checkPlaces, Lister, movingId, put, read, soon, STILL } from "../support/slot-bed.ts";

const CLIENTS = 4;
/** Clients that write and read keys of all slots until they are told to stop. */
class Load {
  readonly history: Operation<RegisterInput, CasOutput>[] = [];
  readonly failures: string[] = [];
  /** Writes that were answered, by key. */
  readonly written = new Map<string, number>();
  readonly #bed: Bed;
  readonly #keys: readonly string[];
  readonly #runs: readonly Promise<void>[];
  #clock = 0;
  #answered = 0;
  #isOver = false;

  constructor(bed: Bed, keys: readonly string[]) {
    this.#bed = bed;
    this.#keys = keys;
    this.#runs = Array.from({ length: CLIENTS }, (_, client) => this.#run(client));
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#runs);
  }

  async more(count: number): Promise<void> {
    const want = this.#answered + count;
    await waitUntil(() => this.#answered >= want, soon(`${count} more answers`));
  }

  async #run(client: number): Promise<void> {
    for (let turn = 0; !this.#isOver; turn += 1) {
      const key = this.#keys[(client * 7 + turn) % this.#keys.length] ?? "";
      const isWrite = (client + turn) % 3 !== 0;
      const asked = { client: String(client), key, callAt: (this.#clock += 1) };
      if (isWrite)
        await this.#write({ ...asked, input: { kind: "write", value: `${client}.${turn}` } });
      else await this.#read({ ...asked, input: { kind: "read" } });
      this.#answered += 1;
    }
  }

  async #write(
    asked: Omit<Operation<RegisterInput, CasOutput>, "told"> & {
      readonly input: { readonly kind: "write"; readonly value: string };
    },
  ): Promise<void> {
    const response = await put(this.#bed, asked.key, asked.input.value);
    if (response.status === 200) {
      this.history.push({ ...asked, told: { output: "", at: (this.#clock += 1) } });
      this.written.set(asked.key, (this.written.get(asked.key) ?? 0) + 1);
      return;
    }
    this.failures.push(`write: ${response.status} ${await response.text()}`);
    this.history.push(asked);
  }

  async #read(asked: Omit<Operation<RegisterInput, CasOutput>, "told">): Promise<void> {
    const { status, text } = await read(this.#bed, asked.key);
    if (status === 200 || status === 404) {
      const output = status === 200 ? text : "";
      this.history.push({ ...asked, told: { output, at: (this.#clock += 1) } });
    } else this.failures.push(`read: ${status} ${text}`);
  }

  /** Checks that there is one history, and that each key's version matches its number of writes. */
  async check(): Promise<void> {
    // Only calls whose answer was lost with a killed member may fail.
    const isLost = (text: string): boolean => text.includes("OUTCOME_UNKNOWN");
    expect(this.failures.filter((text) => !isLost(text))).toEqual([]);
    expect(this.failures.length).toBeLessThanOrEqual(this.#bed.strikes * CLIENTS);
    const verdict = checkRegisters(this.history);
    if (verdict.kind === "violation") throw new Error(tellViolation(verdict).join("\n"));
    expect(verdict.kind).toBe("linearizable");
    for (const [key, count] of this.written) {
      const version = Number((await read(this.#bed, key)).etag?.replaceAll('"', ""));
      const unknown = this.history.filter((one) => one.key === key && one.told === undefined);
      expect(version - count).toBeGreaterThanOrEqual(0);
      expect(version - count).toBeLessThanOrEqual(unknown.length);
    }
  }
}

async function expand(bed: Bed, strikes: boolean): Promise<void> {
  const keys = [
    ...Array.from({ length: 12 }, (_, at) => `key-${at}`),
    ...[1, 2, 3, 4].map((at) => movingId(`moving${at}`)),
  ];
  const once = movingId("once");
  const headers = { "Idempotency-Key": "order-1" };
  for (const id of [...keys, once]) {
    await waitUntil(
      async () => (await read(bed, id)).status === 404,
      soon("links to every member"),
    );
  }
  const stored = await Promise.all(STILL.map(async (id) => (await put(bed, id, "x")).status));
  expect(new Set(stored)).toEqual(new Set([200]));
  expect((await put(bed, once, "new", headers)).status).toBe(200);
  expect((await put(bed, once, "paid")).status).toBe(200);

  const load = new Load(bed, keys);
  const lister = new Lister(bed);
  await load.more(40);
  const struck = new Set<SlotMoveState>();
  bed.hook = async ({ moves }) => {
    const { state, from, to } = moves[0] ?? {};
    if (!strikes || state === undefined || struck.has(state)) return;
    if (state !== SlotMoveState.COPYING && state !== SlotMoveState.CUT_OVER) return;
    struck.add(state);
    // Strike the leader, or member 0 if the group has no leader at that moment.
    await bed.strike(bed.leaderOf((state === SlotMoveState.COPYING ? from : to) ?? 0) ?? 0);
  };
  bed.expander.want({ partitions: 4 });
  await bed.done();
  await load.more(40);
  await lister.stop();
  await load.stop();

  expect(lister.failures).toEqual([]);
  expect(struck.size).toBe(strikes ? 2 : 0);
  expect(lister.count).toBeGreaterThan(0);
  await load.check();
  const again = await put(bed, once, "new", headers);
  expect([again.status, again.headers.get("idempotent-replayed")]).toEqual([200, "true"]);
  expect(await read(bed, once)).toEqual({ status: 200, etag: '"2"', text: "paid" });
  await checkPlaces(bed, [...STILL, once, ...load.written.keys()]);
  process.stdout.write(
    `slots: ${load.history.length} operations, ${lister.count} listings, ` +
      `${bed.generations.length} generations\n`,
  );
}

describe.each<readonly [string, number, Shape, boolean]>([
  [
    "Raft",
    3,
    {
      shardType: "Raft",
      replicas: 3,
      partitions: 2,
      resolvedClassJson: JSON.stringify({ consistency: "Strong" }),
      options: {},
    },
    true,
  ],
  [
    "Basic",
    2,
    { shardType: "Basic", replicas: 1, partitions: 2, resolvedClassJson: "{}", options: {} },
    false,
  ],
])("2 partitions become 4 under load: %s", (_name, members, shape, strikes) => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await Bed.make(members, shape);
  }, 180_000);

  afterAll(async () => {
    await bed.close();
  }, 30_000);

  it("no operation fails, nothing is lost, doubled or left behind", async () => {
    await expand(bed, strikes);
  }, 240_000);

  it("a caller that knows nothing of partitions is served at any member", async () => {
    for (const { odgm } of bed.grid.pods) {
      const client = new DataClient(odgm.at("grpc"), COLLECTION);
      try {
        for (const id of STILL.slice(0, 20)) expect(await client.get(id)).toEqual({ k: "x" });
      } finally {
        client.close();
      }
    }
  });
});
