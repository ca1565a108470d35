// One seed: a page uses its client while faults come and go. Then the faults end, everything must
// heal, and the page closes the client.
import { seededRng } from "#api/base/testing/seeded-rng.ts";

import { Calls, type Wish } from "./calls.ts";
import { argumentOf, Gateway } from "./gateway.ts";
import { Network, type Asked } from "./network.ts";
import type { Page } from "./page.ts";
import { Dice, SPELLS, type Scene } from "./scene.ts";
import { ANONYMOUS, Login } from "./tokens.ts";
import { View } from "./view.ts";

/** The faults of one moment. */
export const BLOWS = ["silence", "expired-token", "authenticate", "other-token", "close"] as const;
/** The faults among which a change of user is hardest to follow. */
const OF_IDENTITY = [
  "token-throws",
  "token-hangs",
  "token-slow",
  "outage",
  "authenticate",
] as const;
const OBJECTS = ["a", "a", "b"] as const;
const ELSEWHERE = { id: 0, user: "another page" };
/** Two users differ only in their issuer. */
const USERS = ["ann@x", "bob@x", "ann@y", ANONYMOUS] as const;
/** The delay of an aimed event, which is longer than the client trusts a token. */
const AIM_MS = 2_000;
/** The time for views to heal: 45 s for a silent head, a pause, and a margin. */
const HEAL_MS = 70_000;
/** The time for calls to settle. Slow methods take turns, and silences double. */
const SETTLE_MS = 1_800_000;
/** A presence keeps missing members for five seconds. */
const QUIET_MS = 7_000;

/** Runs one seed. */
export class Director {
  readonly page: Page;
  readonly #scene: Scene;
  /** Draws only what the page and the faults do, so that every client meets the same story. */
  readonly #dice: Dice;
  readonly #aims: Dice;
  readonly #network: Network;
  readonly #calls: Calls;
  readonly #views = new Set<View>();
  readonly #isHealthy: boolean;
  /** False for a release without `authenticate`, `close` and strict order. */
  readonly #canClose: boolean;
  #lastId = 0;

  constructor(scene: Scene, sdk: Page["sdk"], seed: number) {
    const [dice, luck] = [new Dice(seededRng(~seed)), new Dice(seededRng(seed ^ 0x5bd1e995))];
    this.#scene = scene;
    this.#dice = dice;
    this.#aims = new Dice(seededRng(seed ^ 0x27d4eb2f));
    this.#isHealthy = dice.chance(0.08);
    const lifeMs = this.#isHealthy ? 1e9 : dice.pick([20_000, 60_000, 1e9]);
    const [hasSockets, isPage, ordered] = [dice.chance(0.75), dice.chance(0.5), dice.chance(0.3)];
    const [retryMs, admitsAnonymous] = [dice.pick([10_000, 60_000]), dice.chance(0.5)];
    scene.note(JSON.stringify({ hasSockets, isPage, ordered, retryMs, lifeMs, admitsAnonymous }));
    const gateway = new Gateway(scene, luck, admitsAnonymous);
    const login = new Login(scene, luck, lifeMs);
    this.#network = this.#networkOf(luck, gateway, hasSockets);
    this.#network.install();
    const url = "https://shop.invalid";
    Object.assign(globalThis, { location: isPage ? { href: url } : undefined });
    const client = sdk.connect({ url, token: login.begin(login.user), retryMs, ordered });
    this.#canClose = "close" in client;
    const isOrdered = ordered && this.#canClose;
    this.page = { scene, gateway, login, sdk, client, retryMs, isOrdered, admitsAnonymous };
    this.#calls = new Calls(this.page);
  }

