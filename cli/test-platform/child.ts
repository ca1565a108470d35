// Starts the embedded program as a child process. The child removes its data when its input
// closes, so a test process that is killed leaves nothing behind.
import { spawn, type ChildProcess } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";

import type { Launch, Launched } from "./launch.ts";
import { own } from "./owned-program.ts";

/** These variables configure the test runner, and would disturb the platform. */
const RUNNER_VARIABLES = ["NODE_OPTIONS", "NODE_TEST_CONTEXT", "WATCH_REPORT_DEPENDENCIES"];

/** Starts the platform on this machine. Throws StartError, and then leaves nothing running. */
export async function launchChild({ folder, env, print }: Launch): Promise<Launched> {
  const state = resolve(tmpdir(), `oaas-test-${randomUUID()}`);
  const inherited = Object.entries(process.env).filter(([key]) => !RUNNER_VARIABLES.includes(key));
  const args = [programFile(), "--owned", `--folder=${folder}`, "--port=0", `--state=${state}`];
  const child = spawn(process.execPath, args, {
    env: { ...Object.fromEntries(inherited), ...env },
    // In a process group of its own, the child outlives a kill of the test's group and cleans up.
    detached: true,
    windowsHide: true,
  });
  await once(child, "spawn");
  // The group is killed at once, because its id can be reused later.
  const exited = once(child, "exit").then(() => killGroup(child));
  const { port, stop } = await own({
    input: child.stdin,
    outputs: [child.stdout, child.stderr],
    print,
    remove: async () => {
      child.ref();
      child.kill("SIGKILL");
      await exited;
      await rm(state, { recursive: true, force: true, maxRetries: 5 });
    },
  });
  child.unref();
  return { url: `http://127.0.0.1:${port}`, stop };
}

/** The bundle in the npm package, or the source in a clone. */
function programFile(): string {
  const built = new URL("../../dist/cli/embedded/main.js", import.meta.url);
  return fileURLToPath(existsSync(built) ? built : new URL("../embedded/main.ts", import.meta.url));
}

/** Ends what is left of the child's process group, such as programs that a class has started. */
function killGroup(child: ChildProcess): void {
  // Windows has no process groups, and ends the processes that Node has started with their parent.
  if (process.platform === "win32" || child.pid === undefined) return;
  try {
    process.kill(-child.pid, "SIGKILL");
  } catch (cause: unknown) {
    // The group is empty. macOS answers EPERM if all its processes have ended but are not reaped.
    const { code } = cause as NodeJS.ErrnoException;
    if (code !== "ESRCH" && code !== "EPERM") throw cause;
  }
}
