// Deliberate bugs in how a pass treats backends, foreign kinds and children that are created once.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const RUNTIME = "controllers/runtime";
const DRIVER = `${RUNTIME}/controller/driver.ts`;
const inBackend = testsOf(`${RUNTIME}/controller/backend.test.ts`);
const inRetries = testsOf(`${RUNTIME}/controller/retries.test.ts`);
const inDefine = testsOf(`${RUNTIME}/controller/define.test.ts`);
const inCreateOnly = testsOf(`${RUNTIME}/apply/create-only.test.ts`);
const ESCAPES = "the finalizer's timeout and escape annotation work while";

/** Mutants of the steps of a pass. */
export const PASS_MUTANTS: readonly Mutant[] = [
  {
    id: "call-not-observed",
    breaks: "the status ignores the effect of a call",
    file: DRIVER,
    find: "hasCalled ? await",
    replace: "hasCalled && changed ? await",
    killers: [
      inBackend("after a successful call the status shows its effect, and an Event reports it"),
    ],
  },
  {
    id: "plan-after-call-moves-on",
    breaks: "a call that holds the time is repeated",
    file: `${RUNTIME}/controller/steps.ts`,
    find: "this.plan(pass, observed, pass.plannedAt);",
    replace: "this.plan(pass, observed);",
    killers: [inRetries("a call that holds the time is made once")],
  },
  {
    id: "throw-not-reported",
    breaks: "an object stays ready although its passes throw",
    file: DRIVER,
    find: "await this.#failed(key, cause, signal);",
    replace: "throw cause;",
    killers: [inBackend("a failing pass ends Ready=True and keeps the fields if plan throws")],
  },
  {
    id: "escape-ignored",
    breaks: "the escape annotation does not release an object whose backend is down",
    file: DRIVER,
    find: "    if (deleting && this.ending.isEscaped(live)) return this.escape(key, signal);\n",
    replace: "",
    killers: [inBackend(`${ESCAPES} observe throws`)],
  },
  {
    id: "hang-not-watched",
    breaks: "a pass that hangs keeps a deleted object forever",
    file: `${RUNTIME}/controller/runner.ts`,
    find: "    this.#watchdog.start(abort);\n",
    replace: "",
    killers: [inBackend(`${ESCAPES} observe hangs forever`)],
  },
  {
    id: "sibling-child-taken",
    breaks: "a controller takes the child of another controller of the same object",
    file: `${RUNTIME}/apply/claim.ts`,
    find: "if (rival !== undefined)",
    replace: "if (false)",
    killers: [
      inDefine(
        "two controllers without a status for a Namespace report a fight for one child in an Event",
      ),
    ],
  },
  {
    id: "read-job-recreated",
    breaks: "a Job that was deleted during the pass is sent again",
    file: `${RUNTIME}/apply/decide.ts`,
    find: "if (wasRead && ",
    replace: "if (false && ",
    killers: [inCreateOnly("a Job that is deleted after it was read does not run again")],
  },
];
