// Deliberate bugs in how a class's settings for functions and for access to entries are enforced.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const ACCESS = "workloads/core/grid/entries/access.ts";
const LINE = "workloads/platform/functions/line.ts";
const inEntries = testsOf("workloads/core/grid/entries/entries.test.ts");
const inLine = testsOf("workloads/platform/functions/line.test.ts");

/** Mutants of the access to entries and of the limits of calls. */
export const FUNCTION_MUTANTS: readonly Mutant[] = [
  {
    id: "private-entry-deleted",
    breaks: "whoever may not see an entry can delete it",
    file: ACCESS,
    find: "[...write.sets.map(({ key }) => key), ...write.deletes]",
    replace: "write.sets.map(({ key }) => key)",
    killers: [
      inEntries(
        "access is asked of everything that a write names, and of no deletion of a whole object",
      ),
    ],
  },
  {
    id: "one-call-too-many",
    breaks: "a function is called more often at the same time than it allows",
    file: LINE,
    find: "if (this.#running >= first.max) return;",
    replace: "if (this.#running > first.max) return;",
    killers: [inLine("lets in as many as may run, in the order in which they came")],
  },
  {
    id: "place-given-twice",
    breaks: "a call that ends and is cancelled makes room for two",
    file: LINE,
    find: "      if (isOver) return;\n",
    replace: "",
    killers: [inLine("lets in as many as may run, in the order in which they came")],
  },
];
