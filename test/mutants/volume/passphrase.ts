// Deliberate bugs in how the client and the map carry a key with a new passphrase.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const RULES = "api/workload/rawstor/volume/volume-passphrase.ts";
const onTargets = testsOf("test/conformance/volume/passphrase.test.ts");
const inMap = testsOf("api/workload/rawstor/volume/volume-passphrase.test.ts");

/** The mutants of passphrase changes. */
export const PASSPHRASE_MUTANTS: readonly Mutant[] = [
  {
    id: "rewrapped-key-not-stored",
    breaks: "the targets of a mounted volume keep the key under the old passphrase",
    file: "workloads/rawstor/volume/membership.ts",
    find: "return this.encryption?.wrappedKey === this.#storedKey;",
    replace: "return true;",
    killers: [
      onTargets(
        "a mounted volume keeps its client, and only the new passphrase opens it afterwards",
      ),
    ],
  },
  {
    id: "restored-key-wins",
    breaks: "a map from a backup overwrites the only key that the new passphrase opens",
    file: "workloads/rawstor/volume/stored-key.ts",
    find: "!isNewerWrapping(stored, newest)",
    replace: "newest?.wrappedKey !== undefined",
    killers: [onTargets("a map from before the change, 100 epochs on, regains the new key")],
  },
  {
    id: "data-key-replaced",
    breaks: "a wrapping of another data key replaces the volume's key",
    file: RULES,
    find: "return isLater && isSameDataKey(candidate, known);",
    replace: "return isLater;",
    killers: [inMap("the outcome of another data key")],
  },
];
