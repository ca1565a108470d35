import type { Rng } from "#api/base/index.ts";

import type { World } from "./world.ts";

/** The network conditions that apply to all messages until they are changed. */
export interface Weather {
  lossShare: number;
  repeatShare: number;
  /** The maximum delay that is added to each message. */
  delayMs: number;
}

/** The sender and the receiver of a message. */
export interface Way {
  readonly from: string;
  readonly to: string;
  /** If false, the message arrives at most once under all network conditions. */
  readonly repeats?: boolean;
}

/** The links between sites. Only its owner cuts and mends them. */
export interface Geography {
  /** Added to the latency of one message. */
  delayMs(way: Way): number;
  isCut(way: Way): boolean;
}

const LATENCY_MS = 0.4;
const JITTER_MS = 0.4;

/**
 * The links between simulated machines: messages take time, overtake each other, get lost, come
 * twice, and links are cut in one direction or both.
 */
export class Network {
  readonly weather: Weather = { lossShare: 0, repeatShare: 0, delayMs: 0 };
  /** The sites of the machines. Undefined if all machines are in one site. */
  geography: Geography | undefined;
  private readonly world: World;
  private readonly rng: Rng;
  private readonly cuts = new Set<string>();
  private readonly count: (fault: string) => void;

  constructor(world: World, rng: Rng, count: (fault: string) => void) {
    this.world = world;
    this.rng = rng;
    this.count = count;
  }

  /** Cuts or restores the link from `from` to `to`. */
  cut(from: string, to: string, isCut: boolean): void {
    const link = `${from}>${to}`;
    if (isCut) this.cuts.add(link);
    else this.cuts.delete(link);
  }

  /** Removes all network faults. */
  heal(): void {
    this.cuts.clear();
    Object.assign(this.weather, { lossShare: 0, repeatShare: 0, delayMs: 0 });
  }

  /** Carries a message that is sent at `atMs`. The message may be lost or duplicated. */
  carry(way: Way, atMs: number, run: () => void): void {
    const { weather, rng } = this;
    const link = `${way.from}>${way.to}`;
    const isCut = (): boolean => this.cuts.has(link) || this.geography?.isCut(way) === true;
    if (isCut()) return;
    if (weather.lossShare > 0 && rng.next() < weather.lossShare) {
      this.count("lose");
      return;
    }
    const mayRepeat = way.repeats !== false && weather.repeatShare > 0;
    const times = mayRepeat && rng.next() < weather.repeatShare ? 2 : 1;
    if (times === 2) this.count("repeat");
    for (let time = 0; time < times; time += 1) {
      const weatherMs = weather.delayMs > 0 ? rng.next() * weather.delayMs : 0;
      const delayMs = weatherMs + (this.geography?.delayMs(way) ?? 0);
      this.world.at(atMs + LATENCY_MS + rng.next() * JITTER_MS + delayMs, () => {
        if (!isCut()) run();
      });
    }
  }
}
