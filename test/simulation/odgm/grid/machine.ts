import { errorMessage, joined, type Rng } from "#api/base/index.ts";
import { FOUNDER_HEADER, refusalOfLink } from "#workloads/odgm/member/peers.ts";
import type { GroupLinks } from "#workloads/odgm/raft/ports.ts";
import { FEATURE_LEVEL, type MemberId } from "#workloads/core/grid/raft/index.ts";

import { Backend } from "./disk.ts";
import { Loop, type MachineClock } from "./loop.ts";
import type { Network } from "./network.ts";
import { founderOf, type Plan } from "./plan.ts";
import { Process, type GroupTuning, type ProcessObserver } from "./process.ts";
import type { World } from "./world.ts";

/** The environment that all machines share. */
export interface Surroundings {
  readonly world: World;
  readonly network: Network;
  readonly rng: Rng;
  readonly tuning: GroupTuning;
  machine(member: MemberId): Machine | undefined;
  trace(line: string): void;
  /** Reports the violation of an invariant. */
  violation(text: string): void;
}

/** How a process ends. */
export type Ending = "kill" | "power" | "lost";

const RESTART_MS = { from: 50, to: 2_500 };

/**
 * One simulated machine. Its disk and clocks persist while its processes start and end. A lost disk
 * is not used again; another machine takes its place.
 */
export class Machine {
  readonly member: MemberId;
  readonly observer: ProcessObserver;
  readonly backend = new Backend();
  readonly clock: MachineClock;
  /** Feature level of the release that runs here from the next start on. */
  supports: number;
  /** The value of `supports` with which the process has started. */
  private startedWith = 0;
  /** The machine's process, while one is running. */
  process: Process | undefined;
  loop: Loop | undefined;
  /** Whether the machine's disk is gone or must not be used. */
  isLost = false;
  /** Whether the machine may have lost acknowledged data that it has not yet received again. */
  isHurt = false;
  /**
   * Set when a disk operation fails or is about to. The process ends when it learns of the failure.
   */
  isDoomed = false;
  /** Whether the machine holds rotted data that may not have been detected yet. */
  isRotten = false;
  /** Whether the process restarts automatically. */
  private restarts = true;
  private readonly around: Surroundings;
  private readonly firstPlan: () => Plan;

  constructor(
    member: MemberId,
    around: Surroundings & { readonly observer: ProcessObserver },
    options: { readonly clock: MachineClock; readonly supports: number; readonly plan: () => Plan },
  ) {
    this.member = member;
    this.around = around;
    this.observer = around.observer;
    this.clock = options.clock;
    this.supports = options.supports;
    this.firstPlan = options.plan;
  }

  /** Starts a process, unless one runs or the disk is lost. */
  start(): void {
    if (this.loop !== undefined || this.isLost) return;
    const { observer } = this;
    const { world, rng, tuning, trace } = this.around;
    const loop = new Loop(world, this.clock, rng);
    this.loop = loop;
    trace(`${this.member} starts`);
    const { member, backend, supports } = this;
    this.startedWith = supports;
    world.isStirred = true;
    const links = this.links(loop);
    const onStoreFailure = (cause: unknown): void => this.storeFailed(loop, cause);
    const options = { member, backend, loop, rng, links, tuning, supports, observer };
    Process.start({ ...options, onStoreFailure }, this.firstPlan()).then(
      (started) => {
        if (loop.isOver) return;
        if (started.kind === "ready") this.process = started.process;
        else this.refused(started.message);
      },
      (cause: unknown) => {
        if (loop.isOver) return;
        // Like the real program, the process exits and is restarted.
        if (isNoSpace(cause) || backend.power.isOff)
          this.end(backend.power.isOff ? "power" : "kill");
        else this.around.violation(`start: ${member}: ${errorMessage(cause)}`);
      },
    );
  }

  private refused(message: string): void {
    if (this.backend.power.isOff) {
      this.end("power");
      return;
    }
    this.around.trace(`${this.member} is refused: ${message}`);
    if (!this.isHurt) this.around.violation(`refused: ${this.member}: ${message}`);
    this.end("lost");
  }

