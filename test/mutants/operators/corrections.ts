// Deliberate bugs in the safeguards that let the next commit correct a mistake.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const DRIVER = "controllers/runtime/controller/driver.ts";
const UNBOUND = "controllers/odgm-collection/plan/unbound-claims.ts";
const inRetries = testsOf("controllers/runtime/controller/retries.test.ts");
const inWriter = testsOf("controllers/runtime/conditions/status-writer.test.ts");
const inUnbound = testsOf("controllers/odgm-collection/plan/unbound-claims.test.ts");
const inDelete = testsOf("controllers/runtime/client/delete-exactly.test.ts");
const inCode = testsOf("controllers/opackage/plan/code.test.ts");

const TOO_MANY = "with too many records, the stored fields stay and the conditions change";

/** Mutants of status writes, upkeep and storage corrections. */
export const CORRECTION_MUTANTS: readonly Mutant[] = [
  {
    id: "no-upkeep-after-throw",
    breaks: "a halted object whose status write fails misses a renewed CA",
    file: DRIVER,
    find: "pass.owesUpkeep = !deleting;",
    replace: "",
    killers: [inRetries("the urgent calls follow a refused pass whose status is refused")],
  },
  {
    id: "records-are-cut",
    breaks: "a list that is a controller's memory loses entries",
    file: "controllers/runtime/conditions/fit-status.ts",
    find: "records.includes(field)",
    replace: "false",
    killers: [inWriter(TOO_MANY)],
  },
  {
    id: "conditions-replace-fields",
    breaks: "writing only the conditions removes the stored fields",
    file: "controllers/runtime/controller/steps.ts",
    find: "await this.#options.statusWriter.storedFields(live, signal)",
    replace: "{}",
    killers: [inWriter(TOO_MANY)],
  },
  {
    id: "default-deployment-twice",
    breaks: "a misspelled class gives two deployments of one name",
    file: "controllers/opackage/plan/code.ts",
    find: " || rivalOf(cls, spec) !== undefined",
    replace: "",
    killers: [
      inCode("a class with code gets no second deployment beside one that misspells the class"),
    ],
  },
  {
    id: "claim-of-store-replaced",
    breaks: "a claim that waits for the volume of a recorded store is deleted",
    file: UNBOUND,
    find: " && storedRecord(observed)?.members.has(ordinal) === false",
    replace: "",
    killers: [inUnbound("the calls if a claim waits for the volume of its store")],
  },
  {
    id: "bound-claims-are-blank",
    breaks: "a StatefulSet is deleted with its pods although a claim is bound",
    file: UNBOUND,
    find: "=> unbound !== undefined && hasSource",
    replace: "=> hasSource",
    killers: [inUnbound("the calls if a claim is bound")],
  },
  {
    id: "delete-without-version",
    breaks: "a claim that was bound after the observation is deleted",
    file: "controllers/runtime/client/delete-exactly.ts",
    find: "...(resourceVersion === undefined ? {} : { resourceVersion }),",
    replace: "",
    killers: [inDelete("an object that has changed since the given version stays")],
  },
];
