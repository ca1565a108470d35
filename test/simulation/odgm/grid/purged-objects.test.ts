import { expect, it } from "@jest/globals";

import { checkLinearizable } from "../../../support/linearizability.ts";
import type { ObjectInput } from "./objects.ts";
import { PURGED_MODEL, withAnswers } from "./purged-objects.ts";

const WRITE: ObjectInput = { kind: "write", value: "b" };
const READ: ObjectInput = { kind: "read" };
const DELETED = [
  [{ kind: "write", value: "a" }, "v5"],
  [{ kind: "delete" }, "v6"],
] as const;

type Step = readonly [ObjectInput, string | undefined];

it.each<[string, string, readonly Step[]]>([
  [
    "a jump between two lives",
    "linearizable",
    [
      [READ, "0 -"],
      [WRITE, "v9"],
      [READ, "9 b"],
    ],
  ],
  [
    "a jump by an unanswered write",
    "linearizable",
    [
      [WRITE, undefined],
      [READ, "9 b"],
    ],
  ],
  [
    "a repeated version",
    "violation",
    [
      [READ, "0 -"],
      [WRITE, "v5"],
    ],
  ],
  [
    "a jump within a life",
    "violation",
    [
      [WRITE, "v9"],
      [WRITE, "v11"],
    ],
  ],
  ["a deleted value that returns", "violation", [[READ, "5 a"]]],
  [
    "a live object that is purged",
    "violation",
    [
      [WRITE, "v7"],
      [READ, "0 -"],
    ],
  ],
])("after a deletion, %s is found as %s", (_, kind, steps) => {
  const history = [...DELETED, ...steps].map(([input, output], at) => {
    const told = output === undefined ? undefined : { output, at: 2 * at + 1 };
    return { client: "c", key: "o", input, callAt: 2 * at, told };
  });
  expect(checkLinearizable(withAnswers(history), PURGED_MODEL).kind).toBe(kind);
});
