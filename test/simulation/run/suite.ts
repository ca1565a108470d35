// A simulation as `npm run sim` sees it: its name and how to run one seed of it.

/** The result of one seed. */
export interface SeedReport {
  readonly seed: number;
  /** The violations, each as `<invariant>: <description>`. Empty if the seed passed. */
  readonly violations: readonly string[];
  readonly trace: readonly string[];
  /** How often each fault was injected. */
  readonly faults: Readonly<Record<string, number>>;
  readonly writes: number;
  /** A digest of the run, which is equal for identical runs. */
  readonly digest: string;
}

/** Settings of a seed that the command line can give. */
export interface SeedOptions {
  readonly seed: number;
  readonly steps?: number;
  /** Name of a deliberate bug. */
  readonly bug?: string;
  readonly traceAll?: boolean;
  /** Only `calls` and `client`: the root of another tree whose programs run instead of ours. */
  readonly sources?: string;
  /** Only `calls`: the programs of `sources` are replaced by ours during each seed. */
  readonly upgrades?: boolean;
  /** Only `calls`: the name of a written plan that runs instead of a random one. */
  readonly story?: string;
  /** Only `calls`: reduces a failing seed to its smallest failing program. */
  readonly shrinks?: boolean;
}

/** A simulation under `test/simulation/<name>`. Its file exports it as `suite`. */
export interface Suite {
  /**
   * The minimum number of times that each fault is injected per thousand seeds. A run of that size
   * fails if it has fewer, so that no fault is left out unnoticed.
   */
  readonly faultsPerThousand: Readonly<Record<string, number>>;
  runSeed(options: SeedOptions): Promise<SeedReport>;
}

/** The path of each suite's module, relative to this file. */
export const SUITES: Readonly<Record<string, string>> = {
  calls: "../calls/suite.ts",
  client: "../client/suite.ts",
  copies: "../operators/copies/suite.ts",
  goals: "../goals/suite.ts",
  odgm: "../odgm/suite.ts",
  "odgm-sites": "../odgm/sites/suite.ts",
  operators: "../operators/suite.ts",
  s3: "../s3/suite.ts",
  sites: "../sites/suite.ts",
  snapshots: "../volume/snapshots/suite.ts",
  volume: "../volume/suite.ts",
};

/** Loads a suite by its name. Throws for an unknown name. */
export async function loadSuite(name: string): Promise<Suite> {
  const path = SUITES[name];
  if (path === undefined) {
    throw new Error(`no such simulation; there are: ${Object.keys(SUITES).join(", ")}`);
  }
  const { suite } = (await import(path)) as { readonly suite: Suite };
  return suite;
}
