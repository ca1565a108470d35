// Runs a trial: a phase that starts its own classes and servers, and compares them side by side.
import { COLLECTION } from "#test/conformance/odgm/support/members.ts";
import { scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { freePorts } from "#test/support/free-ports.ts";

import type { Server } from "../../classes/server.ts";
import type { Start } from "../../classes/subjects.ts";
import { LISTENERS, ORDINALS } from "../cluster.ts";
import { Kept } from "../kept.ts";
import { Faults } from "../ledger.ts";
import { compile } from "../programs.ts";
import type { RunOptions } from "../run.ts";
import type { SeedRecord } from "../seed.ts";
import { Session } from "../session.ts";
import type { RoundSettings } from "./rounds.ts";

/** The path of the objects of every class that {@link Bed.open} starts. */
export const OBJECTS_PATH = `/api/class/${COLLECTION}/objects`;

/** The programs that serve such a class. */
export const ROLES = ["member", "gateway", "runner"] as const;

/** The options of all trials. */
export interface BedOptions extends Omit<RunOptions, "kept" | "soakMs">, RoundSettings {
  readonly streams: number;
  readonly chunksPerSecond: number;
  /** Leaves out the servers of other makers. */
  readonly isAlone: boolean;
}

/** The figures of a trial, and for each of its aims whether it is met. */
export interface Findings {
  readonly figures: Readonly<Record<string, unknown>>;
  readonly aims: Readonly<Record<string, boolean>>;
}

/** A trial adds wrong data to `faults`, and throws any other failure. */
export type Trial = (bed: Bed, faults: Faults) => Promise<Findings>;

/** One line of the output. */
export interface TrialResult {
  readonly bench: "scale";
  readonly phase: string;
  /** The duration of the whole phase, with its loading and its checks. */
  readonly seconds: number;
  readonly figures: Findings["figures"];
  readonly faults: number;
  readonly examples: readonly string[];
  readonly missed: readonly string[];
}

/** Owns the processes of the running trial, and ends them after it. */
export class Bed {
  readonly options: BedOptions;
  readonly #sessions = new Set<Session>();
  readonly #servers: Server[] = [];

  constructor(options: BedOptions) {
    this.options = options;
  }

  /** Runs one trial within the time limit of a phase. */
  async run(phase: string, trial: Trial): Promise<TrialResult> {
    const { deadlineMs, fail, say } = this.options;
    const timer = setTimeout(() => fail(new Error("the time limit has passed")), deadlineMs);
    const [faults, startedMs] = [new Faults(), performance.now()];
    say(`${phase}: running`);
    const { figures, aims } = await trial(this, faults);
    await this.stopServers();
    for (const session of this.#sessions) await this.close(session);
    clearTimeout(timer);
    const missed = Object.keys(aims).filter((aim) => aims[aim] !== true);
    return {
      bench: "scale",
      phase,
      seconds: Math.round((performance.now() - startedMs) / 1000),
      figures,
      faults: faults.count,
      examples: faults.examples,
      missed: faults.count > 0 ? ["DATA", ...missed] : missed,
    };
  }

  /** Starts three members, a gateway and a runner for an empty Raft class with this source. */
  async open(source: string, objects = this.options.objects): Promise<Session> {
    const { partitions, deadlineMs, fail } = this.options;
    const programs = { ...this.options.programs, compiled: await compile(source) };
    const kept = new Kept(scratch());
    kept.clear();
    const state = {
      population: { objects, expired: 0 },
      layout: { shardType: "Raft", partitions } as const,
      ports: await freePorts(ORDINALS.length * LISTENERS.length),
    };
    const session = await Session.open({ programs, kept, state, deadlineMs, fail });
    this.#sessions.add(session);
    return session;
  }

  /** Replaces the content of the class with these records, and returns the seconds it took. */
  async load(session: Session, records: Iterable<SeedRecord>): Promise<number> {
    this.options.say(`loading a class of size ${session.state.population.objects}`);
    const startedMs = performance.now();
    await session.writeSeed(records);
    await session.loadSeed();
    await session.cluster.awaitPreferredLeaders();
    return Math.round((performance.now() - startedMs) / 1000);
  }

  /** Ends the processes of a class, and deletes its data. */
  async close(session: Session): Promise<void> {
    this.#sessions.delete(session);
    await session.cluster.close();
    session.kept.clear();
  }

  /** Starts a server of the benchmark `classes`, and returns its port. */
  async serve(start: Start): Promise<number> {
    let url = "";
    await start(scratch(), (server) => {
      this.#servers.push(server);
      url = server.url;
    });
    return Number(new URL(url).port);
  }

  /** Ends the servers of {@link serve}, which `clearAll` does not know. */
  async stopServers(): Promise<void> {
    await Promise.all(this.#servers.splice(0).map((server) => server.stop()));
  }

  /** The ends of the members' logs. */
  logs(): string {
    return [...this.#sessions].map(({ cluster }) => cluster.logs()).join("\n");
  }
}
