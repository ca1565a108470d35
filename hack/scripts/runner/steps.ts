// The steps of `npm test`, which `--only` names, and which of them may run at the same time.

const STATIC_STEPS = ["format", "lint", "types", "tidy", "gen"];

/** The steps that need no cluster, no network and no disk of their own. */
export const CHECK_STEPS: readonly string[] = [...STATIC_STEPS, "unit"];

/** Steps that run one after the other, because they share files or resources of the machine. */
export type Group = readonly string[];

/**
 * Phases run one after the other. The groups of a phase share nothing, so any two of them may run
 * at the same time. schedule.ts divides them between two lanes.
 */
export const PHASES: readonly (readonly Group[])[] = [
  // These use every core and need nothing from the machine, so they run while needs are provided.
  [["unit", "simulation"]],
  // These fill both cores by themselves, and miss their deadlines beside a second lane.
  [["conformance-load", "e2e-load"]],
  [
    ["e2e"],
    [...STATIC_STEPS, "conformance", "integration", "docs"],
    ["conformance-data", "spec-edits"],
    ...["sim-volume", "sim-odgm", "sim-calls", "sim-s3", "sim-operators"].map((step) => [step]),
    ["mutants-volume", "mutants-odgm", "mutants-calls", "mutants-operators"],
  ],
];

/** Every step, in order. */
export const ALL_STEPS: readonly string[] = PHASES.flat(2);

/** Names that released versions gave to steps, and the steps that have their suites. */
export const STEP_ALIASES: ReadonlyMap<string, readonly string[]> = new Map([
  ["data-plane", ["conformance-data", "conformance-load"]],
  ["e2e", ["e2e-load", "e2e"]],
  ["mutation", ["spec-edits"]],
  ["mutants", ["mutants-operators"]],
]);
