// What the benchmark needs from a server with rooms, and the options that all its parts share.
import type { WebSocket } from "ws";

import type { Say } from "#hack/cluster/run.ts";
import type { Server } from "#test/bench/classes/server.ts";
import type { Reporter } from "#test/bench/odgm/report.ts";

/** One way in which a server passes messages to all clients of a room. */
export interface Subject {
  readonly name: string;
  readonly server: Server;
  /** Makes these users the members of a new room, if the server checks its callers. */
  create?(room: string, users: readonly string[]): Promise<void>;
  connect(room: string, user: string, listener: Listener): Client;
}

/** Receives what happens to one client. */
export interface Listener {
  /** The client will get all later messages. */
  joined(): void;
  /** Takes a frame with any number of whole messages. */
  received(frame: Buffer): void;
  failed(cause: unknown): void;
}

/** One user's connection to a room. The caller closes the socket. */
export interface Client {
  readonly socket: WebSocket;
  send(json: string): void;
}

/** The settings of a run of the benchmark, and where its figures go. */
export interface Plan {
  /** The clients of a room. */
  readonly clients: number;
  /** The messages of all clients of a room in a second. */
  readonly rate: number;
  readonly rounds: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  readonly idleSockets: number;
  readonly reporter: Reporter;
  readonly say: Say;
}

/** The names of the first so many users. */
export function usersOf(count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `user${at}`);
}

/** Measures each side once per round, and returns their results. Each round has another first. */
export async function interleave<T>(
  what: string,
  sides: readonly (() => Promise<T>)[],
  { rounds, say }: Plan,
): Promise<readonly (readonly T[])[]> {
  const all = sides.map((measure) => ({ measure, results: [] as T[] }));
  for (let round = 0; round < rounds; round += 1) {
    say(`${what}: round ${round + 1} of ${rounds}`);
    const first = round % all.length;
    for (const { measure, results } of [...all.slice(first), ...all.slice(0, first)]) {
      results.push(await measure());
    }
  }
  return all.map(({ results }) => results);
}

/** The quotient of two figures in each round. */
export function ratiosOf(figures: readonly number[], others: readonly number[]): readonly number[] {
  return figures.map((figure, round) => figure / (others[round] ?? Number.NaN));
}
