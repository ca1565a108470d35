// The world of one seed: the targets, the map, the faults, and clients that use the volume in turn
// or believe that they do. Everything follows from the seed.
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import type { AttachRequest } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { CHECKSUM_BLOCK_BYTES, REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import type { VolumeTime } from "#workloads/rawstor/volume/ports.ts";
import type { RedundantVolume } from "#workloads/rawstor/volume/redundant-volume.ts";
import { openRedundantVolume } from "#workloads/rawstor/volume/redundant-volume.ts";
import { isDamage } from "#workloads/rawstor/volume/salvage.ts";

import { watchReadable } from "./bad-sectors.ts";
import type { FaultWorld } from "./faults.ts";
import { History } from "./history.ts";
import { SimMaps } from "./sim-maps.ts";
import { connectSim, SimTarget, type SimClient } from "./sim-target.ts";
import { SimTime } from "./sim-time.ts";

const BLOCK = CHECKSUM_BLOCK_BYTES;
const SIZE_BYTES = 4 * REGION_BYTES;
/** Users write only to these blocks, so that their writes collide. */
const BLOCKS = [0, 1, 2, 3, 4, 5, 511, 512, 513, 514, 1022, 1023];
/** Users seldom access these blocks, so the marks of their regions are cleared between accesses. */
const COLD_BLOCKS = [1100, 1600];
const TIMEOUT_MS = 30_000;
/** A call that ends later than its timeout by more than this counts as hung. */
const SLACK_MS = 2_000;

interface User {
  readonly client: SimClient;
  volume: RedundantVolume | undefined;
}

/** Three targets, one volume and its users. */
export class VolumeWorld {
  readonly time = new SimTime();
  readonly targets: readonly SimTarget[];
  readonly maps: SimMaps;
  readonly violations: string[] = [];
  readonly lines: string[] = [];
  acknowledged = 0;
  /** No fault strikes before this time. */
  calmUntilMs = 0;
  /** Until this time, only one copy may be complete, so no further fault may lose data. */
  fragileUntilMs = 0;
  /** With 0, every takeover leaves its resync to the background. */
  resyncAtOpenMax = 64;
  readonly users: User[] = [];
  readonly #dice: Dice;
  readonly #history = new History();
  readonly #open = new Set<{ readonly client: SimClient; readonly beganAtMs: number }>();
  readonly #requestTimeoutMs: number;
  /** Buffers of writes that have ended, which later writes use again as the driver does. */
  readonly #spare: Buffer[] = [];
  #value = 0;
  #openings = 0;

  constructor(dice: Dice, requestTimeoutMs = TIMEOUT_MS) {
    this.#requestTimeoutMs = requestTimeoutMs;
    this.#dice = dice;
    const names = ["a", "b", "c"];
    this.targets = names.map((name) => new SimTarget(name, this.time, dice.fork()));
    const copies = dice.pick([1, 2, 2, 2, 3]);
    const minCopies = copies === 3 ? 2 : 1;
    const spec: RawstorMapSpec = {
      ...newMap({
        sizeBytes: SIZE_BYTES,
        policy: { copies, minCopies, failureDomain: "Host" },
        copies: names.slice(0, copies).map((target) => ({ target, address: target })),
      }),
      epoch: 1,
    };
    for (const target of this.targets.slice(0, copies)) target.disk.sizeBytes = SIZE_BYTES;
    const nodes = Object.fromEntries(names.map((name) => [name, `node-${name}`]));
    this.maps = new SimMaps(spec, nodes, { time: this.time, dice: dice.fork() });
  }

  note(line: string): void {
    this.lines.push(`${(this.time.nowMs / 1000).toFixed(3).padStart(9)} ${line}`);
  }

  /** A client on this node takes the volume from the one that has it, unless that is attached. */
  async open(node: string, attach?: AttachRequest, isBackground = false): Promise<void> {
    const client: SimClient = { node, isDead: false };
    const user: User = { client, volume: undefined };
    this.users.push(user);
    this.#openings += 1;
    const holder = `client-${this.#openings}`;
    this.note(`${holder} opens on ${node}`);
    try {
      user.volume = await openRedundantVolume({
        maps: this.maps.serviceFor(client),
        connect: ({ address, epoch }) => {
          const target = this.targets.find((one) => one.name === address);
          if (target === undefined) throw new Error(`no target ${address}`);
          return connectSim(this.time, client, target, epoch);
        },
        time: this.#timeOf(client),
        volume: "v" as ObjectId,
        holder,
        node,
        isBackground,
        ...(attach === undefined ? {} : { attach }),
        retryForMs: 3_000,
        resyncAtOpenMax: this.resyncAtOpenMax,
        timeoutMs: TIMEOUT_MS,
        requestTimeoutMs: this.#requestTimeoutMs,
        rebuildBytesPerSecond: 100_000_000,
      });
      this.note(`${holder} has it, epoch ${this.maps.spec.epoch}`);
    } catch (cause: unknown) {
      if (!(cause instanceof RawstorError)) throw cause;
      this.note(`${holder} does not get it: ${cause.message}`);
    }
  }

  /** Kills the client, which gets no chance to close the volume. */
  kill(user: User): void {
    user.client.isDead = true;
    this.users.splice(this.users.indexOf(user), 1);
  }

  /** One request of one user. */
  async request({ client, volume }: User): Promise<void> {
    if (volume === undefined || client.isDead) return;
    const beganAtMs = this.time.nowMs;
    const open = { client, beganAtMs };
    this.#open.add(open);
    const kind = this.#dice.weighted([
      { name: "write", weight: 5 },
      { name: "read", weight: 5 },
      { name: "flush", weight: 1 },
      { name: "discard", weight: 1 },
    ] as const).name;
    try {
      if (kind === "flush") await volume.flush();
      else if (kind === "read") await this.#read(volume, client);
      else await this.#write(volume, kind);
    } catch (cause: unknown) {
      if (!(cause instanceof RawstorError)) throw cause;
      this.note(`${kind} fails: ${cause.code}`);
    }
    this.#open.delete(open);
    const tookMs = this.time.nowMs - beganAtMs;
    if (tookMs > this.#requestTimeoutMs + SLACK_MS)
      this.#violate(`hang: a ${kind} took ${tookMs} ms`);
  }

  /** After the last fault: requests that still have no answer. */
  hanging(): readonly string[] {
    const sinceMs = this.time.nowMs - TIMEOUT_MS - SLACK_MS;
    const late = [...this.#open].filter((one) => !one.client.isDead && one.beganAtMs < sinceMs);
    return late.map(({ beganAtMs }) => `hang: a request of ${beganAtMs} ms has no answer`);
  }

  wholeness(): readonly string[] {
    return wholenessOf(this);
  }

  async #read(volume: RedundantVolume, client: SimClient): Promise<void> {
    const block = this.#pickBlock();
    const count = this.#dice.int(1, Math.min(3, SIZE_BYTES / BLOCK - block));
    const beganAtMs = this.time.nowMs;
    const blocks = Array.from({ length: count }, (_, at) => block + at);
    const wasReadable = watchReadable(this, blocks, volume.spec.epoch);
    const data = await volume.read(block * BLOCK, count * BLOCK).catch((cause: unknown) => {
      if (isDamage(cause) && wasReadable()) {
        this.#violate(`unreadable: current copies have the blocks ${blocks.join()}`);
      }
      throw cause;
    });
    for (let at = 0; at < count; at += 1) {
      const value = valueOf(data.subarray(at * BLOCK, (at + 1) * BLOCK));
      const wrong =
        value === undefined
          ? `block ${block + at} is torn`
          : this.#history.judge(block + at, value, beganAtMs);
      if (wrong !== undefined) this.#violate(`read: ${wrong} (on ${client.node})`);
    }
  }

  async #write(volume: RedundantVolume, kind: "write" | "discard"): Promise<void> {
    const block = this.#pickBlock();
    const count = this.#dice.int(1, Math.min(3, SIZE_BYTES / BLOCK - block));
    const value = kind === "write" ? (this.#value += 1) : 0;
    const writes = Array.from({ length: count }, (_, at) =>
      this.#history.begin(block + at, value, this.time.nowMs),
    );
    if (kind === "discard") await volume.discard(block * BLOCK, count * BLOCK);
    else {
      const buffer = this.#spare.pop() ?? Buffer.alloc(3 * BLOCK);
      new Uint32Array(buffer.buffer, buffer.byteOffset, (count * BLOCK) / 4).fill(value);
      try {
        const data = buffer.subarray(0, count * BLOCK);
        await volume.write(block * BLOCK, data, { sync: this.#dice.chance(0.3) });
      } finally {
        this.#spare.push(buffer.fill(0xee));
      }
    }
    for (const written of writes) written.endedAtMs = this.time.nowMs;
    this.acknowledged += 1;
  }

  #pickBlock(): number {
    return this.#dice.pick(this.#dice.chance(0.03) ? COLD_BLOCKS : BLOCKS);
  }

  #violate(what: string): void {
    this.note(`VIOLATION ${what}`);
    this.violations.push(what);
  }

  #timeOf(client: SimClient): VolumeTime {
    return {
      nowMs: () => this.time.nowMs,
      schedule: (delayMs, run) =>
        this.time.after(delayMs, () => {
          if (!client.isDead) run();
        }),
    };
  }
}

