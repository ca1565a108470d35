// The calls of a page, and the checks of their order, their effects and their ends.
import type { CallError } from "#workloads/sdk/client/index.ts";

import { argumentOf, CHUNKS, DURABLE_WAIT_MS, RETRY_AFTER_MS_MAX } from "./gateway.ts";
import type { Asked } from "./network.ts";
import type { Page, Shop } from "./page.ts";
import { ANONYMOUS, LOGIN_DOWN } from "./tokens.ts";

/** A call that a page wants to make. */
export interface Wish {
  readonly id: number;
  readonly object: string;
  readonly method: "write" | "read" | "pay" | "confirm" | "tell";
  readonly ms: number;
  readonly usesStart?: boolean;
  readonly abortAfterMs?: number | undefined;
}

/** A stream has passed the order before it waits for the handshake of its socket. */
const HANDSHAKE_MS = 3_100;
/** An attempt that stays without an answer for this long has failed. */
const SILENCE_MS = 35_000;
/** Without faults, a call that nothing holds back is sent within this time. */
const PROMPT_MS = 1_000;

/** What is known about a call. Each time is Infinity until its event. */
interface Call extends Wish {
  readonly user: string;
  /** `Login.era` when it was made. */
  readonly era: number;
  readonly madeAtMs: number;
  /** The earlier calls that held it back when it was made. */
  readonly blockers: readonly Call[];
  sentAtMs: number;
  /** When the client is first told of a failure, or its first attempt will count as silent. */
  failedAtMs: number;
  /** When the client was told that it is stored, or that its stream has begun. */
  storedAtMs: number;
  endedAtMs: number;
  /** The answers 401 since the last other one. */
  refusals: number;
  /** "resolved", "aborted" or the code of its error. */
  outcome?: string;
}

const nameOf = ({ method, id }: Call): string => `${method} ${id}`;
const releaseOf = (call: Call): number => Math.min(call.storedAtMs, call.endedAtMs);

/** Makes calls and judges them. */
export class Calls {
  isClosed = false;
  readonly #page: Page;
  readonly #all = new Map<number, Call>();
  readonly #byKey = new Map<string, Call>();
  /** When each attempt was sent whose call was holding back later ones. */
  readonly #holdingSinceMs = new Map<Asked, number>();
  /** The last call, and the task that has made it. */
  #newest: { readonly call: Call; readonly task: number } | undefined;

  constructor(page: Page) {
    this.#page = page;
    const { scene, gateway, login } = page;
    login.onAsked = () => {
      const { call, task } = this.#newest ?? {};
      if (call === undefined || task !== scene.kernel.tasks) return undefined;
      return () => (call.failedAtMs = Math.min(call.failedAtMs, scene.nowMs));
    };
    gateway.onCancelled = (id) => {
      const call = this.#all.get(id);
      if (call === undefined || call.outcome !== undefined) return;
      scene.fail("deadline", `the client has cancelled the running ${nameOf(call)}`);
    };
  }

