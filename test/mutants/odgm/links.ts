// Deliberate bugs between the gateway and a partition: which member is asked, which requests are
// retried, and how reads and repeated writes are recognised.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const RUN = "workloads/gateway/calls/run.ts";
const inRun = testsOf("workloads/gateway/calls/run.test.ts");
const inSessions = testsOf("workloads/gateway/calls/sessions.test.ts");
const inDemand = testsOf("workloads/core/grid/call-metadata/demand.test.ts");
const inPieces = testsOf("workloads/platform/stream/pieces.test.ts");
const inTokens = testsOf("workloads/odgm/shards/basic/exclusive.test.ts");
const inTurns = testsOf("workloads/odgm/invoke/turns/turns.test.ts");

/** Mutants of links, retries and exactly-once execution. */
export const LINKS_MUTANTS: readonly Mutant[] = [
  {
    id: "write-sent-again-without-identity",
    breaks: "a write whose answer was lost is sent again although nobody would recognise it",
    file: RUN,
    find: "(mayHaveRun && (isIdempotent || isDeduplicated))",
    replace: "mayHaveRun",
    killers: [inRun("a call that may have been executed and has no identity is never sent again")],
  },
  {
    id: "doubt-forgotten",
    breaks: "a write that may have happened is reported as surely not done",
    file: RUN,
    find: "    if (mayHaveRun && !isIdempotent) this.#inDoubt = true;\n",
    replace: "",
    killers: [
      inRun(
        "a call that may have been executed keeps its unknown outcome when the next attempt is refused",
      ),
    ],
  },
  {
    id: "new-number-for-each-attempt",
    breaks: "a second attempt is another request to the partition",
    file: RUN,
    find: "    if (!needsSequence || this.#sequence !== undefined) {",
    replace: "    if (!needsSequence) {",
    killers: [
      inRun(
        "a call that may have been executed is sent again under the same identity after LINK_LOST",
      ),
    ],
  },
  {
    id: "expired-session-retried-in-doubt",
    breaks: "a write of a session that expired meanwhile runs again in a new one",
    file: RUN,
    find: "      if (!this.#inDoubt && this.#scheduleRetry(true)) return;",
    replace: "      if (this.#scheduleRetry(true)) return;",
    killers: [
      inRun(
        "a call that may have been executed under a session that has expired meanwhile is not sent under another one",
      ),
    ],
  },
  {
    id: "leader-not-remembered",
    breaks: "every call asks the owner of the table first",
    file: RUN,
    find: "    this.#host.leaders.remember(destination.name, destination.partition, address);\n",
    replace: "",
    killers: [inRun("a hint is followed at once, and the leader is remembered")],
  },
  {
    id: "number-never-given-back",
    breaks: "a session's window closes for ever after one write that failed",
    file: RUN,
    find: "    this.#sequence?.end();\n  }",
    replace: "  }",
    killers: [
      inRun("a session releases the write's sequence number when the write ends in any way"),
    ],
  },
  {
    id: "settled-too-far",
    breaks: "a partition forgets the answer of a write that is still asked for",
    file: "workloads/gateway/calls/sessions.ts",
    find: "  for (const sequence of session.unanswered) return sequence;\n",
    replace: "",
    killers: [
      inSessions("client sessions settle only the numbers below the oldest unanswered write"),
    ],
  },
  {
    id: "fingerprint-without-values",
    breaks: "another value under the same key passes for a repetition",
    file: "workloads/core/grid/call-metadata/identity.ts",
    find: "    .map(({ key, value }) => [key, latin1(value)]);",
    replace: "    .map(({ key }) => [key]);",
    killers: [inDemand("the fingerprint of a request depends on a value")],
  },
  {
    id: "class-bound-widened",
    breaks: "a request makes the bound of its class wider",
    file: "workloads/core/grid/call-metadata/demand.ts",
    find: "Math.min(...bounds)",
    replace: "Math.max(...bounds)",
    killers: [inDemand("a demand of class and request together is never weaker than either")],
  },
  {
    id: "mark-goes-back",
    breaks: "a session forgets its newest write for an older one",
    file: "workloads/core/grid/call-metadata/session-token.ts",
    find: "  if (known !== undefined && known.index >= mark.index) return before;\n",
    replace: "",
    killers: [inDemand("a session token keeps the newest mark of each history of each partition")],
  },
  {
    id: "pieces-of-dropped-call-kept",
    breaks: "what was given up begins the next message of its id",
    file: "workloads/platform/stream/pieces.ts",
    find: "    this.#open.delete(id);\n  }\n\n  #add",
    replace: "  }\n\n  #add",
    killers: [
      inPieces("pieces beyond the bound are dropped to the end of their message, and no further"),
    ],
  },
  {
    id: "token-of-another-life",
    breaks: "a call that a dead process gave out writes over later ones",
    file: "workloads/core/grid/call-metadata/identity.ts",
    find: "  if (token.term !== newest.term) return token.term < newest.term;\n",
    replace: "",
    killers: [
      inTokens("exclusive tokens of an earlier life of the shard are stale, whatever their object"),
    ],
  },
  {
    id: "turn-ends-twice",
    breaks: "two exclusive calls of one object run at once",
    file: "workloads/odgm/invoke/turns/turn.ts",
    find: "      if (isOver) return;\n",
    replace: "",
    killers: [inTurns("turns last until the calls that have come back have ended")],
  },
  {
    id: "turn-of-strangers",
    breaks: "whoever calls an object that is to be alone runs beside the call that has it",
    file: "workloads/odgm/invoke/turns/turn.ts",
    find: "    return lockNames(headers).includes(this.#name);\n",
    replace: "    return lockNames(headers).length >= 0;\n",
    killers: [inTurns("turns last until the calls that have come back have ended")],
  },
];
