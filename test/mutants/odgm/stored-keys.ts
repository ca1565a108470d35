// Deliberate bugs in the idempotency keys that a Raft partition reads from its store.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const RAFT = "workloads/odgm/shards/raft";
const inKeys = testsOf(`${RAFT}/stored-keys.test.ts`);
const inSweep = testsOf(`${RAFT}/raft-sweep.test.ts`);

/** Mutants of stored keys, their purge and their moves. */
export const STORED_KEY_MUTANTS: readonly Mutant[] = [
  {
    id: "stored-keys-forgotten-over-restarts",
    breaks: "a restarted replica executes a repeated write again",
    file: `${RAFT}/raft-machine.ts`,
    find: "    if (counters.storesKeys) this.storeKeys();\n",
    replace: "",
    killers: [inKeys("stored keys are neither limited nor loaded")],
  },
  {
    id: "purge-removes-a-reused-key",
    breaks: "a write whose key was listed for a purge is executed again",
    file: `${RAFT}/stored-keys.ts`,
    find: "if (this.#find(key, writer, this.#table.timeMs) === undefined) writer.set(key, undefined);",
    replace: "writer.set(key, undefined);",
    killers: [inKeys("expired keys are removed by the purge in bounded batches, not by a write")],
  },
  {
    id: "expired-key-hides-an-arriving-one",
    breaks: "the target of a move executes a repeated write again",
    file: `${RAFT}/stored-keys.ts`,
    find: "if (this.#find(key, writer, nowMs) === undefined) writer.set(key, value);",
    replace: "if (this.#find(key, writer, 0 * nowMs) === undefined) writer.set(key, value);",
    killers: [inKeys("a key that arrives with its slot replaces only an expired one")],
  },
  {
    id: "expired-keys-move",
    breaks: "a target that holds its keys in memory ignores the later use of a key",
    file: `${RAFT}/stored-keys.ts`,
    find: "return isRequestKey(key) && ",
    replace: "return false && isRequestKey(key) && ",
    killers: [
      inSweep("a partition with many keys purges the expired ones, and does not move them"),
    ],
  },
];
