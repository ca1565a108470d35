// Shared setup for the tests of moving slots: real members behind the real gateway, and an operator
// that adds partitions.
import { join } from "node:path";

import { expect } from "@jest/globals";

import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import { makeSlotTable, slotOf } from "#workloads/core/grid/slots/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { GatewayProgram } from "../../gateway/support/process.ts";
import { makeFolder, startGatewayProgram } from "../../gateway/support/process.ts";
import { Expander, type Shape } from "./expansion.ts";
import { writeRoutesOf } from "./generation-routes.ts";
import { COLLECTION, GATEWAY, Grid, type MemberProgram } from "./members.ts";
import { clearAll } from "./odgm-process.ts";

/** Objects that are never changed, so every listing must contain each exactly once. */
export const STILL = Array.from({ length: 120 }, (_, at) => `still-${String(at).padStart(3, "0")}`);

/** The header for a timeout that is long enough on a machine busy with other tests. */
export const PATIENT = { "x-oprc-timeout-ms": "25000" };

/** Wait options with a deadline that is long enough for a busy machine. */
export const soon = (what: string) => ({ what, deadlineMs: 120_000, intervalMs: 20 });

/** Members with a gateway in front of them. The bed also acts as their operator. */
export class Bed {
  readonly grid: Grid;
  readonly folder: Awaited<ReturnType<typeof makeFolder>>;
  readonly incarnations: readonly string[];
  readonly expander: Expander;
  readonly generations: CollectionSpec[] = [];
  gateway: GatewayProgram | undefined;
  /** How many times a member was killed. */
  strikes = 0;
  /** Runs whenever a generation was handed out. */
  hook: (spec: CollectionSpec) => Promise<void> | void = () => undefined;

  private constructor(
    grid: Grid,
    folder: Bed["folder"],
    options: { readonly incarnations: readonly string[]; readonly shape: Shape },
  ) {
    this.grid = grid;
    this.folder = folder;
    this.incarnations = options.incarnations;
    this.expander = new Expander(grid, options.incarnations, {
      shape: options.shape,
      onGeneration: async (spec) => {
        this.generations.push(spec);
        await writeRoutesOf(join(this.folder.path, "routes.json"), spec);
        await this.hook(spec);
      },
    });
  }

  static async make(members: number, shape: Shape, program: MemberProgram = {}): Promise<Bed> {
    const grid = await Grid.make(program);
    await Promise.all(Array.from({ length: members }, (_, ordinal) => grid.start(ordinal)));
    grid.pods.sort((one, two) => one.ordinal - two.ordinal);
    const incarnations = [...(await grid.format())];
    const bed = new Bed(grid, await makeFolder(), { incarnations, shape });
    bed.expander.start();
    await bed.done();
    const routes = join(bed.folder.path, "routes.json");
    bed.gateway = await startGatewayProgram([
      ...["--tls-dir", grid.tlsDir(GATEWAY), "--routes", routes],
    ]);
    return bed;
  }

  async close(): Promise<void> {
    await this.expander.stop();
    await this.gateway?.stop();
    this.grid.close();
    await clearAll();
    await this.folder.remove();
  }

  async done(): Promise<void> {
    await waitUntil(() => this.expander.isDone, soon("every slot is where it shall be"));
  }

  url(path: string): string {
    return `${this.gateway?.url ?? ""}/api/class/${COLLECTION}/objects${path}`;
  }

  /** Returns the ordinal of the partition's leader, or undefined while it has none. */
  leaderOf(partition: number): number | undefined {
    return this.expander.groups.find((group) => group.partition === partition)?.leader;
  }

  /** Kills a member abruptly, like a power cut, and restarts it at the same address. */
  async strike(ordinal: number): Promise<void> {
    this.strikes += 1;
    const { ports } = this.grid.pod(ordinal).odgm;
    await this.grid.kill(ordinal);
    await this.grid.start(ordinal, [
      ...["--listen", `127.0.0.1:${ports.grpc}`],
      ...["--link-listen", `127.0.0.1:${ports.link}`],
      ...["--admin-listen", `127.0.0.1:${ports.admin}`],
    ]);
  }
}

/** Sets the one entry of an object, as a client outside does. */
export async function put(
  bed: Bed,
  id: string,
  text: string,
  headers: Record<string, string> = {},
) {
  return await fetch(bed.url(`/${id}/entries/k`), {
    method: "PUT",
    headers: { "content-type": "application/json", ...PATIENT, ...headers },
    body: JSON.stringify({ data: Buffer.from(text).toString("base64"), type: 0 }),
  });
}

/** Reads an object through the gateway. */
export async function read(bed: Bed, id: string) {
  const response = await fetch(bed.url(`/${id}/entries/k`), { headers: PATIENT });
  return {
    status: response.status,
    etag: response.headers.get("etag"),
    text: await response.text(),
  };
}

/**
 * Pages through all objects, and returns the ids of those that are not being written, in the order
 * of the listing.
 */
async function listStill(bed: Bed, failures: string[]): Promise<readonly string[]> {
  const ids: string[] = [];
  let cursor = "";
  do {
    const after = cursor === "" ? "" : `&cursor=${encodeURIComponent(cursor)}`;
    const response = await fetch(bed.url(`?prefix=still-&limit=60${after}`), { headers: PATIENT });
    const text = await response.text();
    if (response.status !== 200) {
      failures.push(`list: ${response.status} ${text}`);
      continue;
    }
    const page = JSON.parse(text) as { objects: { object_id: string }[]; next_cursor?: string };
    ids.push(...page.objects.map((object) => object.object_id));
    cursor = page.next_cursor ?? "";
  } while (cursor !== "");
  return ids;
}

/** A client that lists the collection repeatedly. */
export class Lister {
  readonly #bed: Bed;
  readonly #running: Promise<void>;
  #isOver = false;
  readonly failures: string[] = [];
  count = 0;

  constructor(bed: Bed) {
    this.#bed = bed;
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    while (!this.#isOver) {
      expect(await listStill(this.#bed, this.failures)).toEqual(STILL);
      this.count += 1;
    }
  }
}

/** An id with this prefix whose slot goes to a new partition when 2 become 4. */
export function movingId(prefix: string): string {
  for (let at = 0; ; at += 1) {
    const slot = slotOf(xxh3, `${prefix}-${at}`);
    if (slot % 2048 >= 1024) return `${prefix}-${at}`;
  }
}

/** Checks that every object is stored in the partition that owns its slot, and in no other. */
export async function checkPlaces(bed: Bed, ids: readonly string[]): Promise<void> {
  const spec = bed.expander.committed;
  const made = makeSlotTable(spec?.slots ?? [], 4);
  if (made.kind !== "ok") throw new Error(made.message);
  const counts = [0, 0, 0, 0];
  for (const id of ids) {
    const partition = made.table[slotOf(xxh3, id)] ?? 0;
    counts[partition] = (counts[partition] ?? 0) + 1;
  }
  expect(Math.min(...counts)).toBeGreaterThan(0);
  await waitUntil(async () => {
    for (const { admin } of bed.grid.pods) {
      const { shards } = await admin.getStatus({}, { timeoutMs: 5_000 });
      for (const { partition, objects } of shards) {
        expect([partition, Number(objects)]).toEqual([partition, counts[partition]]);
      }
    }
    return true;
  }, soon("every replica holds what belongs to it and nothing else"));
}
