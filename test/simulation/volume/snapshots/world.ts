// The world of one seed: a volume of one to three stripes, the clients that open it through the
// real wrapper, and the requests for snapshots. Everything follows from the seed.
import { errorMessage } from "#api/base/index.ts";
import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { changeMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { stripeBytesOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import { openStripes, type OpenedStripes } from "#workloads/rawstor/stripes/open-stripes.ts";
import type { RedundantVolumeOptions } from "#workloads/rawstor/volume/redundant-volume.ts";

import { History, type Written } from "../history.ts";
import { connectSim, type SimClient } from "../sim-target.ts";
import { SimTime } from "../sim-time.ts";
import { SnapshotJudge } from "./judge.ts";
import { RevertJudge } from "./revert-judge.ts";
import { SimStripe, VOLUME_ID, type Shape } from "./stripe.ts";

const TIMEOUT_MS = 30_000;

/** A client that wants the volume for reads and writes. */
export interface User {
  readonly client: SimClient;
  /** The opened volume. Undefined until the user has opened it. */
  opened: OpenedStripes | undefined;
  /** The user's acknowledged writes that no flush has covered. */
  readonly unflushed: Set<Written>;
}

/** A volume, its users and its snapshots. */
export class SnapshotWorld {
  readonly time = new SimTime();
  readonly shape: Shape;
  readonly stripes: readonly [SimStripe, ...SimStripe[]];
  readonly users: User[] = [];
  readonly history = new History();
  readonly judge: SnapshotJudge;
  readonly revertJudge: RevertJudge;
  readonly violations: string[] = [];
  readonly lines: string[] = [];
  /** How often each fault struck and each notable path was taken. */
  readonly counts: Record<string, number> = {};
  /** Backups of the cluster's store, each with the maps of all stripes. */
  readonly backups: (readonly RawstorMapSpec[])[] = [];
  /** The size that the volume shall have. */
  sizeBytes: number;
  /** Set once the last copies have lost power, after which a block may be torn between sectors. */
  mayBeTorn = false;
  /** Users attach the volume, as the CSI driver does. Otherwise the last one to open it has it. */
  attaches = false;
  requestTimeoutMs = Infinity;
  rebuildBytesPerSecond = 100_000_000;
  /** Every client that lives, including those of mds. */
  readonly #clients = new Set<SimClient>();
  #openings = 0;

  constructor(dice: Dice, shape: Shape) {
    this.shape = shape;
    this.sizeBytes = shape.sizeBytes;
    const later = Array.from(
      { length: (shape.layout?.count ?? 1) - 1 },
      (_, at) => new SimStripe(this, at + 1, shape, dice),
    );
    this.stripes = [new SimStripe(this, 0, shape, dice), ...later];
    this.judge = new SnapshotJudge(this);
    this.revertJudge = new RevertJudge(this, this.judge.everTaken);
    this.judge.onFirstChanged = (before) => this.revertJudge.changed(before);
  }

  note(line: string): void {
    this.lines.push(`${(this.time.nowMs / 1000).toFixed(3).padStart(9)} ${line}`);
  }

  count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  violate(what: string): void {
    if (this.violations.includes(what)) return;
    this.note(`VIOLATION ${what}`);
    this.violations.push(what);
  }

  /** A client on this node takes the volume from the one that has it. */
  async open(node: string): Promise<User> {
    const user: User = { client: { node, isDead: false }, opened: undefined, unflushed: new Set() };
    this.users.push(user);
    const [{ maps }] = this.stripes;
    const attachment = attachmentOf(maps.spec);
    if (this.attaches && attachment !== undefined && attachment.node !== node) {
      this.count("revoked");
      maps.change({ kind: "revoke", node: attachment.node, number: attachment.number });
    }
    user.opened = await this.openAs(user.client, false);
    if (user.opened === undefined) this.#forget(user);
    return user;
  }

  /** Opens all stripes. Undefined if the client does not get the volume. */
  async openAs(client: SimClient, isBackground: boolean): Promise<OpenedStripes | undefined> {
    this.#openings += 1;
    const holder = `${isBackground ? "mds" : "client"}-${this.#openings}`;
    this.note(`${holder} opens on ${client.node}`);
    this.#clients.add(client);
    try {
      const optionsOf = (id: string) => this.#optionsOf(id, client, holder, isBackground);
      const opened = await openStripes({ volumeId: VOLUME_ID, optionsOf });
      this.note(`${holder} has it`);
      if (!isBackground) this.revertJudge.opened(holder);
      return opened;
    } catch (cause: unknown) {
      const isOfMds = /mds is away|the answer was lost/.test(String(cause));
      if (!(cause instanceof RawstorError) && !isOfMds) throw cause;
      this.note(`${holder} does not get it: ${errorMessage(cause)}`);
      return undefined;
    }
  }

  /** Kills the client, which gets no chance to close the volume. */
  kill(user: { readonly client: SimClient }): void {
    user.client.isDead = true;
    this.#forget(user);
  }

  /** Closes the client's volume cleanly. */
  async close(user: User): Promise<void> {
    this.#forget(user);
    await user.opened?.device.close();
  }

  /**
   * The last copies lose power together with all clients. Writes without a flush may be gone, as on
   * a local disk; snapshots must not change.
   */
  loseAllClients(): void {
    for (const client of this.#clients) client.isDead = true;
    this.#clients.clear();
    this.users.length = 0;
    this.history.loseUnflushed();
    this.mayBeTorn = true;
  }

  /** Requests a snapshot, again if a restored map has forgotten it. Returns false if refused. */
  requestSnapshot(id: string): boolean {
    const [{ maps }] = this.stripes;
    const change = { kind: "request-snapshot", snapshot: { id, name: id } } as const;
    if (changeMap(maps.spec, change).kind !== "changed") return false;
    this.judge.requested(id);
    maps.change(change);
    return true;
  }

  deleteSnapshot(id: string): void {
    const [{ maps }] = this.stripes;
    if (snapshotOf(maps.spec, id)?.state === "Pending") this.count("deleted-pending");
    this.judge.deleted(id);
    maps.change({ kind: "delete-snapshot", id });
  }

  /** Asks every stripe to grow to its share of `sizeBytes`, as the operator does. */
  growStripes(): void {
    for (const { maps, index } of this.stripes) {
      const toBytes = stripeBytesOf(this.shape.layout, this.sizeBytes, index);
      maps.change({ kind: "grow", toBytes });
    }
  }

  /** The users ask for the new size, as the driver does after growth. */
  async resizeUsers(): Promise<void> {
    for (const { opened } of [...this.users]) await opened?.device.resized();
  }

  #forget(user: { readonly client: SimClient }): void {
    const at = this.users.findIndex(({ client }) => client === user.client);
    if (at >= 0) this.users.splice(at, 1);
  }

  #optionsOf(
    id: string,
    client: SimClient,
    holder: string,
    isBackground: boolean,
  ): RedundantVolumeOptions {
    const { time } = this;
    const stripe = this.stripes.find((one) => one.id === id);
    if (stripe === undefined) throw new Error(`no stripe ${id}`);
    return {
      maps: stripe.maps.serviceFor(client),
      connect: ({ address, epoch }) => connectSim(time, client, stripe.target(address), epoch),
      time: {
        nowMs: () => time.nowMs,
        schedule: (delayMs, run) =>
          time.after(delayMs, () => {
            if (!client.isDead) run();
          }),
      },
      volume: id as ObjectId,
      holder,
      node: client.node,
      isBackground,
      retryForMs: 3_000,
      // Every second client leaves the whole resync to the background.
      resyncAtOpenMax: /[02468]$/.test(holder) ? 0 : 64,
      timeoutMs: TIMEOUT_MS,
      requestTimeoutMs: this.requestTimeoutMs,
      rebuildBytesPerSecond: this.rebuildBytesPerSecond,
      ...(this.attaches && !isBackground ? { attach: { kind: "new" } } : {}),
    };
  }
}
