// `oaas test`: Node's test runner, with a hook that compiles decorators.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { pathToFileURL } from "node:url";

import { CLOSED_PIPE_CODE, onClosedPipe } from "../closed-pipe.ts";

/**
 * Runs these test files, or all that Node finds in the folder. With `watch`, a test runs again when
 * a file that it imports changes. Returns the exit code.
 */
export async function runTests(
  files: readonly string[],
  hookProgram: string,
  { watch = false }: { readonly watch?: boolean } = {},
): Promise<number> {
  const flags = ["--enable-source-maps", `--import=${pathToFileURL(hookProgram).href}`, "--test"];
  if (watch) flags.push("--watch");
  // The runner crashes when its output is closed, so it writes to a pipe only through this process.
  const output = process.stdout.isTTY ? "inherit" : "pipe";
  const child = spawn(process.execPath, [...flags, ...files], {
    stdio: ["inherit", output, "inherit"],
  });
  let code: number | undefined;
  onClosedPipe(() => {
    code = CLOSED_PIPE_CODE;
    child.kill("SIGTERM");
  });
  child.stdout?.on("data", (chunk: Buffer) => {
    if (code === undefined) process.stdout.write(chunk);
  });
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => child.kill(signal));
  await once(child, "close");
  return code ?? child.exitCode ?? 1;
}
