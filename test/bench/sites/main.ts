// Measures the cost of several sites, with real members and relays and 100 ms between any two
// sites. Prints one JSON line per figure. The first two are ratios within this run, with their
// targets.
//   npm run bench -- sites [--only raft|mst|snapshot|log] [--calls 100] [--megabytes 8]
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";

import { Command, InvalidArgumentError, Option } from "commander";

import { Callers } from "#test/conformance/peers/callers.ts";
import { catchUp } from "#test/conformance/peers/catch-up.ts";
import { Sites, type Content, type Site } from "#test/conformance/peers/sites.ts";
import { clearAll } from "#test/conformance/odgm/support/odgm-process.ts";

/** The delay of an uplink. A round trip crosses uplinks four times. */
const UPLINK = { oneWayMs: 25 };
const VALUE = { text: "v".repeat(200) };
/** A local call is short, so it is measured more often by this factor. */
const MST_FACTOR = 20;
/** The number of calls of one subject before the benchmark switches to the other. */
const MST_BLOCK = 50;

function positive(text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It must be a positive integer.");
}

const FIGURES = ["raft", "mst", "snapshot", "log"] as const;
const options = new Command("sites")
  .addOption(new Option("--only <figure>", "measure only this").choices(FIGURES))
  .option("--calls <n>", "Raft writes that are measured", positive, 100)
  .option("--megabytes <n>", "data that a returning site lacks", positive, 8)
  .parse()
  .opts<{ only?: string; calls: number; megabytes: number }>();

async function timed(work: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return performance.now() - beganMs;
}

function median(samples: readonly number[]): number {
  return samples.toSorted((a, b) => a - b)[samples.length >> 1] ?? Number.NaN;
}

function printRatio(figure: string, target: number, samples: Record<"of" | "to", number[]>): void {
  const [ms, baselineMs] = [median(samples.of), median(samples.to)];
  const round = (value: number): number => Math.round(value * 1000) / 1000;
  const ratio = round(ms / baselineMs);
  const medians = { ms: round(ms), baselineMs: round(baselineMs) };
  console.log(JSON.stringify({ figure, ratio, target, isMet: ratio <= target, ...medians }));
}

/** Runs `measure` with sites that end afterwards. */
async function withSites(
  count: number,
  content: Content,
  measure: (sites: Sites) => Promise<void>,
): Promise<void> {
  const sites = new Sites();
  try {
    await sites.start(count, UPLINK, content);
    await measure(sites);
  } finally {
    await sites.close();
  }
}

/**
 * The round trip is measured too, by an echo over two of the equal uplinks, in turn with the
 * writes. The leader is looked up for each write, because the winner of the first election hands
 * over to the preferred member.
 */
async function raftWrite(sites: Sites): Promise<void> {
  const [one, other] = [sites.site(0), sites.site(1)];
  const echo = createServer({ noDelay: true }, (socket) => socket.pipe(socket));
  await once(echo.listen(0, "127.0.0.1"), "listening");
  const target = { host: "127.0.0.1", port: (echo.address() as AddressInfo).port };
  const way = await one.uplink.proxy(await other.uplink.proxy(target, { from: "far" }));
  const socket = connect({ ...way, noDelay: true });
  const ping = (): Promise<unknown> => {
    socket.write("?");
    return once(socket, "data");
  };
  const samples = { of: [] as number[], to: [] as number[] };
  for (let call = 0; call < options.calls; call += 1) {
    samples.to.push(await timed(ping));
    const leader = await sites.leader();
    samples.of.push(await timed(() => leader.data.set(`key-${call}`, VALUE)));
  }
  socket.end();
  await once(echo.close(), "close");
  printRatio("Raft write at the leader's site / round trip", 1.3, samples);
}

/**
 * Both subjects run at the same time and take turns, so that they see the same machine conditions.
 */
async function mstCalls(ofThree: Site, alone: Site): Promise<void> {
  const calls = {
    write: (site: Site, key: string) => site.data.set(key, VALUE),
    read: (site: Site, key: string) => site.data.get(key),
  };
  for (const [name, call] of Object.entries(calls)) {
    const samples = { of: [] as number[], to: [] as number[] };
    for (let at = 0; at < 2 * MST_FACTOR * options.calls; at += 1) {
      const block = Math.floor(at / MST_BLOCK);
      const [site, list] = block % 2 === 0 ? [ofThree, samples.of] : [alone, samples.to];
      list.push(await timed(() => call(site, `key-${list.length}`)));
    }
    printRatio(`local Mst ${name}, three sites / one site`, 1.2, samples);
  }
}

async function returningSite(sites: Sites, by: "snapshot" | "log"): Promise<void> {
  const callers = new Callers(sites.all);
  const lack = { bytes: options.megabytes << 20, needsSnapshot: by === "snapshot" };
  try {
    const seen = await catchUp({ sites, callers, uplink: UPLINK }, lack);
    console.log(JSON.stringify({ figure: `catching up by ${by} over 10 Mbit/s`, ...seen }));
  } finally {
    await callers.stop();
  }
}

const MEASURES: Record<(typeof FIGURES)[number], () => Promise<void>> = {
  raft: () => withSites(3, { shardType: "Raft" }, raftWrite),
  mst: () =>
    withSites(3, { shardType: "Mst" }, (three) =>
      withSites(1, { shardType: "Mst" }, (one) => mstCalls(three.site(0), one.site(0))),
    ),
  snapshot: () =>
    withSites(3, { shardType: "Raft", options: { logEntriesMax: "30" } }, (sites) =>
      returningSite(sites, "snapshot"),
    ),
  log: () => withSites(3, { shardType: "Raft" }, (sites) => returningSite(sites, "log")),
};

try {
  for (const figure of FIGURES) {
    if (options.only === undefined || options.only === figure) await MEASURES[figure]();
  }
} finally {
  await clearAll();
}
