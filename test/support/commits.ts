// Clients of a PostgreSQL database that commit all the time, and know which commits were
// acknowledged. Each commits its numbers one after the other, so that a lost one is a gap.
import { spawn, type ChildProcess } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage } from "#api/base/index.ts";

import { eventually } from "#test/e2e/support/kube.ts";

const CLIENTS = 4;
const ANSWER_MS = 10_000;
const AGAIN_MS = 200;
/** The pause between two commits of a client, so that the load lasts without filling the volume. */
const PAUSE_MS = 20;
const MORE_MS = 180_000;
/** The SQL expression for a row's content, which makes a corrupted row detectable. */
const BODY = "repeat(md5(client || '-' || n), 32)";

/** The current address of the database. */
export interface DatabaseAddress {
  readonly psql: string;
  /** The database's port; 5432 by default. */
  readonly port?: string;
  readonly host: () => Promise<string>;
}

/** A copy of the database, with the counts of acknowledged commits before and after it was made. */
export interface DatabaseCopy {
  readonly address: DatabaseAddress;
  readonly before: readonly number[];
  readonly after: readonly number[];
}

/** One connection to the database. */
class Session {
  readonly #process: ChildProcess;
  #said = "";

  constructor({ psql, port = "5432" }: DatabaseAddress, host: string) {
    const args = ["-XAtq", "-v", "ON_ERROR_STOP=1", "-U", "postgres", "postgres"];
    const env = { ...process.env, PGHOST: host, PGPORT: port, PGCONNECT_TIMEOUT: "3" };
    this.#process = spawn(psql, args, { stdio: ["pipe", "pipe", "pipe"], env });
    this.#process.stdin?.on("error", () => undefined); // Reported by `close`.
    this.#process.stderr?.setEncoding("utf8").on("data", (text: string) => (this.#said += text));
  }

  /** Runs a statement and returns its single line of output. */
  ask(statement: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const { stdout, stdin } = this.#process;
      let text = "";
      const settle = (cause?: Error): void => {
        clearTimeout(timer);
        stdout?.removeAllListeners("data");
        this.#process.removeAllListeners("close");
        if (cause === undefined) resolve(text.trimEnd());
        else reject(cause);
      };
      const timer = setTimeout(() => settle(new Error("no answer in time")), ANSWER_MS);
      this.#process.once("close", () => settle(new Error(this.#said.trim() || "closed")));
      stdout?.setEncoding("utf8").on("data", (chunk: string) => {
        text += chunk;
        if (text.endsWith("\n")) settle();
      });
      stdin?.write(`${statement}\n`);
    });
  }

  end(): void {
    this.#process.kill("SIGKILL");
  }
}

/** Commits continuously until {@link stop}. */
export class Commits {
  readonly #address: DatabaseAddress;
  /** The number of acknowledged commits of each client. */
  readonly #counts: number[] = Array.from({ length: CLIENTS }, () => 0);
  readonly #errors = new Set<string>();
  readonly #clients: Promise<void>[] = [];
  #isStopped = false;
  #lastAtMs = performance.now();
  #silenceMs = 0;

  constructor(address: DatabaseAddress) {
    this.#address = address;
  }

  async start(): Promise<void> {
    const create =
      "create table if not exists commits " +
      "(client int, n int, body text, primary key (client, n)); select 'made';";
    await eventually("the database", MORE_MS, () => this.#once(create));
    this.#lastAtMs = performance.now();
    for (let client = 0; client < CLIENTS; client += 1) this.#clients.push(this.#run(client));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#clients);
  }

  get count(): number {
    return this.#counts.reduce((sum, one) => sum + one, 0);
  }

  /** The number of commits that have been acknowledged to each client so far. */
  get counts(): readonly number[] {
    return [...this.#counts];
  }

  /** Waits until every client has had `each` further commits acknowledged. */
  async more(each = 10): Promise<void> {
    const before = [...this.#counts];
    await eventually(
      `${each} more commits of each client`,
      MORE_MS,
      () =>
        Promise.resolve(
          this.#counts.every((count, at) => count >= (before[at] ?? 0) + each) ? true : undefined,
        ),
      () => Promise.resolve([...this.#errors].join("\n")),
    );
  }

  /** The longest time without an acknowledged commit, and the errors, since the last call. */
  takeSilence(): { readonly ms: number; readonly errors: readonly string[] } {
    const seen = { ms: Math.round(this.#silenceMs), errors: [...this.#errors] };
    this.#silenceMs = 0;
    this.#errors.clear();
    return seen;
  }

  /**
   * Every difference between what was acknowledged and what the database has. A copy must have
   * every commit from before it was made, and none that began afterwards.
   */
  async differences(copy?: DatabaseCopy): Promise<readonly string[]> {
    const acknowledged = copy?.before ?? this.counts;
    const query =
      "select jsonb_agg(t) from (select client, count(*) as rows, max(n) + 1 as next, " +
      `bool_and(body = ${BODY}) as good from commits group by client) t;`;
    const text = await eventually("the database to be read", MORE_MS, () =>
      this.#once(query, copy?.address),
    );
    const found = JSON.parse(text) as readonly {
      readonly client: number;
      readonly rows: number;
      readonly next: number;
      readonly good: boolean;
    }[];
    return acknowledged.flatMap((count, client) => {
      const one = found.find((row) => row.client === client);
      if (one === undefined) return count === 0 ? [] : [`client ${client}: all ${count} are lost`];
      const { rows, next, good } = one;
      const most = (copy?.after[client] ?? Infinity) + 1;
      const isWell = good && rows === next && next >= count && next <= most;
      return isWell ? [] : [`client ${client}: ${count} acknowledged, ${JSON.stringify(one)}`];
    });
  }

  async #once(statement: string, address = this.#address): Promise<string> {
    const session = new Session(address, await address.host());
    try {
      return await session.ask(statement);
    } finally {
      session.end();
    }
  }

  async #run(client: number): Promise<void> {
    let session: Session | undefined;
    for (let n = 0; !this.#isStopped;) {
      try {
        session ??= new Session(this.#address, await this.#address.host());
        // A commit whose answer was lost is retried, so its row may already exist.
        await session.ask(
          `insert into commits select client, n, ${BODY} from (select ${client} as client, ${n} as n) ` +
            "one on conflict (client, n) do update set body = excluded.body returning n;",
        );
        n += 1;
        this.#acknowledge(client, n);
        await delay(PAUSE_MS);
      } catch (cause: unknown) {
        this.#errors.add(errorMessage(cause));
        session?.end();
        session = undefined;
        await delay(AGAIN_MS);
      }
    }
    session?.end();
  }

  #acknowledge(client: number, count: number): void {
    this.#counts[client] = count;
    const nowMs = performance.now();
    this.#silenceMs = Math.max(this.#silenceMs, nowMs - this.#lastAtMs);
    this.#lastAtMs = nowMs;
  }
}
