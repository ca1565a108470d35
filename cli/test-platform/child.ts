// Starts the embedded program as a child process. The child removes its data when its IPC channel
// closes, so a test process that is killed leaves nothing behind.
import type { ChildProcess } from "node:child_process";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { Socket } from "node:net";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

import type { StartReport } from "../embedded/protocol.ts";
import type { Launch, Launched } from "./launch.ts";
import { START_MS, StartError, STOP_MS, within } from "./launch.ts";

/** These variables configure the test runner, and would disturb the platform. */
const RUNNER_VARIABLES = ["NODE_OPTIONS", "NODE_TEST_CONTEXT", "WATCH_REPORT_DEPENDENCIES"];

/** Starts the platform on this machine. Throws StartError, and then leaves nothing running. */
export async function launchChild({ folder, env, print }: Launch): Promise<Launched> {
  const state = resolve(tmpdir(), `oaas-test-${randomUUID()}`);
  const inherited = Object.entries(process.env).filter(([key]) => !RUNNER_VARIABLES.includes(key));
  const child = spawn(process.execPath, [programFile(), folder, "--state", state], {
    env: { ...Object.fromEntries(inherited), ...env },
    stdio: ["ignore", "pipe", "pipe", "ipc"],
    // In a process group of its own, the child outlives a kill of the test's group and cleans up.
    detached: true,
    windowsHide: true,
  });
  await once(child, "spawn");
  const outputs = [child.stdout, child.stderr].filter((one) => one instanceof Socket);
  const readers = outputs.map((input) => createInterface({ input }).on("line", print));
  const ended = Promise.all([once(child, "exit"), ...readers.map((one) => once(one, "close"))]);
  const stop = async (): Promise<void> => {
    if (child.connected) child.disconnect();
    await within(STOP_MS, ended);
    killGroup(child);
    await within(STOP_MS, ended);
    await rm(state, { recursive: true, force: true, maxRetries: 5 });
  };
  const reported = once(child, "message").then(([report]) => report as StartReport);
  const report = await within(START_MS, Promise.race([reported, ended.then(() => undefined)]));
  if (report?.kind !== "ready") {
    const end = child.signalCode ?? child.exitCode;
    await stop();
    const silence =
      end === null ? `no answer within ${START_MS / 1000} s` : `it has ended (${end})`;
    throw new StartError(report?.problem ?? silence);
  }
  // A test that forgets to stop the platform still ends, and the platform ends with it.
  for (const handle of [child, child.channel, ...outputs]) handle?.unref();
  return { url: `http://127.0.0.1:${report.port}`, stop };
}

/** The bundle in the npm package, or the source in a clone. */
function programFile(): string {
  const built = new URL("../../dist/cli/embedded/main.js", import.meta.url);
  return fileURLToPath(existsSync(built) ? built : new URL("../embedded/main.ts", import.meta.url));
}

/** Ends what is left of the child's process group, such as programs that a class has started. */
function killGroup(child: ChildProcess): void {
  // Windows has no process groups, and ends the processes that Node has started with their parent.
  if (process.platform === "win32" || child.pid === undefined) {
    child.kill("SIGKILL");
    return;
  }
  try {
    process.kill(-child.pid, "SIGKILL");
  } catch (cause: unknown) {
    // The group is empty. macOS answers EPERM if all its processes have ended but are not reaped.
    const { code } = cause as NodeJS.ErrnoException;
    if (code !== "ESRCH" && code !== "EPERM") throw cause;
  }
}
