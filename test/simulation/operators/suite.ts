// The operators' simulation, as `npm run sim` runs it.
import type { SeedOptions, Suite } from "../run/suite.ts";
import { BUGS } from "./bugs.ts";
import { CORRECTION_BUGS } from "./corrections/bugs.ts";
import { correctionSimulation } from "./corrections/simulation.ts";
import { oaasSimulation } from "./oaas.ts";
import { RAWSTOR_BUGS } from "./rawstor/bugs.ts";
import { gitSimulation } from "./rawstor/git.ts";
import { simulate } from "./simulate.ts";
import { simulate as run } from "#controllers/runtime/testing/index.ts";

/** The {@link Suite} of the operators' simulation. */
export const suite: Suite = {
  faultsPerThousand: {
    "answer-409": 80,
    "answer-410": 150,
    "answer-429": 300,
    "answer-500": 300,
    "answer-503": 300,
    "lost-answer": 300,
    "lost-request": 300,
    delay: 400,
    outage: 1_000,
    crash: 100,
    "crash-at-write": 200,
    freeze: 100,
    restore: 50,
    "restore-rewound": 15,
    "late-collection": 150,
    "late-event": 5_000,
    "slow-list": 800,
    "watch-break": 40,
    "watch-end": 40,
    "watch-expire": 40,
    "watch-hold": 40,
    "watch-hold-one": 40,
    "watch-release": 40,
    "watch-replay": 40,
    "watch-silence": 40,
    "watch-unobserved": 40,
  },
  async runSeed({ bug: name, story, ...options }: SeedOptions) {
    if (name === undefined) {
      return story === "git" ? run(gitSimulation(options)) : simulate(options);
    }
    const old = RAWSTOR_BUGS.find((one) => one.name === name);
    if (old !== undefined) {
      return run(gitSimulation({ ...options, sabotage: old.sabotage, stopAt: old.caughtBy }));
    }
    const bugs = [...BUGS, ...CORRECTION_BUGS];
    const bug = bugs.find((one) => one.name === name);
    if (bug === undefined) {
      const names = [...bugs, ...RAWSTOR_BUGS].map((one) => one.name);
      throw new Error(`no such bug; there are: ${names.join("; ")}`);
    }
    const { script, sabotage, caughtBy: stopAt } = bug;
    if (CORRECTION_BUGS.includes(bug)) return run(correctionSimulation({ ...options, sabotage }));
    if (script === undefined) return simulate({ ...options, sabotage, stopAt });
    return run(oaasSimulation({ ...options, sabotage, stopAt, script }));
  },
};
