// `npm run workload -- NAME & kill $!`: the signal that npm gets ends the program, too.
import { spawn, type ChildProcess } from "node:child_process";
import { connect } from "node:net";
import { join } from "node:path";

import { afterEach, it } from "@jest/globals";

import { freePort } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
let npm: ChildProcess | undefined;

afterEach(() => {
  npm?.kill("SIGTERM");
});

async function isServed(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  const answers = await new Promise<boolean>((resolve) => {
    socket.once("connect", () => resolve(true));
    socket.once("error", () => resolve(false));
  });
  socket.destroy();
  return answers;
}

it("a program ends with the npm that runs it", async () => {
  const port = await freePort();
  const env = { ...process.env, HTTP_PORT: String(port) };
  const args = ["run", "workload", "--", "fn-echo"];
  npm = spawn("npm", args, { cwd: ROOT, env, stdio: "ignore" });
  const until = async (served: boolean): Promise<void> => {
    await waitUntil(async () => ((await isServed(port)) === served ? true : undefined), {
      what: served ? "the program to serve" : "the program to end",
      deadlineMs: 60_000,
    });
  };
  await until(true);
  npm.kill("SIGTERM");
  await until(false);
}, 150_000);
