// Twenty callers make bookings while the platform is disturbed, and every outcome is checked.
import { setTimeout } from "node:timers/promises";

import { expect } from "@jest/globals";

import type { CallHandle, Remote } from "#workloads/sdk/client/index.ts";
import { connect, start, stream } from "#workloads/sdk/client/index.ts";

import { waitUntil } from "../wait.ts";
import type { StripeMock } from "./stripe-mock.ts";

const CALLERS = 20;
const PATIENCE_MS = 240_000;

interface Booking {
  book(order: { day: string; cents: number }): void;
  approve(): void;
  show(): { state: string; day: string; code: string };
}

interface Listing {
  show(): string[];
  ask(question: string): string;
}

interface Made {
  readonly cents: number;
  readonly day: string;
  readonly isApproved: boolean;
  readonly call: CallHandle<unknown>;
}

interface Page {
  readonly objects: readonly { readonly object_id: string }[];
  readonly next_cursor?: string;
}

/** The clients of one deployed project. */
export class Bookings {
  readonly #url: string;
  readonly #stripe: StripeMock;
  readonly #made: Made[] = [];
  #count = 0;

  constructor(url: string, stripe: StripeMock) {
    this.#url = url;
    this.#stripe = stripe;
    stripe.webhook = () => `${url}/api/class/shop.Invoice/http/stripe`;
  }

  /** Resolves when the second version of the code answers. */
  async untilChanged(): Promise<void> {
    const isChanged = async (): Promise<boolean> =>
      (await this.#booking("none").show()).code === "second";
    await waitUntil(isChanged, { deadlineMs: PATIENCE_MS, what: "the new code", intervalMs: 500 });
  }

  /**
   * Each caller makes a booking every `pauseMs` until `disturb` ends. Two of three are approved.
   */
  async makeDuring(disturb: () => Promise<void>, pauseMs: number): Promise<void> {
    let isOver = false;
    const callers = Array.from({ length: CALLERS }, async () => {
      do await this.#make(pauseMs);
      while (!isOver);
    });
    await Promise.all([disturb().finally(() => (isOver = true)), ...callers]);
  }

  /** Awaits every booking, and checks it against Stripe's charges. Resolves to the counts. */
  async check(): Promise<{ readonly paid: number; readonly expired: number }> {
    for (const { call } of this.#made) await call.result();
    await this.#stripe.delivered();
    const states = new Map<string, string[]>([
      ["paid", []],
      ["expired", []],
    ]);
    for (const id of await this.#list({})) {
      const { state } = await this.#booking(id).show();
      states.set(state, [...(states.get(state) ?? []), id]);
    }
    const [paid = [], expired = []] = states.values();
    expect([states.size, paid.length + expired.length]).toEqual([2, this.#made.length]);
    const charged = this.#stripe.intents.map(({ amount }) => `b-${amount}`);
    expect(charged.toSorted()).toEqual(paid.toSorted());
    for (const one of this.#made) await this.#checkOne(one, paid.includes(`b-${one.cents}`));
    for (const [state, ids] of states) {
      const found = await this.#list({ index: "byDay", where: JSON.stringify({ state }) });
      expect(found.toSorted()).toEqual(ids.toSorted());
      expect(ids.length).toBeGreaterThan(0);
    }
    return { paid: paid.length, expired: expired.length };
  }

  /** Checks that a wrong signature has no effect, and that a workflow streams. */
  async checkWebhookAndStream(): Promise<void> {
    expect(await this.#stripe.post({ id: "forged", amount: 0 }, "whsec_other")).toBe(422);
    expect(await this.#object<Listing>("Invoice", "b-0").show()).toEqual([]);
    const words: unknown[] = [];
    for await (const word of stream(this.#object<Listing>("Mail", "chat")).ask("a b c"))
      words.push(word);
    expect(words).toEqual(["a", "b", "c"]);
  }

  async #make(pauseMs: number): Promise<void> {
    const cents = (this.#count += 1);
    const booking = this.#booking(`b-${cents}`);
    const day = new Date(Date.now() + (cents % 10) * pauseMs).toISOString();
    const call = await start(booking).book({ day, cents });
    const isApproved = cents % 3 !== 0;
    this.#made.push({ cents, day, isApproved, call });
    await setTimeout(pauseMs);
    if (isApproved) await booking.approve();
  }

  /** An approval that an outage has delayed may come too late. Sends end after their workflow. */
  async #checkOne({ cents, day, isApproved }: Made, isPaid: boolean): Promise<void> {
    const id = `b-${cents}`;
    const read = () =>
      Promise.all(["Invoice", "Mail"].map((cls) => this.#object<Listing>(cls, id).show()));
    let lists: string[][] = [];
    const hasArrived = async (): Promise<boolean> =>
      (lists = await read()).every(({ length }) => length > 0) || !isPaid;
    await waitUntil(hasArrived, { deadlineMs: PATIENCE_MS, what: `the sends of ${id}` });
    const payment = this.#stripe.intents.find(({ amount }) => amount === cents)?.id;
    expect([id, lists]).toEqual([id, isPaid && isApproved ? [[payment], [day]] : [[], []]]);
  }

  async #list(parameters: Readonly<Record<string, string>>): Promise<readonly string[]> {
    const query = new URLSearchParams({ ...parameters, limit: "50" }).toString();
    const response = await fetch(`${this.#url}/api/class/shop.Booking/objects?${query}`);
    if (!response.ok) throw new Error(`the listing has failed: ${await response.text()}`);
    const { objects, next_cursor: cursor } = (await response.json()) as Page;
    const rest = cursor === undefined ? [] : await this.#list({ ...parameters, cursor });
    return [...objects.map(({ object_id: id }) => id), ...rest];
  }

  #booking(id: string): Remote<Booking> {
    return this.#object<Booking>("Booking", id);
  }

  #object<T>(cls: string, id: string): Remote<T> {
    return connect({ url: this.#url, retryMs: PATIENCE_MS }).object<T>(`shop.${cls}`, id);
  }
}
