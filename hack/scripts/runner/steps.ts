// The steps of `npm test`, which `--only` names, and which of them run at the same time.

/** The steps that need no cluster, no network and no disk of their own. */
export const CHECK_STEPS: readonly string[] = ["format", "lint", "types", "tidy", "gen", "unit"];

/**
 * Phases run one after the other. The lanes of a phase run at the same time, because they share
 * nothing and leave a core free. The steps of a lane run one after the other.
 */
export const PHASES: readonly (readonly (readonly string[])[])[] = [
  // These need nothing from the machine, and run while the needs of the others are provided.
  [["unit", "simulation"]],
  [
    ["data-plane", "mutation"],
    ["conformance", "integration", "docs"],
  ],
  [
    ["e2e"],
    [
      // The static checks use every core, so they run while the cluster starts and no test waits.
      ...["format", "lint", "types", "tidy", "gen"],
      ...["sim-volume", "sim-odgm", "sim-calls", "sim-s3", "sim-operators"],
      ...["mutants-volume", "mutants-odgm", "mutants-calls", "mutants"],
    ],
  ],
];

/** Every step, in order. */
export const ALL_STEPS: readonly string[] = PHASES.flat(2);
