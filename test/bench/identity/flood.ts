// A flood of different bad tokens, while good callers keep calling.
import { randomBytes, randomUUID } from "node:crypto";
import { Agent, request } from "node:http";

import { below, exactly, type Reporter } from "#test/bench/odgm/report.ts";
import { memoryMb } from "#test/bench/operator/proc.ts";
import type { OidcProvider } from "#test/support/oidc-provider.ts";

import { pathOf, signIn, type Bed, type User } from "./bed.ts";
import { OBJECT_JSON } from "./pairs.ts";

/** The options of the flood. */
export interface FloodOptions {
  readonly provider: OidcProvider;
  /** Good callers, whose tokens are cached before the flood starts. */
  readonly users: readonly User[];
  readonly tokens: number;
  readonly concurrency: number;
}

/** Good callers that use their token for the first time during the flood. */
const NEWCOMERS = 100;
/** Calls of good callers in flight. */
const GOOD_CONCURRENCY = 4;
/** The allowed growth of memory. Keeping 100,000 of these tokens would take more. */
const GROWTH_MB_MAX = 64;

/** The statuses and latencies of one group of callers. */
class Results {
  readonly statuses: Record<string, number> = {};
  readonly #tookMs: number[] = [];

  async add(call: () => Promise<number>): Promise<void> {
    const startedMs = performance.now();
    const status = await call();
    this.#tookMs.push(performance.now() - startedMs);
    this.statuses[status] = (this.statuses[status] ?? 0) + 1;
  }

  /** Reports how many calls had another status than the wanted one; NaN if there was no call. */
  tell(reporter: Reporter, bench: string, wanted: number): void {
    const sorted = this.#tookMs.toSorted((a, b) => a - b);
    const at = (share: number): number => Math.ceil(sorted[Math.floor(sorted.length * share)] ?? 0);
    reporter.tell({
      bench,
      of: { ...this.statuses, p50Ms: at(0.5), p99Ms: at(0.99) },
      value: sorted.length === 0 ? Number.NaN : sorted.length - (this.statuses[wanted] ?? 0),
      unit: `responses other than ${wanted}`,
      target: exactly(0),
    });
  }
}

/** A bad token that differs from all others. Half of them cost the gateway a signature check. */
function badToken(good: string, index: number): string {
  const [header = "", claims = "", signature = ""] = good.split(".");
  const changed = (part: string, fields: object): string => {
    const old = JSON.parse(Buffer.from(part, "base64url").toString()) as object;
    const json = JSON.stringify({ ...old, jti: randomUUID(), ...fields });
    return Buffer.from(json).toString("base64url");
  };
  const withClaims = (fields: object): string =>
    `${header}.${changed(claims, fields)}.${signature}`;
  switch (index % 10) {
    case 0:
      return `${changed(header, { kid: randomUUID() })}.${claims}.${signature}`;
    case 1:
      return withClaims({ iss: `https://${randomUUID()}.invalid` });
    case 2:
      return withClaims({ aud: randomUUID() });
    case 3:
      return withClaims({ exp: index });
    case 4:
      return randomBytes(600).toString("base64url");
    default:
      return withClaims({});
  }
}

/** Writes the user's object, and returns the status. */
function put(agent: Agent, bed: Bed, user: User): Promise<number> {
  const headers = { authorization: `Bearer ${user.token}`, "content-type": "application/json" };
  const url = bed.gateway.url + pathOf("protected", user);
  return new Promise((resolve, reject) => {
    request(url, { agent, method: "PUT", headers }, (response) => {
      response.on("end", () => resolve(response.statusCode ?? 0)).on("error", reject);
      response.resume();
    })
      .on("error", reject)
      .end(OBJECT_JSON);
  });
}

/** Runs the flood and reports memory, key fetches and the results of all callers. */
export async function flood(bed: Bed, options: FloodOptions, reporter: Reporter): Promise<void> {
  const { provider, users, tokens, concurrency } = options;
  await bed.switchTo("protected");
  const agent = new Agent({ keepAlive: true });
  const newcomers = await signIn(provider, "newcomer", NEWCOMERS);
  for (const user of users) await put(agent, bed, user);
  const userAt = (index: number): User => users[index % users.length] as User;
  const [bad, known, fresh] = [new Results(), new Results(), new Results()];
  const before = { mb: memoryMb(bed.gateway.pid).now, fetches: provider.keyFetches };
  const startedMs = performance.now();
  let sent = 0;
  const sendBad = async (): Promise<void> => {
    while (sent < tokens) {
      const index = sent++;
      const { name, token } = userAt(index);
      await bad.add(() => put(agent, bed, { name, token: badToken(token, index) }));
    }
  };
  let arrived = 0;
  const sendGood = async (): Promise<void> => {
    for (let index = 0; sent < tokens; index += 1) {
      const newcomer = arrived / NEWCOMERS < sent / tokens ? newcomers[arrived++] : undefined;
      if (newcomer === undefined) await known.add(() => put(agent, bed, userAt(index)));
      else await fresh.add(() => put(agent, bed, newcomer));
    }
  };
  await Promise.all([
    ...Array.from({ length: concurrency }, sendBad),
    ...Array.from({ length: GOOD_CONCURRENCY }, sendGood),
  ]);
  const seconds = Math.ceil((performance.now() - startedMs) / 1000);
  const { now, peak } = memoryMb(bed.gateway.pid);
  agent.destroy();
  bad.tell(reporter, "flood.badTokens", 401);
  known.tell(reporter, "flood.cachedCallers", 200);
  fresh.tell(reporter, "flood.newCallers", 200);
  reporter.tell({
    bench: "flood.memoryGrowth",
    of: { beforeMb: Math.round(before.mb), afterMb: Math.round(now), peakMb: Math.round(peak) },
    value: now - before.mb,
    unit: "MB",
    target: below(GROWTH_MB_MAX, "MB"),
  });
  const fetches = provider.keyFetches - before.fetches;
  reporter.tell({ bench: "flood.keyFetches", of: { seconds }, value: fetches, unit: "fetches" });
}
