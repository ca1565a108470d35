// Bugs of invocations that a partition remembers: which attempt counts, for how long its result does,
// and what it leaves.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const INVOCATIONS = "workloads/core/grid/invocations/state-machine.ts";
const MACHINE = "workloads/odgm/shards/raft/raft-machine.ts";
const inInvocations = testsOf("workloads/core/grid/invocations/state-machine.test.ts");
const inMachine = testsOf("workloads/odgm/shards/raft/raft-machine.test.ts");
const AGAIN = "an invocation that comes again";
const LEAVES = inMachine(
  "an invocation that is remembered leaves what it has written with its result, by the newest " +
    "attempt and token alone",
);

/** Everything in workloads/core/grid/invocations, and who runs it. */
export const INVOCATION_MUTANTS: readonly Mutant[] = [
  {
    id: "any-attempt-ends-an-invocation",
    breaks: "a call that was given up long ago says what came of a later one",
    file: INVOCATIONS,
    find: 'return existing?.state === "running" && existing.attempt === attempt;',
    replace: 'return existing?.state === "running";',
    killers: [
      inInvocations(
        `${AGAIN} begins again if nobody ended it, and the earlier attempt cannot end it any more`,
      ),
    ],
  },
  {
    id: "result-expires-as-it-comes",
    breaks: "a repeated call runs again",
    file: INVOCATIONS,
    find: "  const expiresAtMs = nowMs + ttlMs;\n  putIndexEntry(",
    replace: "  const expiresAtMs = nowMs;\n  putIndexEntry(",
    killers: [inInvocations(`${AGAIN} is answered with the result that it had`)],
  },
  {
    id: "effects-of-a-stale-call",
    breaks: "a call that lost its turn changes the object behind the back of the newest one",
    file: MACHINE,
    find: "if (effects !== undefined && isStale(effects.token, place, state)) {",
    replace: 'if (effects !== undefined && place === "") {',
    killers: [LEAVES],
  },
  {
    id: "effects-without-a-result",
    breaks: "what an earlier attempt has written counts beside what the newest one writes",
    file: MACHINE,
    find: 'if (command.kind === "end" && !isCurrentAttempt(state, command, timeMs)) {',
    replace: 'if (command.kind === "end" && command.id === "") {',
    killers: [LEAVES],
  },
];
