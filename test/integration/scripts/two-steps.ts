// A run of two steps for signals.test.ts. Each step is a program that starts a child and runs until
// it is stopped. The output names the running processes.
import { runNode } from "#hack/scripts/process/run-node.ts";
import { runPhases } from "#hack/scripts/runner/phases.ts";
import type { Selected } from "#hack/scripts/runner/select.ts";
import { tallyCheck } from "#hack/scripts/runner/tally.ts";
import { exitCodeOf, Signals } from "#hack/scripts/process/signals.ts";

const FOREVER = "setInterval(() => {}, 1000);";
const PROGRAM = `
  const { spawn } = require("node:child_process");
  const child = spawn(process.execPath, ["-e", ${JSON.stringify(FOREVER)}]);
  console.log("pids " + process.pid + " " + child.pid);
  ${FOREVER}
`;

const suites = ["one", "two"].map((name): Selected => ({
  name,
  step: "unit",
  command: { kind: "node", args: ["-e", PROGRAM] },
  seconds: 1,
  tier: "quick",
  about: [],
  isRequired: true,
  reason: "",
}));

const signals = new Signals();
const { ended } = signals;
await runPhases(suites, Infinity, {
  async run({ suites: [{ name }] }) {
    console.log(`step ${name}`);
    const code = await runNode(["-e", PROGRAM], { ended });
    console.log(`step ${name} ended with ${code}`);
    return tallyCheck(name, code);
  },
  possible: Promise.resolve(suites),
  elapsedSeconds: () => 0,
  say: () => undefined,
  ended,
});
signals.close();
if (signals.first !== undefined) process.exitCode = exitCodeOf(signals.first);
