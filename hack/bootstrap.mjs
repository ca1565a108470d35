// The one program that must run before anything is installed: plain JavaScript, no dependency, any
// Node from 20 on. It puts the pinned Node 26 into the caches folder, installs the dependencies of
// the lock file, and then runs the script that it was given under that Node. It does nothing that
// is already done. Every step writes its mark last, so a run that died half-way is repaired by the
// next one, and steps run under a lock, so that two of them at once wait for each other.
// A heavy command also holds the machine lock (machine-lock.mjs) until its script has ended.
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { constants } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

import { caches, ensureNode, fail, locked, NODE_VERSION, runNpm, say } from "../bin/node.mjs";
import { heavyCommand, takeMachineLock } from "./machine-lock.mjs";

const root = resolve(dirname(fileURLToPath(import.meta.url)), "..");
const RECORD = join(root, "node_modules", ".package-lock.json");

/** node_modules as the lock file says; the stamp is written last. */
async function ensureDependencies() {
  const stampFile = join(root, "node_modules", ".oaas-stamp");
  const lock = readFileSync(join(root, "package-lock.json"), "utf8");
  const wanted = `${NODE_VERSION} ${createHash("sha256").update(lock).digest("hex")}\n`;
  const isDone = () => existsSync(stampFile) && readFileSync(stampFile, "utf8") === wanted;
  if (isDone()) return;
  await locked(join(root, "node_modules"), async () => {
    if (isDone()) return;
    // Only a stamp shows that an earlier installation was complete.
    const wasComplete = existsSync(stampFile);
    rmSync(stampFile, { force: true });
    if (wasComplete && !isInstalled(lock)) {
      say("updating the dependencies that have changed in package-lock.json");
      // npm would write its record in place, also into a copy that was made with hard links.
      rmSync(RECORD, { force: true });
      await runNpm(["install", "--no-save"], { cwd: root, what: "npm install" });
    }
    if (!wasComplete || !isInstalled(lock)) {
      say("installing the dependencies of package-lock.json");
      await runNpm(["ci", "--no-audit", "--no-fund"], { cwd: root, what: "npm ci" });
    }
    writeFileSync(stampFile, wanted);
  });
}

/** Whether npm has recorded exactly the packages of the lock file, as after `npm install NAME`. */
function isInstalled(lock) {
  // npm removes its record first and writes it last.
  if (!existsSync(RECORD)) return false;
  const installed = JSON.parse(readFileSync(RECORD, "utf8")).packages;
  const wanted = JSON.parse(lock).packages;
  const same = Object.entries(wanted).every(([path, entry]) => {
    if (path === "") return true;
    const found = installed[path];
    if (found === undefined) return entry.optional === true;
    return found.version === entry.version && found.integrity === entry.integrity;
  });
  return same && Object.keys(installed).every((path) => wanted[path] !== undefined);
}

/** Runs the script under the pinned Node and ends as it ends. */
function runScript(node, script, args) {
  const child = spawn(node, [resolve(root, script), ...args], {
    cwd: root,
    stdio: "inherit",
    env: {
      ...process.env,
      OAAS_CACHE_DIR: caches,
      NODE_NO_WARNINGS: "1",
    },
  });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.on(signal, () => child.kill(signal));
  }
  child.on("error", (error) => fail(`cannot start ${node}: ${error.message}`));
  child.on("exit", (code, signal) => {
    process.exit(signal === null ? (code ?? 1) : 128 + constants.signals[signal]);
  });
}

const [script, ...args] = process.argv.slice(2);
if (script === undefined) fail("usage: node hack/bootstrap.mjs SCRIPT [ARGS]");
if (Number(process.versions.node.split(".")[0]) < 20) {
  fail(`this is Node ${process.versions.node}; Node 20 or newer is needed to begin with`);
}
const heavy = heavyCommand(script, args);
if (heavy !== undefined) await takeMachineLock(heavy, say);
const node = await ensureNode();
// Assigned, because Windows spells the name in its own way.
process.env.PATH = [dirname(node), process.env.PATH ?? ""].join(delimiter);
await ensureDependencies();
runScript(node, script, args);