  /** The calls that have not settled. */
  get open(): readonly string[] {
    return [...this.#all.values()].filter(({ outcome }) => outcome === undefined).map(nameOf);
  }

  /** Resolves when the call has settled. */
  async make(wish: Wish): Promise<void> {
    const { scene, login } = this.#page;
    const call: Call = {
      ...wish,
      user: login.user,
      era: login.era,
      madeAtMs: scene.nowMs,
      blockers: this.#holding(wish, scene.nowMs).filter((one) => releaseOf(one) === Infinity),
      sentAtMs: Infinity,
      failedAtMs: Infinity,
      storedAtMs: Infinity,
      endedAtMs: Infinity,
      refusals: 0,
    };
    this.#all.set(call.id, call);
    this.#newest = { call, task: scene.kernel.tasks };
    scene.note(`${call.user} calls ${JSON.stringify(wish)}`);
    const aborting = new AbortController();
    if (wish.abortAfterMs !== undefined)
      scene.kernel.after(wish.abortAfterMs, () => aborting.abort());
    try {
      const result = await this.#run(call, aborting.signal);
      call.outcome = "resolved";
      if (result !== `${call.user}:${call.id}`)
        scene.fail("result", `${nameOf(call)} of ${call.user} gave ${result}`);
    } catch (cause: unknown) {
      const isAborted = aborting.signal.aborted && cause === aborting.signal.reason;
      const error = cause instanceof this.#page.sdk.CallError ? cause : undefined;
      const fault = cause === LOGIN_DOWN ? { status: 0, code: "TOKEN_FAILED" } : error;
      call.outcome = isAborted ? "aborted" : (fault?.code ?? String(cause));
      if (!isAborted && !this.#mayReject(call, fault)) {
        scene.fail("gave-up", `${nameOf(call)} has rejected with ${call.outcome}`);
      }
    }
    call.endedAtMs = scene.nowMs;
    scene.note(`${nameOf(call)}: ${call.outcome}`);
  }

  onSent(asked: Asked): void {
    const call = this.#callOf(asked);
    if (call === undefined || call.storedAtMs < Infinity) return;
    const { scene } = this.#page;
    const { nowMs } = scene;
    this.#byKey.set(asked.headers["idempotency-key"] ?? "", call);
    call.sentAtMs = Math.min(call.sentAtMs, nowMs);
    if (call.method !== "tell") call.failedAtMs = Math.min(call.failedAtMs, nowMs + SILENCE_MS);
    if (this.#holds(call, nowMs)) this.#holdingSinceMs.set(asked, nowMs);
    const knownMs = call.method === "tell" ? Math.max(call.madeAtMs, nowMs - HANDSHAKE_MS) : nowMs;
    const holding = this.#holding(call, knownMs);
    // The page learns of a call's end a few microtasks after the client.
    scene.kernel.after(0, () => {
      const passed = holding.find((one) => releaseOf(one) > nowMs);
      if (passed !== undefined)
        scene.fail("held", `${nameOf(call)} was sent while ${nameOf(passed)} held it back`);
    });
  }

  onAnswered(asked: Asked, status: number): void {
    const call = this.#callOf(asked);
    if (call === undefined) return;
    const { nowMs } = this.#page.scene;
    // A stream that has begun can end with a 401, which is no answer of its own.
    if (status !== 0) call.refusals = status === 401 ? call.refusals + 1 : 0;
    if (status === 202) this.#checkStored(call, asked);
    if (status === 202 || (status === 200 && call.method === "tell")) {
      call.storedAtMs = Math.min(call.storedAtMs, nowMs);
    } else if (status !== 200) call.failedAtMs = Math.min(call.failedAtMs, nowMs);
  }

  /** Checks what the server has taken. */
  checkEffects(): void {
    const { scene, gateway } = this.#page;
    const placeOf = ({ object, id }: Call): number =>
      gateway.effectsOn(object).findIndex((effect) => effect.id === id);
    for (const call of this.#all.values()) {
      const effects = gateway.effectsOn(call.object).filter(({ id }) => id === call.id);
      const least = call.outcome === "resolved" && call.method !== "read" ? 1 : 0;
      const most = call.outcome === "CALLER_CHANGED" || call.outcome === "CLOSED" ? 0 : 1;
      if (effects.length < least || effects.length > most) {
        scene.fail("once", `${nameOf(call)} (${call.outcome}) took effect ${effects.length} times`);
      }
      const other = effects.find(({ user }) => user !== call.user);
      if (other !== undefined)
        scene.fail("caller", `${nameOf(call)} of ${call.user} ran as ${other.user}`);
      const passed = call.blockers.find(
        (one) => one.outcome === "resolved" && effects.length > 0 && placeOf(one) > placeOf(call),
      );
      if (passed !== undefined)
        scene.fail("order", `${nameOf(call)} took effect before ${nameOf(passed)}`);
    }
  }

  /** For a seed without faults: only strict order delays a call, and a `pay` only until stored. */
  checkPace(): void {
    const all = [...this.#all.values()];
    for (const call of all) {
      // The client cannot tell a slow method from a dead connection.
      const silent = all.filter((one) => one.failedAtMs <= Math.min(releaseOf(one), call.sentAtMs));
      if (silent.some(({ object }) => object === call.object)) continue;
      const ends = call.blockers.map((one) =>
        one.method === "pay" ? one.sentAtMs : one.endedAtMs,
      );
      const waitMs = Math.min(call.sentAtMs, call.endedAtMs) - Math.max(call.madeAtMs, ...ends);
      if (waitMs > PROMPT_MS)
        this.#page.scene.fail("pace", `${nameOf(call)} has waited ${waitMs} ms for nothing`);
    }
  }

  /** A call that holds back others must learn at once that it is stored, and not by a timeout. */
  #checkStored(call: Call, asked: Asked): void {
    const { scene } = this.#page;
    const forMs = scene.nowMs - (this.#holdingSinceMs.get(asked) ?? Infinity);
    if (forMs < DURABLE_WAIT_MS || call.storedAtMs < Infinity) return;
    scene.fail("pace", `${nameOf(call)} has held its object for ${forMs} ms after it was stored`);
  }

  async #run(call: Call, signal: AbortSignal): Promise<string> {
    const { sdk, client, login, scene } = this.#page;
    const { id, ms, method } = call;
    const shop = client.object<Shop>("shop.Shop", call.object);
    if (call.usesStart === true) {
      return await (await sdk.start(shop)[method]({ id, ms }, { signal })).result({ signal });
    }
    if (method !== "tell") return await shop[method]({ id, ms }, { signal });
    const stream = sdk.stream(shop).tell<string>({ id, ms }, { signal });
    let numbers = "";
    for await (const chunk of stream) {
      login.checkShown(nameOf(call), chunk);
      numbers += chunk.at(-1);
    }
    const result = await stream.result();
    if (numbers !== "123456789".slice(0, CHUNKS))
      scene.fail("view", `${nameOf(call)} has yielded the chunks ${numbers}`);
    return result;
  }

  /** The earlier calls that a call must wait for, given the failures before `knownMs`. */
  #holding({ id, object }: Wish, knownMs: number): readonly Call[] {
    const all = [...this.#all.values()];
    const at = all.findIndex((one) => one.id === id);
    return (at < 0 ? all : all.slice(0, at)).filter(
      (one) => one.object === object && this.#holds(one, knownMs),
    );
  }

  #holds(call: Call, knownMs: number): boolean {
    return this.#page.isOrdered || call.failedAtMs < knownMs || call.blockers.length > 0;
  }

  #mayReject(call: Call, error: Pick<CallError, "status" | "code"> | undefined): boolean {
    const { scene, login, retryMs, admitsAnonymous } = this.#page;
    if (error === undefined) return false;
    const { code, status } = error;
    const hasLeft = this.isClosed || call.era !== login.changes;
    if (code === "CLOSED") return this.isClosed;
    if (code === "CALLER_CHANGED") return hasLeft;
    const isRefused =
      call.refusals > (call.method === "tell" ? 0 : 1) ||
      (call.user === ANONYMOUS && !admitsAnonymous);
    if (code === "OUTCOME_UNKNOWN" && (hasLeft || isRefused)) return true;
    if (status === 401) return isRefused;
    if (call.storedAtMs < Infinity && call.method !== "tell") return false;
    const freeAtMs = Math.max(
      call.madeAtMs,
      ...call.blockers.map(releaseOf).filter(Number.isFinite),
    );
    return scene.nowMs + RETRY_AFTER_MS_MAX >= freeAtMs + retryMs;
  }

  #callOf(asked: Asked): Call | undefined {
    const id = argumentOf(asked)?.id;
    return id === undefined
      ? this.#byKey.get(asked.path.split("/").at(-1) ?? "")
      : this.#all.get(id);
  }
}
