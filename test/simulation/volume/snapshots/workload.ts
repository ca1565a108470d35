// The workload on the volume. Users work slowly most of the time, and in bursts while a target
// works on layers, because only then can a write race with that work.
import { piecesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";
import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import type { RemoteDevice } from "#workloads/rawstor/block-device.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import { isDamage } from "#workloads/rawstor/volume/salvage.ts";

import { watchReadable } from "../bad-sectors.ts";
import { sectorsOf } from "./judge.ts";
import type { SnapshotWorld, User } from "./world.ts";

const BLOCK = CHECKSUM_BLOCK_BYTES;
/** Requests begin at these blocks, which lie at the borders of chunks and regions. */
const BLOCKS = [0, 1, 14, 15, 16, 30, 31, 32, 47, 63, 64, 95, 510, 511];
const BURST_REQUESTS = 5;
/** A request that has no answer this long after the last fault hangs. */
const HANG_MS = 32_000;
const KINDS = [
  { name: "write", weight: 7 },
  { name: "read", weight: 2 },
  { name: "flush", weight: 1 },
  { name: "discard", weight: 1 },
] as const;

/** Issues the requests of all users and judges their reads. */
export class Workload {
  acknowledged = 0;
  isOver = false;
  readonly #world: SnapshotWorld;
  readonly #dice: Dice;
  readonly #open = new Set<{ readonly user: User; readonly beganAtMs: number }>();
  #value = 0;
  #bursts = 0;

  constructor(world: SnapshotWorld, dice: Dice) {
    this.#world = world;
    this.#dice = dice;
  }

  /** Works until `isOver`. */
  async work(): Promise<void> {
    while (!this.isOver) {
      await this.#world.time.sleep(this.#dice.int(0, this.#dice.pick([20, 1_500])));
      await this.#requestOfAnyone();
    }
  }

  /** Issues a few requests, each as soon as the one before has ended. Two bursts run at most. */
  async burst(): Promise<void> {
    if (this.isOver || this.#bursts >= 2) return;
    this.#bursts += 1;
    const { time } = this.#world;
    // A client that dies never ends its requests.
    const limit = time.sleep(2_000);
    const run = async (): Promise<void> => {
      for (let left = BURST_REQUESTS; left > 0; left -= 1) await this.#requestOfAnyone();
    };
    await Promise.race([run(), limit]);
    this.#bursts -= 1;
  }

  /** The newest user writes these blocks. */
  async write(block: number, count = 1): Promise<void> {
    const user = this.#world.users.at(-1);
    if (user?.opened === undefined) return;
    await this.#change(user, user.opened.device, { kind: "write", block, count });
  }

  /** After the last fault: requests that still have no answer. */
  hanging(): readonly string[] {
    const sinceMs = this.#world.time.nowMs - HANG_MS;
    return [...this.#open]
      .filter(({ user, beganAtMs }) => !user.client.isDead && beganAtMs < sinceMs)
      .map(({ beganAtMs }) => `hang: a request of ${beganAtMs} ms has no answer`);
  }

  async #requestOfAnyone(): Promise<void> {
    const { users, time } = this.#world;
    // The newest client usually has the volume; the others only believe so.
    const user = users.length > 1 && this.#dice.chance(0.3) ? this.#dice.pick(users) : users.at(-1);
    if (user?.opened === undefined || this.isOver) return;
    const open = { user, beganAtMs: time.nowMs };
    this.#open.add(open);
    const ended = this.#request(user, user.opened.device).then(() => this.#open.delete(open));
    // The worker goes on if the client dies or waits for long.
    await new Promise<void>((resolve, reject) => {
      const cancel = time.after(3_000, resolve);
      ended.then(() => (cancel(), resolve()), reject);
    });
  }

  async #request(user: User, device: RemoteDevice): Promise<void> {
    const kind = this.#dice.weighted(KINDS).name;
    const blocks = device.sizeBytes / BLOCK;
    const block = this.#dice.chance(0.2) ? blocks - this.#dice.int(1, 3) : this.#dice.pick(BLOCKS);
    const wanted = kind === "discard" ? this.#dice.pick([1, 3, 18]) : this.#dice.int(1, 3);
    const count = Math.min(wanted, blocks - block);
    try {
      if (kind === "flush") await flush(user, device);
      else if (kind === "read") await this.#read(user, device, block, count);
      else await this.#change(user, device, { kind, block, count });
    } catch (cause: unknown) {
      if (!(cause instanceof RawstorError)) throw cause;
      this.#world.note(`${kind} fails: ${cause.code}`);
    }
  }

  async #read(user: User, device: RemoteDevice, block: number, count: number): Promise<void> {
    const world = this.#world;
    const beganAtMs = world.time.nowMs;
    const { layout } = world.shape;
    const range = { stripe: 0, offset: block * BLOCK, lengthBytes: count * BLOCK };
    const pieces = layout ? piecesOf(layout, range.offset, range.lengthBytes) : [range];
    const watches = pieces.flatMap(({ stripe: index, offset, lengthBytes }) => {
      const stripe = world.stripes[index];
      const blocks = Array.from({ length: lengthBytes / BLOCK }, (_, at) => offset / BLOCK + at);
      const epoch = user.opened?.stripes[index]?.spec.epoch ?? -1;
      return stripe === undefined ? [] : [watchReadable(stripe, blocks, epoch)];
    });
    const data = await device.read(range.offset, range.lengthBytes).catch((cause: unknown) => {
      if (isDamage(cause) && watches.every((wasReadable) => wasReadable())) {
        world.violate(`unreadable: current copies have ${count} blocks from ${block} on`);
      }
      throw cause;
    });
    for (let at = 0; at < count; at += 1) {
      const values = sectorsOf(data.subarray(at * BLOCK, (at + 1) * BLOCK));
      const wrong = world.judge.faultOf(block + at, values, beganAtMs);
      if (wrong !== undefined) world.violate(`read: ${wrong}`);
    }
  }

  async #change(
    user: User,
    device: RemoteDevice,
    { kind, block, count }: { kind: "write" | "discard"; block: number; count: number },
  ): Promise<void> {
    const { history, time } = this.#world;
    const value = kind === "write" ? (this.#value += 1) : 0;
    const sync = kind === "write" && this.#dice.chance(0.2);
    const writes = Array.from({ length: count }, (_, at) =>
      history.begin(block + at, value, time.nowMs),
    );
    if (kind === "discard") await device.discard(block * BLOCK, count * BLOCK);
    else {
      const words = new Uint32Array((count * BLOCK) / 4).fill(value);
      await device.write(block * BLOCK, new Uint8Array(words.buffer), { sync });
    }
    for (const written of writes) {
      written.endedAtMs = time.nowMs;
      if (sync) written.isDurable = true;
      else user.unflushed.add(written);
    }
    this.acknowledged += 1;
  }
}

async function flush({ unflushed }: User, device: RemoteDevice): Promise<void> {
  const covered = [...unflushed];
  await device.flush();
  for (const written of covered) {
    written.isDurable = true;
    unflushed.delete(written);
  }
}
