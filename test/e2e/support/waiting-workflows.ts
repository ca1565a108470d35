// Workflows that wait through an upgrade. Each has taken money from its account, and gives it to
// another account once it is approved. A lost workflow or a repeated call shows in the balances.
import { expect } from "@jest/globals";

import { ACCOUNT_SOURCE, OPENING_CENTS } from "./bank.ts";
import { eventually } from "./kube.ts";

const WAIT_MS = 180_000;
const PLEDGE = `
  approved = false;

  @method({ workflow: true })
  async pledge({ to, cents }) {
    const self = remote(this.ref);
    await self.credit(-cents);
    await until("approval", self.isApproved);
    await remote(to).credit(cents);
  }

  @method()
  approve() {
    this.approved = true;
  }

  @method({ readonly: true })
  isApproved() {
    return this.approved;
  }
}
`;

/** The bank's class Account with the workflow `pledge`, for every release that has workflows. */
export const PLEDGING_SOURCE = `import { remote, until } from "oaas";
${ACCOUNT_SOURCE.replace(/\}\n$/, PLEDGE)}`;

/** The workflows of one class with {@link PLEDGING_SOURCE}. The nth one pledges n cents. */
export class WaitingWorkflows {
  readonly #url: string;
  readonly #cls: string;
  #count = 0;

  constructor(gatewayUrl: string, cls: string) {
    this.#url = gatewayUrl;
    this.#cls = cls;
  }

  /** Begins two more, and waits until both are suspended. */
  async begin(): Promise<void> {
    for (const id of [++this.#count, ++this.#count]) {
      const body = JSON.stringify({ to: `${this.#cls}/0/cause-${id}`, cents: id });
      const headers = { prefer: "respond-async", "idempotency-key": `pledge-${id}` };
      await eventually(`pledge ${id} to be accepted`, WAIT_MS, () =>
        this.#request(`donor-${id}/invokes/pledge`, { method: "POST", headers, body }),
      );
      await this.#reaches(id, { waiting: 1, moved: [-id, 0] });
    }
  }

  /** Ends one of each pair, and checks that the other one still waits. */
  async finishHalf(): Promise<void> {
    for (let id = 1; id < this.#count; id += 2) {
      await this.#finish(id);
      await this.#reaches(id + 1, { waiting: 1, moved: [-(id + 1), 0] });
    }
  }

  /** Ends the others, and checks that every one has moved its money once. */
  async finish(): Promise<void> {
    for (let id = 1; id <= this.#count; id++) await this.#finish(id);
  }

  async #finish(id: number): Promise<void> {
    await eventually(`the approval of pledge ${id}`, WAIT_MS, () =>
      this.#request(`donor-${id}/invokes/approve`, { method: "POST" }),
    );
    await this.#reaches(id, { waiting: 0, moved: [-id, id] });
  }

  async #reaches(id: number, wanted: { waiting: number; moved: readonly number[] }): Promise<void> {
    const count = async (states: string): Promise<number> => {
      const listed = await this.#request(`donor-${id}/calls?state=${states}`);
      return (JSON.parse(listed) as { calls: unknown[] }).calls.length;
    };
    const change = async (account: string): Promise<number> =>
      Number(await this.#request(`${account}-${id}/invokes/show`, { method: "POST" })) -
      OPENING_CENTS;
    await eventually(`pledge ${id} to reach ${JSON.stringify(wanted)}`, WAIT_MS, async () => {
      const [waiting, failed] = [await count("waiting"), await count("failing,dead")];
      const moved = [await change("donor"), await change("cause")];
      expect({ waiting, failed, moved }).toEqual({ ...wanted, failed: 0 });
      return true;
    });
  }

  async #request(path: string, init: RequestInit = {}): Promise<string> {
    const url = `${this.#url}/api/class/${this.#cls}/objects/${path}`;
    const response = await fetch(url, { ...init, signal: AbortSignal.timeout(30_000) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
    return text;
  }
}
