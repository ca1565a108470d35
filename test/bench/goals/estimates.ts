// Tries to refute the capacity in status. Each function runs twice, with one pod. One copy is
// saturated, and the other gets a fifth of that rate, so its estimate has never seen a full pod.
import { setTimeout as delay } from "node:timers/promises";

import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntimeStatus } from "#api/oaas/v1alpha1/index.ts";
import { Load } from "#test/e2e/support/goals/load.ts";
import { workerPackage, workerUrl, type Worker } from "#test/e2e/support/goals/package.ts";
import type { World } from "#test/e2e/support/world.ts";

import { deploy, ENVIRONMENT, say } from "./bed.ts";
import { cartPackage, WORKLOADS } from "./functions.ts";

/** Fewer than the calls that a worker queues, so that none is refused. */
const CALLERS = 64;
const OBJECTS = 256;
const WARM_UP_SECONDS = 20;
const FULL_SECONDS = 20;
/** Rates span a minute, and status may be a minute old. */
const LIGHT_SECONDS = 120;

interface Candidate {
  manifestOf(name: string): string;
  urlsOf(gatewayUrl: string, name: string): readonly string[];
}

function candidateOf(worker: Worker): Candidate {
  const scale = { ...worker.scale, min: 1, max: 1 };
  const observed: Worker = { ...worker, scale, enforcement: { mode: "Observe" } };
  return {
    manifestOf: (name) => workerPackage(name, ENVIRONMENT, observed),
    urlsOf: (gatewayUrl, name) => [workerUrl(gatewayUrl, name, worker)],
  };
}

/** The functions, by name. */
export const CANDIDATES: Readonly<Record<string, Candidate>> = {
  waiting: candidateOf(WORKLOADS.waiting.worker),
  computing: candidateOf(WORKLOADS.computing.worker),
  class: {
    manifestOf: (name) => cartPackage(name, ENVIRONMENT),
    urlsOf: (gatewayUrl, name) =>
      Array.from(
        { length: OBJECTS },
        (_, id) => `${gatewayUrl}/api/class/${name}.Cart/objects/cart-${id}/invokes/add`,
      ),
  },
};

/**
 * Prints a line for each of these functions, and returns whether every prediction is between a
 * quarter and the whole of the measured capacity.
 */
export async function checkEstimates(world: World, names: readonly string[]): Promise<boolean> {
  const chosen = Object.entries(CANDIDATES).filter(([name]) => names.includes(name));
  await Promise.all(
    chosen.flatMap(([name, candidate]) =>
      [`${name}-full`, `${name}-light`].map((one) => deploy(world, one, candidate.manifestOf(one))),
    ),
  );
  const saturated = [];
  for (const [name, candidate] of chosen) {
    say(`saturating ${name}`);
    const measuredRps = await loaded(world, `${name}-full`, candidate, saturate);
    saturated.push({ name, candidate, measuredRps });
  }
  say("predicting at a fifth of those rates");
  const verdicts = saturated.map(({ name, candidate, measuredRps }) =>
    loaded(world, `${name}-light`, candidate, async (load) => {
      const loadRps = measuredRps / 5;
      await load.step(loadRps, LIGHT_SECONDS);
      const [runtime] = await world.kube.list("classruntimes", `${LABELS.package}=${name}-light`);
      const { nfr }: ClassRuntimeStatus = runtime?.status ?? {};
      const predictedRps = Number(nfr?.capacity?.bottleneck.throughputRps);
      const ratio = predictedRps / measuredRps;
      const isWithin = ratio >= 0.25 && ratio <= 1;
      const figures = { predictedRps, measuredRps, ratio: Number(ratio.toFixed(2)), isWithin };
      const basis = { loadRps, stages: nfr?.capacity?.stages, observed: nfr?.observed };
      console.log(JSON.stringify({ bench: `goals.estimates.${name}`, ...figures, ...basis }));
      return isWithin;
    }),
  );
  return (await Promise.all(verdicts)).every(Boolean);
}

async function loaded<T>(
  { gateway }: World,
  name: string,
  candidate: Candidate,
  act: (load: Load) => Promise<T>,
): Promise<T> {
  const load = new Load();
  try {
    load.urls = candidate.urlsOf(gateway.url, name);
    await load.probe();
    return await act(load);
  } finally {
    load.stop();
  }
}

/** The successful calls per second while calls always wait. */
async function saturate(load: Load): Promise<number> {
  load.inFlightMax = CALLERS;
  load.perSecond = 5_000;
  await delay((WARM_UP_SECONDS + FULL_SECONDS) * 1_000);
  const { calls, failed, failures } = load.last(FULL_SECONDS);
  if (failed > 0) say(`failed under saturation: ${JSON.stringify(failures)}`);
  return Math.round((calls - failed) / FULL_SECONDS);
}
