// The delay of chunks from a workflow's step to its client, beside a plain server of events. A
// delay counts from the time at which the chunk was due, so a late producer hides nothing.
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { Pool } from "undici";

import { launch } from "#test/conformance/odgm/support/odgm-process.ts";
import { freePort } from "#test/support/free-ports.ts";

import { median } from "../../odgm/report.ts";
import type { Faults } from "../ledger.ts";
import { objectIdOf } from "../objects.ts";
import { OBJECTS_PATH, ROLES, type Bed, type BedOptions, type Findings } from "./bed.ts";
import { alternate, rounded } from "./rounds.ts";
import { speak, type Speech } from "./speech.ts";

const ADDED_MS_MAX = 100;
/** Streams open, and later end, this far apart. Faster starts would queue up on two cores. */
const STAGGER_MS = 10;
/** The time between the last opening and the first chunk, and after the last chunk. */
const MARGIN_MS = 2_000;
const CALL_MS = 600_000;

const SOURCE = `import { method, OaaSObject } from "oaas";

${speak.toString()}

export default class Cart extends OaaSObject {
  @method({ workflow: true, timeout: ${CALL_MS} })
  async ask(speech: object) {
    return await this.step("model", (_key, { emit }) => speak(speech, emit));
  }
}
`;

/** Percentiles of the delays of all chunks of a round, in milliseconds. */
type Delays = Readonly<Record<"p50" | "p99", number>>;

/** Compares the median and the 99th percentile of the delays. */
export async function streams(bed: Bed, faults: Faults): Promise<Findings> {
  const { options } = bed;
  const { cluster } = await bed.open(SOURCE);
  const port = await freePort();
  const plain = launch({ main: join(import.meta.dirname, "plain-sse.ts"), args: [String(port)] });
  await cluster.until("the plain server", () => plain.log().includes("listening"));
  const sideAt = (url: string) => (ms: number) => runRound(url, ms, options, faults);
  const sides = [sideAt(cluster.gateway.url), sideAt(`http://127.0.0.1:${port}`)] as const;
  const cpuSeconds = () => ROLES.map((role) => cluster.probes.cpuSecondsOf(role));
  for (const side of sides) await side(options.roundMs);
  const cpuBefore = cpuSeconds();
  const pairs = await alternate(sides, options, 0);
  const { streams: count, chunksPerSecond, rounds, roundMs } = options;
  const chunks = count * rounds * Math.ceil((chunksPerSecond * roundMs) / 1000);
  const cpu = cpuSeconds().map((seconds, at) => ((seconds - (cpuBefore[at] ?? 0)) * 1e6) / chunks);
  const cpuMicrosPerChunk = Object.fromEntries(
    ROLES.map((role, at) => [role, rounded(cpu[at] ?? 0)]),
  );
  plain.child.kill("SIGKILL");
  await plain.ended;
  const summaryOf = (percentile: keyof Delays) => {
    const added = pairs.map(([ours, theirs]) => ours[percentile] - theirs[percentile]);
    return {
      subject: rounded(median(pairs.map(([ours]) => ours[percentile]))),
      reference: rounded(median(pairs.map(([, theirs]) => theirs[percentile]))),
      added: rounded(median(added)),
      addedSpread: [Math.min(...added), Math.max(...added)].map(rounded),
    };
  };
  const [p50Ms, p99Ms] = [summaryOf("p50"), summaryOf("p99")];
  return {
    figures: { streams: count, chunksPerSecond, p50Ms, p99Ms, cpuMicrosPerChunk },
    aims: { "added delay": p99Ms.added < ADDED_MS_MAX },
  };
}

/** Opens all streams, which then send their chunks during the same `ms`, evenly out of phase. */
async function runRound(url: string, ms: number, options: BedOptions, faults: Faults) {
  const everyMs = 1000 / options.chunksPerSecond;
  const count = Math.ceil(ms / everyMs);
  const startMs = Date.now() + options.streams * STAGGER_MS + MARGIN_MS;
  const pool = new Pool(url);
  const followed = Array.from({ length: options.streams }, async (_, stream) => {
    await delay(stream * STAGGER_MS);
    const firstMs = startMs + (everyMs * stream) / options.streams;
    const endMs = startMs + ms + MARGIN_MS + stream * STAGGER_MS;
    return await follow(pool, { stream, count, firstMs, everyMs, endMs }, faults);
  });
  const delays = Float64Array.from((await Promise.all(followed)).flat()).sort();
  await pool.close();
  const at = (share: number): number => delays[Math.floor(share * delays.length)] ?? Number.NaN;
  return { p50: at(0.5), p99: at(0.99) } satisfies Delays;
}

/** Returns the delay of each chunk. The stream must be exactly its chunks and its result. */
async function follow(pool: Pool, speech: Speech, faults: Faults): Promise<readonly number[]> {
  const { stream, count, firstMs, everyMs } = speech;
  const { statusCode, body } = await pool.request({
    method: "POST",
    path: `${OBJECTS_PATH}/${objectIdOf(stream)}/streams/ask`,
    headers: { "content-type": "application/json", "idempotency-key": randomUUID() },
    body: JSON.stringify(speech),
  });
  if (statusCode !== 200) throw new Error(`stream ${stream}: ${statusCode} ${await body.text()}`);
  const delays: number[] = [];
  let rest = "";
  for await (const bytes of body) {
    const nowMs = Date.now();
    const events = (rest + String(bytes)).split("\n\n");
    rest = events.pop() ?? "";
    for (const event of events.filter((one) => !one.startsWith(":"))) {
      const at = delays.length;
      const wanted = at < count ? `chunk word ${at} of ${stream}` : `result ${count}`;
      if (contentOf(event) !== wanted) faults.add(`${JSON.stringify(event)} is not ${wanted}`);
      delays.push(nowMs - (firstMs + at * everyMs));
    }
  }
  if (delays.length !== count + 1) {
    faults.add(`stream ${stream} has ${delays.length} events, not ${count + 1}`);
  }
  return delays.slice(0, count);
}

function contentOf(event: string): string {
  const { value } = JSON.parse(/^data: (.*)$/m.exec(event)?.[1] ?? "{}") as { value?: unknown };
  return `${/^event: (.*)$/m.exec(event)?.[1]} ${String(value)}`;
}
