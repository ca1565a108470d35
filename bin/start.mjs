// Starts a command of this project: from its TypeScript in a clone, from JavaScript in the package.
// Under an older Node than 26 it runs itself again under the pinned one.
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import nodeModule from "node:module";
import { constants } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

import { caches, ensureNode } from "./node.mjs";

const NODE_MIN = 26;
/** Names the process that has started this one under the pinned Node. */
const LAUNCHER_ENV = "OAAS_LAUNCHER_PID";
const LAUNCHER_CHECK_MS = 250;

/** Calls the function `run` of the program with the command line. */
export async function start(program, run) {
  if (Number(process.versions.node.split(".")[0]) < NODE_MIN) {
    runUnder(await ensureNode());
    return;
  }
  endWithLauncher();
  // What Node has compiled once is kept: commands start in half the time.
  nodeModule.enableCompileCache(join(caches, "compiled"));
  const main = await import(fileOf(program).href);
  await main[run](process.argv.slice(2), (name) => fileURLToPath(fileOf(name)));
}

/** A launcher cannot pass SIGKILL on, but its child then gets another parent. */
function endWithLauncher() {
  const launcher = process.env[LAUNCHER_ENV];
  if (launcher === undefined) return;
  // The commands that this one starts have no launcher.
  delete process.env[LAUNCHER_ENV];
  const timer = setInterval(() => {
    if (process.ppid === Number(launcher)) return;
    clearInterval(timer);
    process.kill(process.pid, "SIGTERM");
  }, LAUNCHER_CHECK_MS).unref();
}

function fileOf(program) {
  const built = new URL(`../dist/${program}.js`, import.meta.url);
  return existsSync(built) ? built : new URL(`../${program}.ts`, import.meta.url);
}

function runUnder(node) {
  // Assigned, because Windows spells the name in its own way.
  process.env.PATH = [dirname(node), process.env.PATH ?? ""].join(delimiter);
  process.env[LAUNCHER_ENV] = String(process.pid);
  const args = [...process.argv.slice(1)];
  const child = spawn(node, args, { stdio: "inherit" });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.on(signal, () => child.kill(signal));
  }
  child.on("exit", (code, signal) => {
    process.exit(signal === null ? (code ?? 1) : 128 + constants.signals[signal]);
  });
}
