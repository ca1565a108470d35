// `oaas test`: Node's test runner, with a hook that compiles decorators.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { pathToFileURL } from "node:url";

/** Runs these test files, or all that Node finds in the folder. Returns the exit code. */
export async function runTests(files: readonly string[], hookProgram: string): Promise<number> {
  const flags = ["--enable-source-maps", `--import=${pathToFileURL(hookProgram).href}`, "--test"];
  const child = spawn(process.execPath, [...flags, ...files], { stdio: "inherit" });
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => child.kill(signal));
  await once(child, "exit");
  return child.exitCode ?? 1;
}
