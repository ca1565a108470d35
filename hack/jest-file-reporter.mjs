// A Jest reporter for `npm test`. It appends one line of JSON to OAAS_TEST_VERDICTS as each file
// ends. Jest's own report is written last, so an interrupted run has none.
import { appendFileSync } from "node:fs";
import { relative } from "node:path";

/** Writes the `FileVerdict` of hack/scripts/runner/verdicts.ts. */
export default class FileReporter {
  onTestFileResult(test, result) {
    const verdict = {
      file: relative(test.context.config.rootDir, test.path),
      passed: result.numPassingTests,
      failed: Math.max(result.numFailingTests, result.failureMessage ? 1 : 0),
      skipped: result.numPendingTests + result.numTodoTests,
      seconds: result.perfStats.runtime / 1000,
    };
    appendFileSync(process.env.OAAS_TEST_VERDICTS, `${JSON.stringify(verdict)}\n`);
  }
}
