// Simulates those who revert a volume: its user, the CSI controller and mds.
import { isCopyingBack, isReverting } from "#api/workload/rawstor/volume/revert-state.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import type { RevertRequest, RevertStep } from "#api/workload/rawstor/volume/volume-revert.ts";
import { snapshotOf } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { copyBack } from "#workloads/mds/clones/copy-back.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";

import type { SimClient } from "../sim-target.ts";
import type { SnapshotWorld } from "./world.ts";

type Request = Extract<RevertRequest, { kind: "request-revert" }>;

const POLL_MS = 500;

/** The reverts of one world. */
export class Reverts {
  /** The client with which mds copies, or last did. */
  mds: SimClient = { node: "node-m", isDead: true };
  readonly #world: SnapshotWorld;
  /** The requests that the map has accepted. */
  readonly #accepted: Request[] = [];
  #count = 0;

  constructor(world: SnapshotWorld) {
    this.#world = world;
  }

  /** Stops the pods, and detaches the volume unless a new pod has come meanwhile. */
  async stopUsers(): Promise<void> {
    const world = this.#world;
    const [{ maps }] = world.stripes;
    const users = world.users.filter(({ opened }) => opened !== undefined);
    await Promise.all(users.map((user) => world.close(user)));
    const attachment = attachmentOf(maps.spec);
    if (attachment === undefined || world.users.length > 0) return;
    maps.change({ kind: "detach", node: attachment.node, number: attachment.number });
  }

  /** Makes a new request, and returns whether the map has accepted it. */
  request(snapshotId: string): boolean {
    const world = this.#world;
    const [{ maps }] = world.stripes;
    const id = `r${(this.#count += 1)}`;
    const safety = { id: `before-${id}`, name: `before-${id}` };
    const request = { kind: "request-revert", id, snapshotId, safety } as const;
    world.note(`${id} asks for ${snapshotId}`);
    const wasCopying = isCopyingBack(maps.spec);
    this.#apply(request);
    const isAccepted = maps.spec.reverts?.last?.id === id;
    if (!isAccepted) world.count("revert-refused");
    else if (wasCopying) world.count("revert-replaced");
    if (isAccepted) this.#accepted.push(request);
    return isAccepted;
  }

  /** Applies all requests again, as GitOps does. */
  repeatRequests(): void {
    for (const request of this.#accepted) this.#apply(request);
  }

  /** A restored map has forgotten a request that had no effect yet, and accepts it again. */
  #apply(request: Request): void {
    const { stripes, judge } = this.#world;
    const outcome = stripes[0].maps.change(request);
    const { id } = request.safety;
    if (outcome.kind === "changed" && snapshotOf(outcome.spec, id)?.state === "Pending") {
      judge.requested(id);
    }
  }

  /** Does the copying of mds for ever. */
  async runMds(): Promise<void> {
    const { time, stripes } = this.#world;
    const [first] = stripes;
    for (;;) {
      await time.sleep(POLL_MS);
      this.#forgetFailedSafety();
      if (this.mds.isDead && isCopyingBack(first.maps.spec)) void this.#attempt();
    }
  }

  /** A revert withdraws its safety snapshot if that fails. */
  #forgetFailedSafety(): void {
    const world = this.#world;
    const { spec } = world.stripes[0].maps;
    for (const { safety } of isReverting(spec) ? [] : this.#accepted) {
      const isOpen = world.judge.wanted.has(safety.id) && !world.judge.taken.has(safety.id);
      if (isOpen) world.deleteSnapshot(safety.id);
    }
  }

  async #attempt(): Promise<void> {
    const world = this.#world;
    const { time } = world;
    const [{ maps }] = world.stripes;
    const client: SimClient = { node: "node-m", isDead: false };
    this.mds = client;
    const record = async (step: RevertStep): Promise<void> => {
      await time.sleep(2);
      if (client.isDead) return new Promise(() => undefined);
      const outcome = time.nowMs < maps.awayUntilMs ? undefined : maps.change(step);
      if (outcome?.kind !== "changed") throw new RawstorError("RAWSTOR_FENCED", "not recorded");
    };
    const opened = await world.openAs(client, true);
    try {
      const parts = { record, nowMs: () => time.nowMs, checkpointMs: 20 };
      if (opened !== undefined) await copyBack(opened, parts);
    } catch (cause: unknown) {
      if (!(cause instanceof RawstorError)) throw cause;
      world.note(`the revert is interrupted: ${cause.message}`);
      world.count("revert-interrupted");
    }
    await opened?.device.close();
    client.isDead = true;
  }
}
