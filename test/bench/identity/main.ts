// `npm run bench -- identity`: the cost of tokens and rules, and the gateway under a flood of bad
// tokens. JSON lines on stdout, progress on stderr; docs/benchmarks/classes.md has the method.
// Exit code 1 if a target was missed.
import { parseArgs } from "node:util";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { ensureHostPrograms } from "#hack/cluster/host-packages.ts";
import { Reporter } from "#test/bench/odgm/report.ts";
import { removeBundles } from "#test/bench/odgm/subject.ts";
import { WRK } from "#test/bench/odgm/surface.ts";
import { clearAll } from "#test/conformance/odgm/support/odgm-process.ts";
import { start } from "#test/support/oidc-provider.ts";

import { AUDIENCE, Bed, signIn } from "./bed.ts";
import { flood } from "./flood.ts";
import { measurePairs } from "./pairs.ts";

const USAGE = `npm run bench -- identity [OPTIONS]

  --pairs N         pairs of an open and a protected run, per operation (7)
  --seconds N       length of a run (2)
  --concurrency N   calls in flight (64)
  --users N         callers, each with a token and an object (100)
  --bad-tokens N    different bad tokens in the flood (100000)
`;

const { values } = parseArgs({
  options: {
    pairs: { type: "string", default: "7" },
    seconds: { type: "string", default: "2" },
    concurrency: { type: "string", default: "64" },
    users: { type: "string", default: "100" },
    "bad-tokens": { type: "string", default: "100000" },
    help: { type: "boolean", default: false },
  },
});

const say = (line: string): void => void process.stderr.write(`bench: ${line}\n`);

function count(option: Exclude<keyof typeof values, "help">): number {
  const text = values[option];
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${option} ${text}: not a positive integer`);
  return Number(text);
}

async function run(): Promise<void> {
  const [pairs, seconds, concurrency] = [count("pairs"), count("seconds"), count("concurrency")];
  const tokens = count("bad-tokens");
  await ensureHostPrograms(hostRunner, say, [WRK]);
  const commit = await check(hostRunner, ["git", "rev-parse", "--short=10", "HEAD"]);
  const versions = { gateway: commit.stdout.trim(), node: process.versions.node };
  const reporter = new Reporter({ name: "identity", write: (text) => console.log(text), versions });
  const provider = await start({ audience: AUDIENCE });
  let bed: Bed | undefined;
  try {
    const users = await signIn(provider, "user", count("users"));
    bed = await Bed.start(provider.url);
    await measurePairs(bed, { users, pairs, seconds, concurrency, say }, reporter);
    say(`${tokens} bad tokens`);
    await flood(bed, { provider, users, tokens, concurrency }, reporter);
  } finally {
    await bed?.end();
    await provider.stop();
    await clearAll();
    removeBundles();
  }
  if (reporter.missed > 0) process.exitCode = 1;
}

if (values.help) process.stderr.write(USAGE);
else await run();
