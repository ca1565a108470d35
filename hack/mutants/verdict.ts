// Reads what Jest reports about the tests that are named for a mutant.
import type { Killer, Verdict } from "./model.ts";

interface Report {
  readonly testResults: readonly {
    /** Absolute path of the test file. */
    readonly name: string;
    readonly message: string;
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

/** Failures that are not kills: code that would not compile, or a test that only timed out. */
const NOT_A_KILL = /^(SyntaxError|ReferenceError|.*Exceeded timeout of)/;

/**
 * A mutant is killed if a named test failed by an expectation or its own exception. A file that
 * does not load, a test that hangs and a mutant that is not valid code do not count.
 */
export function verdictOf(report: string | undefined, killers: readonly Killer[]): Verdict {
  if (report === undefined) return { kind: "survived", why: "the tests died without a report" };
  const { testResults } = JSON.parse(report) as Report;
  const results = testResults.flatMap((file) => file.assertionResults);
  if (results.length === 0) {
    return { kind: "survived", why: firstLine(testResults[0]?.message ?? "") };
  }
  const failed = results.filter((one) => one.status === "failed");
  const real = failed.filter((one) => !one.failureMessages.some((text) => NOT_A_KILL.test(text)));
  const by = killers.filter((killer) => real.some((one) => one.fullName === killer.test));
  if (by.length > 0) return { kind: "killed", by };
  const [first] = failed;
  const why = first?.failureMessages[0]?.split("\n")[0] ?? "every named test passes with it";
  return { kind: "survived", why };
}

/**
 * Returns the named tests that did not pass, which means that the list or the sources are wrong.
 */
export function notGreen(
  report: string | undefined,
  killers: readonly Killer[],
): readonly string[] {
  if (report === undefined) return ["the tests died without a report"];
  const { testResults } = JSON.parse(report) as Report;
  const results = testResults.flatMap((file) => file.assertionResults);
  const broken = testResults.filter((file) => file.assertionResults.length === 0);
  const wanted = killers.filter(({ file }) =>
    broken.every(({ name }) => !name.endsWith(`/${file}`)),
  );
  const unread = broken.map(({ name, message }) => `${name}: ${firstLine(message)}`);
  const missing = wanted.flatMap(({ file, test }) => {
    const found = results.filter((one) => one.fullName === test);
    const ran = found.filter((one) => one.status !== "pending");
    if (ran.length === 0) return [`${file}: there is no test "${test}"`];
    const bad = ran.find((one) => one.status !== "passed");
    if (bad === undefined) return [];
    const errors = bad.failureMessages.map((message) => `: ${firstLine(message)}`).join("");
    return [`${file}: "${test}" is ${bad.status} without any mutant${errors}`];
  });
  return [...unread, ...missing];
}

/** The first informative line of Jest's message. */
function firstLine(message: string): string {
  const lines = message.split("\n").map((line) => line.trim());
  const telling = lines.filter((line) => line !== "" && !line.includes("suite failed to run"));
  return telling[0] ?? "no test ran";
}
