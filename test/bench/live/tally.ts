// The account of one run: which client has got which message, and how late.
import { LatencyRecorder } from "#test/bench/odgm/latency.ts";

const NUMBER = /"n":(\d+)/g;

/** The JSON of a message, which every server passes on unchanged. */
export function messageOf(number: number, textLength: number): string {
  return JSON.stringify({ n: number, text: "x".repeat(textLength) });
}

/** The messages of a run. Their numbers begin at `first`, and those from `timedFrom` are timed. */
export interface Messages {
  readonly clients: number;
  readonly first: number;
  readonly timedFrom: number;
  readonly count: number;
}

/** Counts each delivery once. */
export class Tally {
  readonly latency = new LatencyRecorder();
  /** Messages that have reached a client for the first time. */
  deliveries = 0;
  /** Messages that came again, or belong to another run. */
  surplus = 0;
  /** Frames with at least one message. */
  frames = 0;
  readonly #messages: Messages;
  readonly #sentAtMs: number[] = [];
  readonly #seen: Uint8Array;

  constructor(messages: Messages) {
    this.#messages = messages;
    this.#seen = new Uint8Array(messages.clients * messages.count);
  }

  /** The deliveries of the whole run that have not arrived yet. */
  get missing(): number {
    return this.#seen.length - this.deliveries;
  }

  /** Notes the time of the next message, and returns its number. */
  sent(nowMs: number): number {
    return this.#messages.first + this.#sentAtMs.push(nowMs) - 1;
  }

  received(client: number, frame: string, nowMs: number): void {
    const { first, timedFrom, count } = this.#messages;
    const before = this.deliveries;
    for (const [, digits] of frame.matchAll(NUMBER)) {
      const number = Number(digits);
      const sentAtMs = this.#sentAtMs[number - first];
      const place = client * count + number - first;
      if (sentAtMs === undefined || this.#seen[place] === 1) {
        this.surplus += 1;
        continue;
      }
      this.#seen[place] = 1;
      this.deliveries += 1;
      if (number >= timedFrom) this.latency.record(nowMs - sentAtMs);
    }
    if (this.deliveries > before) this.frames += 1;
  }
}
