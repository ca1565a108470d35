// Deliberate bugs in how indexes are built, moved and paged through.
import type { Mutant } from "#hack/mutants/model.ts";

import { story } from "./story.ts";

/** Mutants of indexes in the member. */
export const INDEXES_MUTANTS: readonly Mutant[] = [
  {
    id: "partial-index-answers",
    breaks: "A query misses the objects that the build of its index has not reached.",
    file: "workloads/core/grid/indexes/scan.ts",
    find: " || index.builtTo !== undefined",
    replace: "",
    killers: [story("indexes")],
  },
  {
    id: "arrived-objects-not-indexed",
    breaks: "A query misses the objects that a split or a restore has brought.",
    file: "workloads/core/grid/moves/machine.ts",
    find: "this.host.changed?.(objectsOf(command.changes, writer.number), writer);",
    replace: "",
    killers: [story("indexes")],
  },
  {
    id: "old-positions-kept",
    breaks: "An index keeps a record for every value that an object has ever had.",
    file: "workloads/core/grid/indexes/indexes.ts",
    find: "for (const position of gone)",
    replace: "for (const position of [])",
    killers: [story("indexes")],
  },
];
