// Durable calls that stay pending through an upgrade. Each has recorded a charge and has moved or
// is about to send its money, and fails at its last step for as long as the provider is down.
import { expect } from "@jest/globals";

import { connect } from "#workloads/sdk/client/index.ts";

import { MockProvider } from "../../../examples/shop/mock/provider.ts";

import { bankPackage, OPENING_CENTS, type BankAccount, type Transfer } from "./bank.ts";
import { eventually } from "./kube.ts";
import { hostAddress, type World } from "./world.ts";

const WAIT_MS = 180_000;
const PACKAGES = {
  north: { shardType: "Raft", replicas: 3, other: "south" },
  south: { shardType: "Basic", replicas: 1, other: "north" },
  east: { shardType: "Raft", replicas: 1, other: "north" },
} as const;

/** Transfers between Raft and Basic packages, each from an account of its own. */
export class PendingTransfers {
  readonly #world: World;
  readonly #provider = new MockProvider();
  /** The variables of the provider. The first `deploy` starts it. */
  #variables: Readonly<Record<string, string>> | undefined;
  readonly #begun: { readonly cls: string; readonly transfer: Transfer }[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Applies these packages, by default with the bank's source. {@link begin} needs all three. */
  async deploy(names: readonly (keyof typeof PACKAGES)[], source?: string): Promise<void> {
    const provider = (this.#variables ??= await this.#provider.listen(0, hostAddress(this.#world)));
    this.#provider.afterCharge = (key) => {
      if ((this.#provider.charges.get(key)?.cents ?? 0) < 0)
        throw new Error("confirmations are down");
    };
    for (const name of names) {
      const { shardType, replicas } = PACKAGES[name];
      await this.#world.kube.apply(
        bankPackage({ name, shardType, replicas, provider, partitions: 1, source }),
      );
    }
  }

  /** Begins two more in each package, and waits until each has failed at its last step. */
  async begin(): Promise<void> {
    for (const [name, { other }] of Object.entries(PACKAGES)) {
      for (const by of ["invoke", "send"] as const) {
        const [cls, id] = [`${name}.Account`, this.#begun.length + 1];
        const transfer = { id, to: `${other}.Account/0/to-${id}`, cents: id, by, confirms: true };
        const headers = { prefer: "respond-async", "idempotency-key": `transfer-${id}` };
        const init = { method: "POST", headers, body: JSON.stringify(transfer) };
        await eventually(`transfer ${id} to be accepted`, WAIT_MS, () =>
          this.#request(`${cls}/objects/from-${id}/invokes/transfer`, init),
        );
        this.#begun.push({ cls, transfer });
      }
    }
    await eventually("every transfer to reach its last step", WAIT_MS, () =>
      Promise.resolve(this.#provider.charges.size === 2 * this.#begun.length || undefined),
    );
  }

  /** Lets them end, and checks that each has used two keys and has moved its money once. */
  async finish(): Promise<void> {
    const { charges, requests } = this.#provider;
    this.#provider.afterCharge = () => undefined;
    const client = connect({ url: this.#world.gateway.url });
    for (const { cls, transfer } of this.#begun) {
      const { id, to, cents } = transfer;
      const from = client.object<BankAccount>(cls, `from-${id}`);
      const target = client.object<BankAccount>(to.slice(0, to.indexOf("/")), `to-${id}`);
      const path = `${cls}/objects/from-${id}/calls`;
      await eventually(`transfer ${id} to end`, WAIT_MS, async () => {
        const listed = await this.#request(`${path}?state=failing,waiting`);
        // Retry by hand, because the backoff has grown to minutes.
        for (const call of (JSON.parse(listed) as { calls: { id: string }[] }).calls) {
          await this.#request(`${path}/${call.id}/retry`, { method: "POST" });
        }
        const balances = [await from.show(), await target.show()];
        expect(balances).toEqual([OPENING_CENTS - cents, OPENING_CENTS + cents]);
        return true;
      });
      expect(JSON.parse(await this.#request(`${path}?state=dead`))).toMatchObject({ calls: [] });
      expect(requests.filter((key) => charges.get(key)?.cents === id)).toHaveLength(1);
    }
    expect(charges.size).toBe(2 * this.#begun.length);
  }

  close(): void {
    this.#provider.close();
  }

  async #request(path: string, init: RequestInit = {}): Promise<string> {
    const url = `${this.#world.gateway.url}/api/class/${path}`;
    const response = await fetch(url, { ...init, signal: AbortSignal.timeout(30_000) });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
    return text;
  }
}
