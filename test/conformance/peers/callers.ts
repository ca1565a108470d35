// Callers in every site that write and read without a pause, and record the answers.
import { setTimeout as delay } from "node:timers/promises";

import { isNotDone } from "#api/workload/reasons.ts";
import type { CasOutput, Operation, RegisterInput } from "#test/support/linearizability.ts";
import { checkRegisters, tellViolation } from "#test/support/linearizability.ts";
import { waitUntil } from "#test/support/wait.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { values } from "../odgm/support/data-client.ts";
import { soon, type Site } from "./sites.ts";

const CALL = { timeoutMs: 2_000 };
const CALLERS_PER_SITE = 2;
/** A caller that was refused waits this long. */
const BACKOFF_MS = 50;
/**
 * The id prefix of objects that are written only once, so that no later write can hide their loss.
 */
const ONCE_PREFIX = "once-";

interface Acknowledged {
  readonly site: Site;
  readonly key: string;
  readonly begunMs: number;
  readonly toldMs: number;
}

/** A group of calling clients, which start as soon as they are created. */
export class Callers {
  readonly #history: Operation<RegisterInput, CasOutput>[] = [];
  readonly #acknowledged: Acknowledged[] = [];
  readonly #runs: Promise<unknown>;
  #clock = 0;
  #isOver = false;

  constructor(sites: readonly Site[]) {
    const names = Array.from({ length: CALLERS_PER_SITE }, (_, at) => at);
    this.#runs = Promise.all(
      sites.flatMap((site) => names.map((at) => this.#run(site, `${site.number}-${at}`))),
    );
  }

  /**
   * Waits until each site has acknowledged a write that began after now, and returns the time
   * taken.
   */
  async writesAt(sites: readonly Site[]): Promise<number> {
    const sinceMs = performance.now();
    let lastMs = sinceMs;
    for (const site of sites) {
      const { toldMs } = await waitUntil(
        () => this.#acknowledged.find((write) => write.site === site && write.begunMs >= sinceMs),
        soon(`a write in site ${site.number}`),
      );
      lastMs = Math.max(lastMs, toldMs);
    }
    return Math.round(lastMs - sinceMs);
  }

  /** The longest time from then on in which no write was acknowledged. */
  longestPauseMs(sinceMs: number): number {
    const told = this.#acknowledged.map(({ toldMs }) => toldMs).filter((at) => at > sinceMs);
    const ends = [...told, performance.now()];
    return Math.round(Math.max(...ends.map((atMs, at) => atMs - (told[at - 1] ?? sinceMs))));
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#runs;
  }

  /** After {@link stop}: acknowledged writes that this site lacks, and any breach of order. */
  async problemsAt({ data }: Site): Promise<readonly string[]> {
    const found = new Set<string>();
    let cursor: Uint8Array | undefined;
    do {
      const page = { objectIdPrefix: ONCE_PREFIX, ...(cursor && { cursor }) };
      const items = await waitUntil(() => data.listObjects(page), soon("a listing"));
      for (const { name } of items) found.add(name);
      cursor = items.at(-1)?.cursor;
    } while (cursor !== undefined && cursor.length > 0);
    const lost = this.#acknowledged
      .filter(({ key }) => key.startsWith(ONCE_PREFIX) && !found.has(key))
      .map(({ key }) => `${key} was acknowledged and is lost`);
    const verdict = checkRegisters(this.#history);
    if (verdict.kind === "linearizable") return lost;
    return [...lost, ...(verdict.kind === "violation" ? tellViolation(verdict) : [verdict.kind])];
  }

  async #run(site: Site, client: string): Promise<void> {
    for (let turn = 0; !this.#isOver; turn += 1) {
      // A shared register changes often, which bounds the writes of unknown outcome on each.
      const shared = `shared-${Math.floor(this.#clock / 40)}`;
      const key = turn % 3 === 0 ? `${ONCE_PREFIX}${client}-${turn}` : shared;
      const value = `${client}.${turn}`;
      const input: RegisterInput = turn % 3 === 2 ? { kind: "read" } : { kind: "write", value };
      const asked = { client, key, input, callAt: (this.#clock += 1) };
      const begunMs = performance.now();
      try {
        const output = await call(site, key, input);
        this.#history.push({ ...asked, told: { output, at: (this.#clock += 1) } });
        if (input.kind !== "write") continue;
        this.#acknowledged.push({ site, key, begunMs, toldMs: performance.now() });
      } catch (cause: unknown) {
        if (!(cause instanceof GrpcFailure)) throw cause;
        // A failed read tells nothing, and a write that certainly did not happen is left out.
        if (input.kind === "write" && !isNotDone(cause.code)) this.#history.push(asked);
        await delay(BACKOFF_MS);
      }
    }
  }
}

async function call({ data }: Site, key: string, input: RegisterInput): Promise<string> {
  if (input.kind === "write") {
    await data.raw.set({ ...data.to(key), object: { entries: values({ v: input.value }) } }, CALL);
    return "";
  }
  const { value } = await data.raw.getValue({ ...data.to(key), key: "v" }, CALL);
  return Buffer.from(value?.data ?? []).toString();
}
