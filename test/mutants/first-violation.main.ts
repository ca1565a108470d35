// `node first-violation.main.ts SIMULATION SEEDS`: runs seeds of a simulation until one violates an
// invariant, and prints the seed and the violation. Under hack/mutants/hook.mjs, this shows whether
// the simulation detects a mutant.
import { errorMessage } from "#api/base/index.ts";
import { loadSuite } from "#test/simulation/run/suite.ts";

/** These runs are longer than a seed's default, so that a few of them find nearly every bug. */
const STEPS: Readonly<Record<string, number>> = { operators: 15 };
const [name = "", count = "8"] = process.argv.slice(2);
const seeds = Number(count);

/** Returns how the first failing seed fails, or undefined if all pass. */
async function firstViolation(): Promise<string | undefined> {
  const suite = await loadSuite(name);
  const steps = STEPS[name];
  for (let seed = 1; seed <= seeds; seed++) {
    console.log(`seed ${seed}`);
    try {
      const { violations } = await suite.runSeed({
        seed,
        ...(steps === undefined ? {} : { steps }),
      });
      if (violations[0] !== undefined) return `seed ${seed}: ${violations[0]}`;
    } catch (cause) {
      return `seed ${seed}: ${errorMessage(cause)}`;
    }
  }
  return undefined;
}

console.log((await firstViolation()) ?? `unseen in ${seeds} seeds`);
process.exit(0);
