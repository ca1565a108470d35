// The calls per second that a class can serve, as its status reports them.

import type { DecimalString, Int32, Time } from "../../meta/index.ts";

import type { BindingName } from "./class-spec.ts";

/** The calls per second that each stage can serve with the pods that run without load. */
export interface NfrCapacity {
  /** The stage that is lowest beside its part of the goal. */
  readonly bottleneck: NfrStage;
  /**
   * All stages that are known.
   *
   * @maxItems 320
   * @x-kubernetes-list-type atomic
   */
  readonly stages: readonly NfrStage[];
}

/** One limit on the calls of a function or of the data. */
export interface NfrStage {
  /** Function, or "collection" for the data. */
  readonly name: BindingName;
  /** The kind of limit. */
  readonly stage: CapacityStage;
  /** Calls per second. */
  readonly throughputRps: DecimalString;
  /** Source of that figure. */
  readonly basis: CapacityBasis;
  /**
   * How it was computed.
   *
   * @maxLength 256
   */
  readonly message: string;
}

/**
 * Concurrency: the calls that the pods run at once. Cpu: their cores. MaxConcurrency: the limit of
 * the callers. Object: one object that runs a call at a time. Data: partitions and data pods.
 */
export type CapacityStage = "Concurrency" | "Cpu" | "MaxConcurrency" | "Object" | "Data";

/** Measured: from a served rate. Estimated: from the cost of a call. Assumed: from a benchmark. */
export type CapacityBasis = "Measured" | "Estimated" | "Assumed";

/** The cost of the calls of a function. It outlasts times without calls or metrics. */
export interface NfrEstimate {
  /** The function, or `collection` for the data. */
  readonly name: BindingName;
  /** Mean time of a call in a pod. */
  readonly runMs?: DecimalString;
  /** CPU time of a call. */
  readonly cpuMs?: DecimalString;
  /** Its share of the calls of the class, reads and writes included. */
  readonly share?: DecimalString;
  /** The pods that its goal needs, before any bound. */
  readonly pods?: Int32;
  /** Set once it has served its own throughputRps. */
  readonly served?: NfrProof;
  /**
   * The version whose samples are counted.
   *
   * @maxLength 64
   */
  readonly version?: string;
  /** Samples of the run time, counted up to four. */
  readonly runSamples?: Int32;
  /** Samples of the CPU time, counted up to four. */
  readonly cpuSamples?: Int32;
  /**
   * Identifies the present version, settings and minimum of pods.
   *
   * @maxLength 64
   */
  readonly setup?: string;
  /** When the setup last changed. A goal counts as served a minute after it at the earliest. */
  readonly setupTime?: Time;
  /** The ready pods, or the minimum if fewer are ready. */
  readonly presentPods?: Int32;
  /** When their number last changed. A proof needs a minute after it. */
  readonly podsTime?: Time;
  /** The round of queries that last changed a cost or the share. */
  readonly time?: Time;
}

/**
 * A rate that was served for a minute within the other goals. It ends with a new version, other
 * settings or fewer pods.
 */
export interface NfrProof {
  /** Calls per second. */
  readonly throughputRps: DecimalString;
  /** The pods that served it. */
  readonly pods: Int32;
  /**
   * Identifies the version and the settings that served.
   *
   * @maxLength 64
   */
  readonly version: string;
}
