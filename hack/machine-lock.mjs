// One heavy command at a time per machine. Plain JavaScript for Node 20, like the bootstrap.
// The lock is a listening socket without a file, so every user can take it and the kernel releases
// it when its holder dies. The holder tells each connection which command it runs.
import { createHash } from "node:crypto";
import { connect, createServer } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

const POLL_MS = 250;
const REPORT_INTERVAL_MS = 15_000;
const ANSWER_TIMEOUT_MS = 2_000;
const DESCRIPTION_LENGTH_MAX = 1_000;
/** A simulation of at most this many seeds is light. */
const LIGHT_SEEDS_MAX = 20;

const always = () => true;
const hasNoPath = (args) => args.filter((arg) => arg !== "--golden")[0]?.startsWith("-") ?? true;
const isNoListing = (args) => !args.includes("--list");

/** For each script that can be heavy: its npm script, and the arguments that make it heavy. */
const HEAVY = new Map([
  [
    "hack/scripts/test.ts",
    ["test", (args) => isNoListing(args) && !args.includes("--save-durations")],
  ],
  ["hack/scripts/start.ts", ["start", (args) => !args.includes("--embedded")]],
  ["hack/scripts/check.ts", ["check", isNoListing]],
  ["hack/scripts/e2e.ts", ["e2e", always]],
  ["hack/scripts/unit.ts", ["unit", hasNoPath]],
  ["hack/scripts/integration.ts", ["integration", hasNoPath]],
  ["hack/scripts/bench.ts", ["bench", (args) => args.length > 0]],
  ["hack/images/main.ts", ["images", isNoListing]],
  ["hack/mutants/main.ts", ["mutants", isNoListing]],
  ["test/simulation/run/main.ts", ["sim", hasManySeeds]],
]);

function hasManySeeds(args) {
  const words = args.flatMap((arg) => arg.split("="));
  if (words.length === 0 || words.includes("--seed")) return false;
  const at = words.indexOf("--seeds");
  return at === -1 || Number(words[at + 1]) > LIGHT_SEEDS_MAX;
}

/** The command as a user types it, if this script with these arguments needs the lock. */
export function heavyCommand(script, args) {
  const [name, isHeavy] = HEAVY.get(script) ?? [];
  if (name === undefined || args.includes("--help") || !isHeavy(args)) return undefined;
  return ["npm run", name, ...(args.length === 0 ? [] : ["--", ...args])].join(" ");
}

/** Linux has abstract sockets; other systems get a loopback port below the ephemeral range. */
function lockAddress(name, platform) {
  const hash = createHash("sha256").update(name).digest();
  if (platform === "linux") return { path: `\0oaas-operator/machine/${hash.toString("hex")}` };
  return { host: "127.0.0.1", port: 20_000 + (hash.readUInt16BE() % 10_000) };
}

/**
 * Waits for the lock and holds it until this process ends. Sets OAAS_LOCK_HELD=1, with which child
 * processes return at once. OAAS_LOCK_NAME selects another lock, for tests.
 */
export async function takeMachineLock(command, say, platform = process.platform) {
  if (process.env.OAAS_LOCK_HELD === "1") return;
  const address = lockAddress(process.env.OAAS_LOCK_NAME ?? "heavy", platform);
  const startedAtMs = performance.now();
  let reportAtMs = startedAtMs;
  while (!(await tryListen(address, command))) {
    if (performance.now() >= reportAtMs) {
      const seconds = Math.round((performance.now() - startedAtMs) / 1000);
      say(`waiting (${seconds} s) for ${await describeHolder(address)}`);
      reportAtMs = performance.now() + REPORT_INTERVAL_MS;
    }
    await delay(POLL_MS);
  }
  process.env.OAAS_LOCK_HELD = "1";
}

function tryListen(address, command) {
  const since = new Date().toISOString().replace(/\.\d+/, "");
  const description = `"${command}" in ${process.cwd()} (pid ${process.pid}, since ${since})`;
  const server = createServer((socket) => {
    // A waiter may be interrupted before it has read the answer.
    socket.on("error", () => socket.destroy());
    socket.unref().end(description);
  });
  return new Promise((resolve, reject) => {
    server.once("error", (error) => (error.code === "EADDRINUSE" ? resolve(false) : reject(error)));
    server.unref().listen(address, () => resolve(true));
  });
}

/** The holder's description. It may come from another user, so control characters are removed. */
function describeHolder(address) {
  const where = address.port === undefined ? "" : ` (port ${address.port})`;
  const silent = `a holder of the machine lock${where} that does not answer; it may be suspended`;
  return new Promise((resolve) => {
    let text = "";
    const socket = connect({ ...address, signal: AbortSignal.timeout(ANSWER_TIMEOUT_MS) });
    socket.setEncoding("utf8").on("data", (chunk) => {
      text = (text + chunk).slice(0, DESCRIPTION_LENGTH_MAX);
    });
    socket.on("error", () => socket.destroy());
    socket.on("close", () => resolve(text === "" ? silent : text.replace(/\p{Cc}/gu, " ")));
  });
}
