// The input and the report of a simulation. `W` is the world that actions, invariants and scripts
// receive: the simulator's own, or a custom wrapper that adds users, machines and ports.
import type { KindId } from "#api/meta/index.ts";

import type { AnyController } from "../../controller/types.ts";
import type { Webhook } from "../../webhooks/define.ts";
import type { Dice } from "./dice.ts";
import type { Host, LeaseTimes, Sabotage } from "./host.ts";
import type { SimWorld } from "./world.ts";

export type { Host, LeaseTimes, Sabotage } from "./host.ts";

/** An action that users or machines may perform at any time. */
export interface Action<W> {
  readonly name: string;
  /** The relative frequency with which the action is drawn; 1 by default. */
  readonly weight?: number;
  /** Performs the action through `world.server.user...`. May return a description for the trace. */
  run(world: W, dice: Dice): string | undefined;
}

/** Reports a violation of an invariant. */
export type Violated = (what: string) => void;

/** A rule that is checked throughout a run. */
export interface Invariant<W> {
  readonly name: string;
  /** The source from which the rule is taken. */
  readonly source: string;
  /** Starts checking. May return a function that checks the world once it has settled. */
  begin(world: W, violated: Violated): (() => void) | undefined;
}

/** The controls with which a script injects faults. */
export interface Hand {
  /** Draws new fault rates and delays. */
  drawWeather(): void;
  /** Injects one random fault of the network or of a process. */
  strike(): void;
  /** Adds a line to the trace. */
  note(what: string): void;
}

/** A simulation: its controllers, its actors and its invariants. */
export interface Simulation<W> {
  /** The same seed reproduces the same run, with identical requests. */
  readonly seed: number;
  /** The controllers of one process; called for each process, so that ports are its own. */
  readonly controllers: (host: Host<W>) => readonly AnyController[];
  /** Custom kinds that the API server serves: one's own and those of children. */
  readonly kinds: readonly KindId[];
  /** Parsed CRDs of those kinds. With its CRD, a kind refuses an apply with unknown fields. */
  readonly crds?: readonly object[];
  /**
   * Webhooks whose functions the API server runs. A refusal ends a user's action. An exception or a
   * lossy conversion violates `webhooks`.
   */
  readonly webhooks?: readonly Webhook[];
  /** The actions of users, which are drawn at random in the safety phase. */
  readonly actions: readonly Action<W>[];
  /** Invariants in addition to those that hold for every operator. */
  readonly invariants?: readonly Invariant<W>[];
  /** Builds the custom world around the API server, and may create the initial objects. */
  readonly setup?: (sim: SimWorld, dice: Dice) => W;
  /**
   * Repairs the users' objects after the last fault, so that they can become ready. Called every
   * ten seconds until everything has settled. The returned lines go into the trace.
   */
  readonly mend?: (world: W, round: number) => readonly string[];
  /**
   * Lists the remaining problems; by default, the objects of the controllers' kinds that are not
   * Ready.
   */
  readonly troubles?: (world: W) => readonly string[];
  /** Steps of the safety phase; 8 if not given. */
  readonly steps?: number;
  /** Number of concurrent operator processes, with leader election. Default: 2. */
  readonly processes?: number;
  /** Times of the leader election; those of the runtime if not given. */
  readonly lease?: LeaseTimes;
  /**
   * Which processes must write nothing once everything is settled: the running ones, a restarted
   * one, or both in that order (the default).
   */
  readonly ends?: readonly ("rest" | "restart")[];
  /** Whether faults are injected; true by default. */
  readonly faults?: boolean;
  /** A script that replaces the random steps, for named scenarios. */
  readonly script?: (world: W, hand: Hand) => Promise<void>;
  /** An observer of the simulator's own world, in addition to the invariants. */
  readonly onlooker?: Invariant<SimWorld>;
  readonly sabotage?: Sabotage;
  /** Ends the run once this invariant is violated. */
  readonly stopAt?: string;
  /** Keeps every request and change in the trace. */
  readonly traceAll?: boolean;
}

/** How often each fault was injected. */
export type FaultCounts = Readonly<Record<string, number>>;

/** The result of a run. */
export interface SimulationReport {
  readonly seed: number;
  /** The violations in order, each as `<invariant>: <what>`; empty if there are none. */
  readonly violations: readonly string[];
  /** The steps of the run, each with its virtual time in seconds. */
  readonly trace: readonly string[];
  readonly faults: FaultCounts;
  /** The number of operators' writes, not counting leases and Events. */
  readonly writes: number;
  /** A hash of every change and every request, which is equal for equal runs. */
  readonly digest: string;
}
