// One watch, feed or presence of a page, and the checks of what it shows.
import type { Connection } from "#workloads/sdk/client/index.ts";

import { itemsOf, type ViewRoute } from "./gateway.ts";
import type { Page, Shop } from "./page.ts";
import { LOGIN_DOWN } from "./tokens.ts";

/** The longest time for which a view may claim to be live while it is cut off or behind. */
const STALE_MS = 25_000;

/** A view that a page wants to open. */
export interface ViewWish {
  readonly id: number;
  readonly object: string;
  readonly route: ViewRoute;
  /** If true, the page gives no `onConnection`, and subscribes again after an error. */
  readonly isPlain: boolean;
}

/** A view, which reads like the React hooks unless it is plain. */
export class View {
  readonly wish: ViewWish;
  /** When bytes of one of its channels have last reached the client. */
  heardAtMs = 0;
  hasEnded = false;
  readonly #page: Page;
  readonly #name: string;
  readonly #leaving = new AbortController();
  /** Undefined while the client has reported none. */
  #state: Connection["state"] | undefined;
  #shown: readonly string[] | undefined;
  /** When it has last yielded, changed its state, or been seen up to date. */
  #movedAtMs = 0;
  #ownState = 0;
  /** `Login.era` when the own state was set. A new caller begins without a state. */
  #movedInEra = -1;
  #setState: ((state: string) => void) | undefined;

  constructor(page: Page, wish: ViewWish) {
    this.#page = page;
    this.wish = wish;
    this.#name = `view ${wish.id} (${wish.route})`;
    page.scene.note(`the page opens ${JSON.stringify(wish)}`);
    void this.#follow().then(() => (this.hasEnded = true));
  }

  leave(): void {
    this.#page.scene.note(`the page leaves ${this.#name}`);
    this.#leaving.abort();
  }

  /** Gives the own member of a presence a new state. */
  move(): void {
    this.#ownState += 1;
    this.#movedInEra = this.#page.login.era;
    this.#setState?.(String(this.#ownState));
  }

  /** Checks that the state "live" is true. */
  checkClaim(): void {
    const { scene } = this.#page;
    if (this.#state !== "live") return;
    const numberOf = (items: readonly string[] | undefined): string | undefined =>
      items?.at(-1)?.split(":")[1];
    if (numberOf(this.#shown) === numberOf(this.#truth())) this.#movedAtMs = scene.nowMs;
    const forMs = scene.nowMs - Math.min(this.heardAtMs, this.#movedAtMs);
    if (forMs > STALE_MS)
      scene.fail("stale", `${this.#name} is "live" after ${forMs} ms without news`);
  }

  /** Checks that the page was told to forget the data of former users. */
  checkForgotten(): void {
    if (this.wish.isPlain) return;
    for (const item of this.#shown ?? []) this.#page.login.checkShown(`${this.#name} still`, item);
  }

  /** Checks that it equals the server's state. */
  checkTruth(): void {
    const { scene, gateway, login } = this.#page;
    const [shown, truth] = [this.#shown?.join(), this.#truth().join()];
    const own = `${login.user}:${this.#ownState}`;
    const members = gateway.membersOf(this.wish.id).join();
    const isNew = this.#movedInEra !== login.changes && members === `${login.user}:null`;
    if (shown !== truth || this.hasEnded) {
      const how = this.hasEnded ? "has ended with" : "shows";
      scene.fail(
        "view",
        `${this.#name} ${how} [${shown?.slice(-40)}], and the server has [${truth.slice(-40)}]`,
      );
    } else if (this.wish.route === "presence" && members !== own && !isNew) {
      scene.fail("view", `${this.#name} is present as [${members}], and not as ${own}`);
    } else if ((this.#state ?? "live") !== "live") {
      scene.fail("view", `${this.#name} is up to date, but "${this.#state}"`);
    }
  }

  #truth(): readonly string[] {
    const { gateway, login } = this.#page;
    return itemsOf(this.wish.route, login.user, gateway.effectsOn(this.wish.object).length);
  }

  async #follow(): Promise<void> {
    const { scene, sdk } = this.#page;
    for (;;) {
      try {
        return await this.#read();
      } catch (cause: unknown) {
        scene.note(`${this.#name} throws ${String(cause)}`);
        if (!this.wish.isPlain || !(cause instanceof sdk.CallError || cause === LOGIN_DOWN)) return;
      }
      await scene.kernel.sleep(5_000);
    }
  }

  async #read(): Promise<void> {
    const { sdk, client } = this.#page;
    const { id, object, route, isPlain } = this.wish;
    const shop = client.object<Shop>("shop.Shop", object);
    const { signal } = this.#leaving;
    const onConnection = (connection: Connection): void => this.#onConnection(connection);
    const options = isPlain ? { signal } : { signal, onConnection };
    const argument = { id, ms: 0 };
    if (route === "watches") {
      for await (const items of sdk.watch(shop).list(argument, options)) this.#show(items);
    } else if (route === "feeds") {
      for await (const { reset, rows } of sdk.feed(shop).rows(argument, options)) {
        this.#show([...(reset ? [] : (this.#shown ?? [])), ...rows.map(({ value }) => value)]);
      }
    } else {
      const member = sdk.presence(shop).enter(argument, options);
      this.#setState = member.set;
      this.move();
      for await (const others of member) {
        const sorted = others.toSorted((a, b) => Number(a.id) - Number(b.id));
        this.#show(sorted.map(({ state, user }) => state ?? `${user}:self`));
      }
    }
  }

  #onConnection({ state, error }: Connection): void {
    const { scene } = this.#page;
    scene.note(`${this.#name} is ${state} ${error?.message.slice(0, 60) ?? ""}`);
    if (state === "connecting") this.#shown = undefined;
    this.#state = state;
    this.#movedAtMs = scene.nowMs;
    if (state === "live") this.heardAtMs = scene.nowMs;
  }

  #show(items: readonly string[]): void {
    const { scene, login } = this.#page;
    scene.note(`${this.#name} shows ${items.length} items: ${items.slice(-2).join()}`);
    const before = new Set(this.#shown);
    for (const item of items) if (!before.has(item)) login.checkShown(this.#name, item);
    if (this.wish.route === "feeds" && items.some((item, at) => !item.endsWith(`:${at + 1}`))) {
      scene.fail("view", `${this.#name} has skipped or repeated a row`);
    }
    this.#shown = items;
    this.#movedAtMs = scene.nowMs;
  }
}
