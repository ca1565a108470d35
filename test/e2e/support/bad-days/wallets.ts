// Twenty wallets whose owners pay each other by sends, and two methods that some inputs break.
import { setTimeout as delay } from "node:timers/promises";

import { connect } from "#workloads/sdk/client/index.ts";

const CALLERS = 20;
const OPENING_CENTS = 100_000;
const PAUSE_MS = 2_000;

/** The working version of the class. */
export const SOURCE = `import { method, OaaSObject } from "oaas";

export default class Wallet extends OaaSObject {
  static migrations = [(old) => old];

  cents = ${OPENING_CENTS};

  @method()
  async pay({ to, cents }) {
    this.cents -= cents;
    await this.object(to).send("credit", cents);
  }

  @method()
  credit(cents) {
    this.cents += cents;
  }

  @method({ readonly: true })
  balance() {
    return this.cents;
  }

  @method({ timeout: 5000 })
  instalments({ cents, each }) {
    let count = 0;
    for (; cents > 0; cents -= each) count += 1;
    return count;
  }

  @method({ durable: true })
  async statement({ pages }) {
    await this.step("print", () => {
      const printed = [];
      while (printed.length !== pages) printed.push(new Array(20_000).fill(pages));
    });
  }
}
//# sourceURL=wallet.ts
`;

/** The place in {@link SOURCE} of the line that has this text. */
export function lineOf(text: string): string {
  return `wallet.ts:${SOURCE.split("\n").findIndex((line) => line.includes(text)) + 1}`;
}

/** The methods of a wallet. */
export interface Wallet {
  pay(payment: { to: string; cents: number }): void;
  balance(): number;
  instalments(plan: { cents: number; each: number }): number;
  statement(size: { pages: number }): void;
}

/** The manifest of a package with this source. */
export function walletPackage(name: string, environment: string, source: string): string {
  const resources = { requests: { cpu: "50m" }, limits: { memory: "256Mi" } };
  const code = { source, scale: { min: 2, max: 2 }, resources };
  const data = { environments: [environment], partitions: 3, deletionPolicy: "Delete" };
  const spec = {
    durableCalls: "Hold",
    classes: [{ name: "Wallet", storage: { size: "128Mi" }, code }],
    deployments: [{ name: "wallet", class: "Wallet", ...data }],
  };
  const metadata = { name };
  return JSON.stringify({ apiVersion: "oaas.io/v1alpha1", kind: "OPackage", metadata, spec });
}

/** Callers with the typed client's default settings, and the balances that their calls must give. */
export class Customers {
  readonly expected = Array.from({ length: CALLERS }, () => OPENING_CENTS);
  readonly failures: string[] = [];
  calls = 0;
  longestMs = 0;
  readonly #client: ReturnType<typeof connect>;
  readonly #cls: string;

  constructor(url: string, namespace: string, cls: string) {
    this.#client = connect({ url, namespace });
    this.#cls = cls;
  }

  wallet(id: string) {
    return this.#client.object<Wallet>(this.#cls, id);
  }

  balances(): Promise<number[]> {
    return Promise.all(this.expected.map((_, at) => this.wallet(`w${at}`).balance()));
  }

  /** Makes payments until `act` has ended. */
  async during(act: () => Promise<void>): Promise<void> {
    const ending = new AbortController();
    const callers = this.expected.map(async (_, from) => {
      await delay((from * PAUSE_MS) / CALLERS);
      for (let round = 0; !ending.signal.aborted; round += 1) {
        await this.#pay(from, (from + 1 + (round % (CALLERS - 1))) % CALLERS, 1 + from + round);
        await delay(PAUSE_MS);
      }
    });
    try {
      await act();
    } finally {
      ending.abort();
      await Promise.all(callers);
    }
  }

  async #pay(from: number, to: number, cents: number): Promise<void> {
    const startedMs = performance.now();
    try {
      await this.wallet(`w${from}`).pay({ to: `${this.#cls}/0/w${to}`, cents });
      this.expected[from] = (this.expected[from] ?? 0) - cents;
      this.expected[to] = (this.expected[to] ?? 0) + cents;
    } catch (cause: unknown) {
      this.failures.push(`w${from}: ${String(cause)}`);
    }
    this.calls += 1;
    this.longestMs = Math.max(this.longestMs, performance.now() - startedMs);
  }
}