  private storeFailed(loop: Loop, cause: unknown): void {
    if (loop.isOver) return;
    this.around.trace(`${this.member}: ${errorMessage(cause)}`);
    this.end(this.backend.power.isOff ? "power" : "lost");
  }

  /** Ends the process abruptly. It restarts unless the disk is lost. */
  end(how: Ending): void {
    const { world, rng, trace } = this.around;
    if (how === "lost") this.isLost = true;
    if (this.loop !== undefined) {
      trace(`${this.member} ends: ${how}`);
      this.loop.isOver = true;
      this.loop = undefined;
      this.isDoomed = false;
      this.process = undefined;
      world.after(RESTART_MS.from + rng.next() * (RESTART_MS.to - RESTART_MS.from), () => {
        if (this.restarts) this.start();
      });
    }
    if (how === "power") this.backend.loseTail(rng);
    this.backend.disown();
  }

  /**
   * Uses the newest release from the next start on. Restarts now if the old one cannot take part.
   */
  upgrade(): void {
    const isOld = this.supports < FEATURE_LEVEL;
    this.supports = FEATURE_LEVEL;
    if (isOld && this.process?.isUnwell !== false) this.end("kill");
  }

  /**
   * Marks the machine as intact again if it has recovered. Completes an upgrade if the old release
   * has since been given a replica, because that replica's group may need the new one.
   */
  look(): void {
    if (this.startedWith < this.supports && this.process?.isUnwell === true) this.end("kill");
    if (this.process === undefined || this.isRotten || this.isDoomed) return;
    if (!this.process.isUnwell) this.isHurt = false;
  }

  /** The store makes a checkpoint now. */
  checkpoint(): void {
    this.around.world.isStirred = true;
    this.process?.engine.checkpoint().catch((cause: unknown) => this.told(cause));
  }

  /**
   * Handles the failure of a command to the machine. A process whose store has failed ends anyway.
   */
  told(cause: unknown): void {
    if (this.isLost || this.process === undefined || this.backend.power.isOff) return;
    this.around.violation(`order refused: ${this.member}: ${errorMessage(cause)}`);
  }

  /** Turns automatic restarts off or on. */
  keepDown(isDown: boolean): void {
    this.restarts = !isDown;
    if (!isDown) this.start();
  }

  private isRefusedBy({ plan, host }: Process): boolean {
    if (plan.sites === undefined) return false;
    const { founder } = founderOf(this.firstPlan());
    const stream = { header: (name: string) => (name === FOUNDER_HEADER ? founder : undefined) };
    return refusalOfLink(stream, { incarnation: host.self, ...founderOf(plan) }) !== undefined;
  }

  private links(loop: Loop): GroupLinks {
    const { world, network } = this.around;
    return {
      send: (to, { payload, timeoutMs }, answered) => {
        let isOver = false;
        const end = (answer: Uint8Array | undefined): void => {
          if (isOver) return;
          isOver = true;
          world.isStirred = true;
          answered(answer);
        };
        const stop = loop.schedule(timeoutMs, () => end(undefined));
        const bytes = joined(payload).slice();
        network.carry({ from: this.member, to }, loop.atMs, () => {
          const peer = this.around.machine(to);
          const there = peer?.loop;
          if (
            there === undefined ||
            peer?.process === undefined ||
            this.isRefusedBy(peer.process)
          ) {
            // A peer that does not listen or refuses the link fails the call soon.
            network.carry({ from: to, to: this.member }, world.nowMs, () =>
              loop.arrive(() => end(undefined)),
            );
            return;
          }
          there.arrive(() => {
            world.isStirred = true;
            const answer = (reply: Uint8Array): void => {
              const copy = reply.slice();
              network.carry({ from: to, to: this.member }, there.atMs, () =>
                loop.arrive(() => {
                  stop();
                  end(copy);
                }),
              );
            };
            // Deliver the message as a slice of a larger buffer, as a real link does.
            const handed = Buffer.concat([PREFIX, bytes]);
            peer.process?.host.receive(this.member, handed.subarray(PREFIX.byteLength), answer);
          });
        });
      },
    };
  }
}

function isNoSpace(cause: unknown): boolean {
  return cause instanceof Error && "code" in cause && cause.code === "FILES_NO_SPACE";
}

const PREFIX = Buffer.alloc(3);
