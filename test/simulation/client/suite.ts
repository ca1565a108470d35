// `npm run sim -- client`: the real client against a faulty network, token function and server. See
// docs/design/simulations.md.
import { hash } from "node:crypto";
import { join } from "node:path";

import type { SeedOptions, SeedReport, Suite } from "../run/suite.ts";
import { BLOWS, Director } from "./director.ts";
import type { Page } from "./page.ts";
import { enter, Scene, SPELLS } from "./scene.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const FAULTS = [...SPELLS, ...BLOWS, "sign-out", "slow-method", "abort"];

async function runSeed(options: SeedOptions): Promise<SeedReport> {
  const { seed, steps, sources = ROOT, traceAll = false } = options;
  const sdk = (await import(join(sources, "workloads/sdk/client/index.ts"))) as Page["sdk"];
  const scene = new Scene(seed);
  enter(scene);
  const director = new Director(scene, sdk, seed);
  await scene.kernel.run(() => director.direct(steps)).catch(scene.kernel.onCrash);
  const effects = ["a", "b"].flatMap((object) => director.page.gateway.effectsOn(object));
  return {
    seed,
    violations: [...scene.violations].map(([invariant, text]) => `${invariant}: ${text}`),
    trace: traceAll ? scene.trace : [],
    faults: scene.faults,
    writes: effects.filter(({ id }) => id !== 0).length,
    digest: hash("sha256", scene.trace.join("\n")).slice(0, 16),
  };
}

/** The simulation for the runner. A seed takes over the timers and `fetch` of its process. */
export const suite: Suite = {
  faultsPerThousand: Object.fromEntries(FAULTS.map((fault) => [fault, 30])),
  runSeed,
};