/**
 * After the last fault, checks that all copies exist and are equal, and that no repairable damage
 * is left.
 */
export function wholenessOf({
  maps,
  targets,
}: Pick<FaultWorld, "maps" | "targets">): readonly string[] {
  const { copies, policy, sizeBytes } = maps.spec;
  const current = copies.filter(({ state }) => state === "Current");
  if (current.length < policy.copies) {
    const states = copies.map(({ target, state }) => `${target} ${state}`).join(", ");
    return [`redundancy: ${current.length} of ${policy.copies} copies are current: ${states}`];
  }
  const disks = current.flatMap(({ target }) => {
    const found = targets.find((one) => one.name === target);
    return found === undefined ? [] : [found.disk];
  });
  const mendable = disks
    .flatMap(({ damaged }) => [...damaged])
    .filter((block) => disks.some(({ damaged }) => !damaged.has(block)));
  if (mendable.length > 0) return [`damage: block ${mendable.join()} is not mended`];
  const [first, ...others] = disks.map((disk) => disk.checksums(0, sizeBytes));
  const differing = others.flatMap((sums) =>
    // A block that is still damaged is damaged on all copies, and some may have lost its checksum.
    [...sums.keys()].filter(
      (block) => sums[block] !== first?.[block] && disks[0]?.damaged.has(block) !== true,
    ),
  );
  return differing.length === 0 ? [] : [`equality: copies differ in block ${differing.join()}`];
}

/** The number that fills a block; undefined if it is not one number. */
function valueOf(block: Uint8Array): number | undefined {
  const words = new Uint32Array(block.buffer, block.byteOffset, block.byteLength / 4);
  const [first = 0] = words;
  for (let at = 1; at < words.length; at += 1) if (words[at] !== first) return undefined;
  return first;
}
