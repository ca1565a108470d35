// The machine lock, under a name of the test's own.
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import { afterEach, beforeEach, describe, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const MODULE = JSON.stringify(pathToFileURL(join(ROOT, "hack", "machine-lock.mjs")).href);
const BOOTSTRAP = "hack/bootstrap.mjs";
/** A heavy command that prints its usage and ends as soon as it has the lock. */
const HEAVY = [BOOTSTRAP, "hack/scripts/bench.ts", "absent"];

interface Started {
  readonly child: ChildProcess;
  readonly ended: Promise<unknown[]>;
  readonly output: () => string;
  readonly prints: (text: string) => Promise<unknown>;
}

const started: Started[] = [];
let lockName: string;

beforeEach(() => {
  lockName = randomUUID();
});

afterEach(async () => {
  for (const { child } of started) child.kill("SIGKILL");
  await Promise.all(started.splice(0).map(({ ended }) => ended));
});

function start(args: readonly string[]): Started {
  const env = { ...process.env, OAAS_LOCK_HELD: "", OAAS_LOCK_NAME: lockName };
  const child = spawn(process.execPath, args, { cwd: ROOT, env });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (chunk: string) => (output += chunk));
  }
  const prints = (text: string): Promise<unknown> =>
    waitUntil(() => output.includes(text), { what: `"${text}"`, deadlineMs: 60_000 });
  const one = { child, ended: once(child, "close"), output: () => output, prints };
  started.push(one);
  return one;
}

/** Takes the lock, runs `then`, and holds the lock until stdin closes. */
function holder(platform: string = process.platform, then = ""): Started {
  const source = `
    import { takeMachineLock } from ${MODULE};
    await takeMachineLock("npm run test", console.log, "${platform}");
    console.log("locked");
    ${then}
    process.stdin.resume();`;
  return start(["--input-type=module", "-e", source]);
}

describe.each([...new Set([process.platform, "darwin"])])("the lock of %s", (platform) => {
  it.each(["ends", "is killed"])("names its holder and is free when that %s", async (how) => {
    const first = holder(platform);
    await first.prints("locked");
    const second = holder(platform);
    await second.prints(`for "npm run test" in ${ROOT} (pid ${first.child.pid}, since 2`);
    expect(second.output()).not.toContain("locked");
    if (how === "ends") first.child.stdin?.end();
    else first.child.kill("SIGKILL");
    await second.prints("locked");
  });
});

it("a suspended holder keeps the lock, and survives the waiter's question", async () => {
  const first = holder();
  await first.prints("locked");
  first.child.kill("SIGSTOP");
  await holder().prints("does not answer");
  first.child.kill("SIGCONT");
  await holder().prints(`pid ${first.child.pid}`);
});

it("a heavy command runs after the holder, and a light one beside it", async () => {
  const first = holder();
  await first.prints("locked");
  const heavy = start(HEAVY);
  await heavy.prints("waiting");
  expect(await start([BOOTSTRAP, "hack/scripts/help.ts"]).ended).toEqual([0, null]);
  expect(heavy.output()).not.toContain("usage");
  first.child.stdin?.end();
  await heavy.prints("usage");
});

it("a child of the holder does not wait", async () => {
  const spawnHeavy = `(await import("node:child_process"))
    .spawn(process.execPath, ${JSON.stringify(HEAVY)}, { stdio: "inherit" });`;
  await holder(process.platform, spawnHeavy).prints("usage");
});

it.each(["SIGINT", "SIGTERM", "SIGHUP"] as const)("%s ends a waiting command", async (signal) => {
  await holder().prints("locked");
  const heavy = start(HEAVY);
  await heavy.prints("waiting");
  heavy.child.kill(signal);
  expect(await heavy.ended).toEqual([null, signal]);
});

it("only heavy uses of the scripts in package.json need the lock", () => {
  const heavy = ["test", "test --all", "start", "check", "e2e grid", "unit", "golden", "images"]
    .concat(["integration", "integration -t name", "mutants", "bench kv"])
    .concat(["sim operators", "sim operators --seeds=500"]);
  const light = ["help", "down", "cluster up", "workload odgm", "unit hack", "golden api"]
    .concat(["integration test/conformance/ost", "test --help", "images --list", "bench"])
    .concat(["test --changed --list", "check --list"])
    .concat(["mutants --list", "sim operators --seed 7", "sim operators --seeds 5"]);
  const source = `
    import { heavyCommand } from ${MODULE};
    import manifest from "./package.json" with { type: "json" };
    console.log(JSON.stringify(process.argv.slice(1).filter((line) => {
      const [name, ...args] = line.split(" ");
      const [script, ...fixed] = manifest.scripts[name].split("bootstrap.mjs ")[1].split(" ");
      return heavyCommand(script, [...fixed, ...args]) !== undefined;
    })));`;
  const args = ["--input-type=module", "-e", source, ...heavy, ...light];
  const printed = execFileSync(process.execPath, args, { cwd: ROOT, encoding: "utf8" });
  expect(JSON.parse(printed)).toEqual(heavy);
});
