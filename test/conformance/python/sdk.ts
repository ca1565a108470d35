// Upstream's published Python SDK, and the machines for which it has a build.
import { spawnSync } from "node:child_process";
import { join } from "node:path";

import { pythonPackages } from "#test/support/services/python.ts";

function isBuiltForHere(): boolean {
  if (process.platform !== "linux" || process.arch !== "x64") return false;
  const { status, stdout } = spawnSync("python3", ["--version"], { encoding: "utf8" });
  return status === 0 && /^Python 3\.1[1-4]\./.test(stdout);
}

/** The skip reason for `describeOrSkip`. Undefined if the SDK runs here. */
export const SDK_SKIP_REASON = isBuiltForHere()
  ? undefined
  : "needs Python 3.11 to 3.14 on Linux x86-64";

/** Returns the folder of the SDK and its dependencies, for PYTHONPATH. */
export function sdkPackages(): Promise<string> {
  return pythonPackages(join(import.meta.dirname, "requirements.txt"));
}
