// The clients of one room, which send messages in turn and count what they receive.
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

import { exactly } from "#test/bench/odgm/report.ts";
import { waitUntil } from "#test/support/wait.ts";

import { pace } from "./pace.ts";
import { usersOf, type Client, type Plan, type Subject } from "./subject.ts";
import { messageOf, Tally } from "./tally.ts";

/** A run begins this long before it is measured: workerd wakes its object, and we renew grants. */
export const LEAD_SECONDS = 1;
/** The text of a small message. */
const TEXT_LENGTH = 32;
/** A delivery is lost if it has not arrived this long after the last message. */
const LATE_MS = 10_000;
const JOIN_MS = 30_000;

/** The figures of one run. */
export interface Run {
  readonly perCpuSecond: number;
  /** CPU time per delivery, by the name of the process. */
  readonly cpuMicros: ReadonlyMap<string, number>;
  readonly p50: number;
  readonly p99: number;
  /** The messages in a frame, on average. */
  readonly batch: number;
}

/** A room with the plan's clients, each of another user. */
export class Room {
  readonly subject: Subject;
  readonly #plan: Plan;
  readonly #id = randomUUID();
  /** The plan's clients, and after them the further ones. */
  readonly #clients: Client[] = [];
  /** Set by each run. */
  #tally: Tally | undefined;
  /** Sums over all runs. */
  #sent = 0;
  #wrong = 0;
  /** The first failure of any client. */
  #failure: { readonly cause: unknown } | undefined;

  private constructor(subject: Subject, plan: Plan) {
    this.subject = subject;
    this.#plan = plan;
  }

  /** Resolves when all clients have joined. `guests` are further members, for {@link Room.join}. */
  static async open(subject: Subject, plan: Plan, guests: readonly string[] = []): Promise<Room> {
    const room = new Room(subject, plan);
    const users = usersOf(plan.clients);
    await subject.create?.(room.#id, [...users, ...guests]);
    await room.join(users, (at, frame) => {
      room.#tally?.received(at, frame.toString("latin1"), performance.now());
    });
    return room;
  }

  /** Connects these users. `received` gets the position of the user. */
  async join(
    users: readonly string[],
    received: (at: number, frame: Buffer) => void,
  ): Promise<readonly Client[]> {
    let joined = 0;
    const failed = (cause: unknown): void => void (this.#failure ??= { cause });
    const clients = users.map((user, at) => {
      const client = this.subject.connect(this.#id, user, {
        joined: () => void (joined += 1),
        received: (frame) => received(at, frame),
        failed,
      });
      client.socket.on("error", failed).on("close", (code) => failed(`closed with ${code}`));
      return client;
    });
    this.#clients.push(...clients);
    const wait = { what: `${this.subject.name} to admit all`, deadlineMs: JOIN_MS, intervalMs: 5 };
    await waitUntil(() => joined === users.length || this.#failure !== undefined, wait);
    this.assertConnected();
    return clients;
  }

  /** Sends for the lead time and then for `seconds`, and waits for the deliveries. */
  async run(seconds: number, textLength = TEXT_LENGTH): Promise<Run> {
    const { clients, rate } = this.#plan;
    const [first, lead] = [this.#sent, rate * LEAD_SECONDS];
    const count = lead + rate * seconds;
    const tally = (this.#tally = new Tally({ clients, first, timedFrom: first + lead, count }));
    const markOf = () => ({ cpu: this.subject.server.cpuSeconds(), done: tally.deliveries });
    let start = markOf();
    await pace(count, rate, (at) => {
      if (at === lead) start = markOf();
      this.#clients[at % clients]?.send(messageOf(tally.sent(performance.now()), textLength));
    });
    const end = markOf();
    const lateAtMs = performance.now() + LATE_MS;
    while (tally.missing > 0 && performance.now() < lateAtMs) await delay(5);
    this.assertConnected();
    this.#sent += count;
    this.#wrong += tally.missing + tally.surplus;
    const cpuMicros = new Map<string, number>();
    for (const [name, used] of end.cpu) {
      cpuMicros.set(name, ((used - (start.cpu.get(name) ?? 0)) * 1e6) / (end.done - start.done));
    }
    return {
      perCpuSecond: 1e6 / [...cpuMicros.values()].reduce((sum, micros) => sum + micros, 0),
      cpuMicros,
      p50: tally.latency.percentile(0.5),
      p99: tally.latency.percentile(0.99),
      batch: tally.deliveries / tally.frames,
    };
  }

  /** Sends in bursts and waits for each, because a cold server may not keep up with the rate. */
  async warmUp(seconds: number): Promise<void> {
    const endMs = performance.now() + seconds * 1000;
    while (performance.now() < endMs) await this.run(0);
  }

  /** Throws if a client was refused or disconnected, or if one of its calls has failed. */
  assertConnected(): void {
    if (this.#failure === undefined) return;
    throw new Error(`${this.subject.name}: a client has failed`, this.#failure);
  }

  /** Reports the deliveries of all runs that were lost or repeated. */
  reportWrong(load: string): void {
    const of = { load, server: this.subject.name, due: this.#sent * this.#plan.clients };
    const figure = { of, value: this.#wrong, unit: "deliveries", target: exactly(0) };
    this.#plan.reporter.tell({ bench: "lostOrRepeated", ...figure });
  }

  close(): void {
    for (const { socket } of this.#clients) socket.terminate();
  }
}
