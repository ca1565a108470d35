// The state kept for a site between passes. Losing it costs only one turn and one extra read.
import { errorMessage } from "#api/base/index.ts";

import type { CollectionCall } from "./plan/calls.ts";
import type { MemberSeen, Turn } from "./plan/observed.ts";
import type { CollectionKey, CollectionPort, MemberTarget } from "./port.ts";

interface Remembered {
  /** The site's current turn, set by `askTurn` and `endTurn`. */
  turn?: Turn;
  /**
   * The ordinals that `observe` sets whenever a voter reports a generation. They are kept while no
   * voter does.
   */
  ordinals: readonly number[];
}

/** The state kept between passes for each OdgmCollection that has a group. */
export class SiteMemory {
  readonly #sites = new Map<string, Remembered>();

  /** The turn to stop a pod that this site has asked for, or the pause after it. */
  turn(key: CollectionKey): Turn | undefined {
    return this.#entry(key).turn;
  }

  /** The members of the last reported generation. */
  ordinals(key: CollectionKey): readonly number[] {
    return this.#entry(key).ordinals;
  }

  setOrdinals(key: CollectionKey, ordinals: readonly number[]): void {
    this.#entry(key).ordinals = ordinals;
  }

  /**
   * Makes the member give up its leaderships, and only then reads all members. The turn is recorded
   * first, so that the request is withdrawn even if its answer is lost.
   */
  async askTurn(
    key: CollectionKey,
    { target, seconds, everyone, turn }: Extract<CollectionCall, { kind: "ask-turn" }>,
    port: CollectionPort,
  ): Promise<void> {
    const entry = this.#entry(key);
    entry.turn = turn;
    await port.resign(target, seconds);
    const answers = await Promise.all(
      everyone.map(async (one) => [one.ordinal, await answerOf(one, port)] as const),
    );
    entry.turn = { ...turn, answers: new Map(answers) };
  }

  /** Ends the site's turn, and requests no new one before `untilMs`. */
  endTurn(key: CollectionKey, untilMs: number): void {
    this.#entry(key).turn = { kind: "paused", untilMs };
  }

  /** Forgets every site for which `isGone` holds. */
  prune(isGone: (key: CollectionKey) => boolean): void {
    for (const text of this.#sites.keys()) {
      const [namespace = "", name = ""] = text.split("/");
      if (isGone({ namespace, name })) this.#sites.delete(text);
    }
  }

  #entry({ namespace, name }: CollectionKey): Remembered {
    const text = `${namespace}/${name}`;
    const entry = this.#sites.get(text) ?? { ordinals: [] };
    this.#sites.set(text, entry);
    return entry;
  }
}

async function answerOf(target: MemberTarget, port: CollectionPort): Promise<MemberSeen> {
  try {
    return { kind: "known", status: await port.status(target) };
  } catch (cause: unknown) {
    return { kind: "unreachable", message: errorMessage(cause) };
  }
}