  async direct(steps = this.#dice.between(8, 30)): Promise<void> {
    const dice = this.#dice;
    const { kernel } = this.#scene;
    // A seed with few kinds of faults has each of them often.
    const kinds = dice.chance(0.3)
      ? [...OF_IDENTITY.filter(() => dice.chance(0.5)), "other-token" as const]
      : [...SPELLS, ...BLOWS].filter(() => dice.chance(0.35));
    this.#checkClaims();
    for (let step = 0; step < steps; step += 1) {
      const kind = kinds[dice.between(0, kinds.length)];
      if (dice.chance(0.4) && !this.#isHealthy && kind !== undefined) this.#inject(kind);
      else if (step < 2 || dice.chance(0.1)) this.#open();
      else await this.#act();
      await kernel.sleep(dice.between(1, dice.pick([50, 1_000, 5_000, 15_000])));
    }
    await kernel.sleep(AIM_MS);
    await kernel.sleep(
      Math.max(0, ...[...this.#scene.untilMs.values()].map((ms) => ms - kernel.nowMs)),
    );
    await this.#heal();
    this.#close();
    await kernel.sleep(5_000);
    this.#calls.checkEffects();
    if (this.#isHealthy) this.#calls.checkPace();
  }

  #networkOf(luck: Dice, gateway: Gateway, hasSockets: boolean): Network {
    const scene = this.#scene;
    const nameOf = (asked: Asked): string =>
      `${asked.path.split("/").slice(5, 8).join("/")} ${argumentOf(asked)?.id ?? ""}`;
    return new Network(scene, luck, {
      hasSockets,
      serve: (exchange) => gateway.serve(exchange),
      onSent: (asked) => {
        scene.note(`  -> ${nameOf(asked)}`);
        this.#calls.onSent(asked);
      },
      onAnswered: (asked, status) => {
        scene.note(`  <- ${nameOf(asked)}: ${status}`);
        this.#calls.onAnswered(asked, status);
      },
      onBytes: (asked) => {
        const id = argumentOf(asked)?.id;
        for (const view of this.#views) if (view.wish.id === id) view.heardAtMs = scene.nowMs;
      },
    });
  }

  #checkClaims(): void {
    for (const view of this.#views) view.checkClaim();
    this.#scene.kernel.after(1_000, () => this.#checkClaims());
  }

  #open(): void {
    const dice = this.#dice;
    const [oldest] = this.#views;
    if (dice.chance(0.3) && this.#views.size > 1 && oldest !== undefined) {
      oldest.leave();
      this.#views.delete(oldest);
    }
    const route = dice.pick(["watches", "feeds", "presence"] as const);
    const wish = {
      id: ++this.#lastId,
      object: dice.pick(OBJECTS),
      route,
      isPlain: dice.chance(0.2),
    };
    if (this.#aims.chance(0.3)) this.#aim(() => this.#inject("silence", 0));
    if (!this.#calls.isClosed) this.#views.add(new View(this.page, wish));
  }

  async #act(): Promise<void> {
    const [dice, { gateway }, { kernel }] = [this.#dice, this.page, this.#scene];
    const object = dice.pick(OBJECTS);
    const act = dice.pick([
      "type",
      "type",
      "write",
      "read",
      "read",
      "pay",
      "tell",
      "other",
      "other",
    ] as const);
    for (const view of this.#views) view.move();
    if (act === "other") return gateway.write(object, ELSEWHERE);
    if (this.#scene.has("outage") || this.#scene.has("busy")) {
      this.#aim(() => this.#changeUser("other-token", this.#aims.pick(USERS)));
    }
    if (act === "type") {
      for (let keys = dice.between(2, 6); keys > 0; keys -= 1) {
        void this.#call({ object, method: "write", ms: 1 });
        await kernel.sleep(dice.between(0, dice.pick([2, 400])));
      }
      return;
    }
    const isSlow = act !== "pay" && dice.chance(0.35);
    const ms = isSlow ? dice.between(36_000, 120_000) : dice.between(1, 1_000);
    const abortAfterMs = dice.chance(0.15) ? dice.between(0, dice.pick([50, 20_000])) : undefined;
    const usesStart = act !== "tell" && dice.chance(isSlow ? 0.5 : 0.25);
    if (isSlow) this.#scene.count("slow-method");
    if (abortAfterMs !== undefined) this.#scene.count("abort");
    if (isSlow && usesStart) this.#aim(() => this.#inject("outage", this.page.retryMs + 10_000));
    void this.#call({
      object,
      method: act,
      ms: act === "tell" ? ms >> 1 : ms,
      abortAfterMs,
      usesStart,
    });
    if (act !== "pay") return;
    const id = this.#lastId;
    await kernel.sleep(dice.between(0, 3_000));
    // If the page's confirmation fails, a clerk gives it.
    void this.#calls
      .make({ id: -id, object, method: "confirm", ms: 1 })
      .then(() => gateway.confirm(id));
  }

  /** In half of the cases, meets a rare state with the event that tests it. */
  #aim(event: () => void): void {
    if (!this.#isHealthy && this.#aims.chance(0.5)) this.#scene.kernel.after(AIM_MS, event);
  }

  #writeElsewhere(): void {
    for (const object of new Set(OBJECTS)) this.page.gateway.write(object, ELSEWHERE);
  }

  #call(wish: Omit<Wish, "id">): Promise<void> {
    return this.#calls.make({ ...wish, id: ++this.#lastId });
  }

  #inject(kind: (typeof SPELLS | typeof BLOWS)[number], forMs?: number): void {
    const [scene, dice, { login, gateway }] = [this.#scene, this.#dice, this.page];
    if (kind === "authenticate" || kind === "other-token")
      return this.#changeUser(kind, dice.pick(USERS));
    if (kind === "close" && !(dice.chance(0.3) && this.#canClose)) return;
    const ms = forMs ?? dice.between(500, dice.pick([3_000, 3_000, 20_000, 90_000]));
    const spell = SPELLS.find((one) => one === kind);
    scene.count(kind, spell === undefined ? "" : `for ${ms} ms`);
    if (spell !== undefined) scene.untilMs.set(spell, scene.nowMs + ms);
    if (kind === "close") this.#close();
    if (kind === "expired-token") login.givesExpired = true;
    for (const connection of this.#network.connections) {
      if (kind === "outage") connection.cut();
      if (kind === "silence" || kind === "black-hole") connection.silence();
    }
    gateway.update();
  }

  #changeUser(how: "authenticate" | "other-token", user: string): void {
    const { scene, login, client } = this.page;
    if (this.#calls.isClosed) return;
    if (how === "other-token" || !this.#canClose) {
      // No client can tell whose call it has if it has never seen a token of that user.
      if (!login.isKnown || user === login.user) return;
      scene.count("other-token", user);
      login.change(user);
      this.#aim(() => this.#writeElsewhere());
      return;
    }
    scene.count(user === ANONYMOUS ? "sign-out" : how, user);
    const token = login.begin(user);
    client.authenticate(user === ANONYMOUS ? undefined : token);
    this.#checkRejected("authenticate");
    scene.kernel.after(0, () => this.#views.forEach((view) => view.checkForgotten()));
  }

  #checkRejected(cause: string): void {
    const before = this.#calls.open;
    this.#scene.kernel.after(0, () => {
      const left = this.#calls.open.find((name) => before.includes(name));
      if (left !== undefined) this.#scene.fail("settle", `${left} is still open after ${cause}`);
    });
  }

  async #heal(): Promise<void> {
    const { scene, login, client, admitsAnonymous } = this.page;
    const { kernel } = scene;
    scene.note("the faults have ended");
    if (login.user === ANONYMOUS && !admitsAnonymous) {
      if (!this.#canClose) login.isKnown = true;
      this.#changeUser("authenticate", "bob@x");
    }
    // A change by the token function alone is noticed at the next request.
    if (!login.isKnown) void this.#call({ object: "c", method: "read", ms: 1 });
    const endMs = scene.nowMs + SETTLE_MS;
    await kernel.sleep(HEAL_MS);
    await this.#checkViews();
    while (this.#calls.open.length > 0 && scene.nowMs < endMs) await kernel.sleep(5_000);
    for (const name of this.#calls.open) scene.fail("settle", `${name} has never settled`);
    this.#writeElsewhere();
    for (const view of this.#views) view.move();
    void this.#call({ object: "a", method: "write", ms: 1 });
    await this.#checkViews();
    if (!this.#canClose || this.#calls.isClosed || client.connection.state === "live") return;
    scene.fail("view", `all is well, but the client is "${client.connection.state}"`);
  }

  async #checkViews(): Promise<void> {
    const { scene, gateway } = this.page;
    do await scene.kernel.sleep(1_000);
    while (scene.nowMs - gateway.changedAtMs < QUIET_MS);
    // A view is away for a moment when its token expires.
    while (this.page.login.isExpiring) await scene.kernel.sleep(1_000);
    if (!this.#calls.isClosed) for (const view of this.#views) view.checkTruth();
  }

  #close(): void {
    const { scene, client } = this.page;
    if (!this.#canClose) return;
    scene.note("the page closes the client");
    this.#calls.isClosed = true;
    client.close();
    this.#checkRejected("close");
    scene.kernel.after(0, () => {
      const left = {
        timers: scene.timers.size,
        connections: this.#network.connections.size,
        views: [...this.#views].filter(({ hasEnded, wish }) => !hasEnded && !wish.isPlain).length,
      };
      if (Object.values(left).some((count) => count > 0) || client.connection.state !== "closed") {
        scene.fail(
          "closed",
          `the client is "${client.connection.state}" with ${JSON.stringify(left)}`,
        );
      }
    });
  }
}
