// One run from one seed: a safety phase under faults, then a liveness phase without them in which
// all objects must converge and then cause no further writes, even after a process restarts with
// empty memory.
import { errorMessage } from "#api/base/index.ts";

import { WebhookRefusal } from "../fake-webhooks.ts";
import { behindOf } from "./behind.ts";
import { STANDARD_INVARIANTS } from "./invariants/index.ts";
import { isOwnWrite } from "./process.ts";
import { Schedule } from "./schedule.ts";
import { Trace } from "./trace.ts";
import { troublesOf } from "./troubles.ts";
import type { Simulation, SimulationReport } from "./types.ts";
import { SimWorld } from "./world.ts";

const STEPS = 8;
const PROCESSES = 2;
const SETTLE_STEP_MS = 10_000;
const SETTLE_MS_MAX = 600_000;
/** A watch that was silenced is found dead after this long. */
const SILENCE_MS = 80_000;
const REST_MS = 65_000;
/** The time that a restarted leader gets to reconcile every object and finish its requeues. */
const RESTART_MS = 30_000;
const ENDS = ["rest", "restart"] as const;
const VIOLATIONS_MAX = 20;
/** The fault rates are drawn again after this many steps. */
const WEATHER_STEPS = 4;
/** The share of steps that take a backup, and the share of faults that restore the last one. */
const BACKUP_SHARE = 0.3;
const RESTORE_SHARE = 0.15;
/** The share of restores after which the server reuses versions. */
const REWIND_SHARE = 0.35;
/** The settling limit after versions were reused; it includes the caches' hourly relist. */
const SETTLE_REWOUND_MS_MAX = 4_500_000;

/** Runs one seed. Throws only if the simulation itself is broken. */
export async function simulate<W = SimWorld>(simulation: Simulation<W>): Promise<SimulationReport> {
  const run = new Run(simulation);
  try {
    await run.safety();
    await run.liveness();
  } finally {
    run.end();
  }
  return run.report();
}

class Run<W> {
  readonly #simulation: Simulation<W>;
  readonly #sim: SimWorld;
  readonly #world: W;
  readonly #trace: Trace;
  readonly #schedule: Schedule;
  readonly #violations: string[] = [];
  readonly #looks: (() => void)[] = [];
  #writes: { readonly line: string; readonly path: string }[] = [];
  #writeCount = 0;
  #isStopped = false;

  constructor(simulation: Simulation<W>) {
    this.#simulation = simulation;
    const { seed, kinds, sabotage = {}, lease = {}, setup, invariants = [] } = simulation;
    const { webhooks, crds } = simulation;
    const sim = new SimWorld({ seed, kinds, sabotage, lease, webhooks, crds });
    sim.server.webhooks.onBug = (what) => this.#violated("webhooks", what);
    this.#sim = sim;
    this.#schedule = new Schedule(sim);
    this.#trace = new Trace(() => sim.clock.monotonicMs(), simulation.traceAll);
    // Without a `setup`, the simulator's own world is used.
    this.#world = setup?.(sim, sim.dice.fork()) ?? (sim as unknown as W);
    sim.runs((host) => simulation.controllers({ ...host, world: this.#world }));
    const { onlooker } = simulation;
    const watching = onlooker === undefined ? [] : [onlooker];
    for (const { name, begin } of [...STANDARD_INVARIANTS, ...watching]) {
      this.#begin(begin(sim, (what) => this.#violated(name, what)));
    }
    for (const invariant of invariants) {
      const { name } = invariant;
      this.#begin(invariant.begin(this.#world, (what) => this.#violated(name, what)));
    }
    sim.witnesses.push((process, request) => {
      const line = `${process.identity} ${request.method} ${request.path}`;
      this.#trace.detail(line);
      if (!isOwnWrite(request)) return;
      this.#writeCount += 1;
      this.#writes.push({ line, path: request.path });
    });
    sim.server.storage.subscribe(({ version, type, kind, stored, actor }) => {
      this.#trace.detail(
        `${version} ${type} ${kind.plural} ${stored.object.metadata.name} by ${actor}`,
      );
    });
  }

  async safety(): Promise<void> {
    const { script, steps = STEPS, faults = true } = this.#simulation;
    this.#startMissing();
    await this.#sim.clock.advance(3_000);
    if (script !== undefined) {
      await script(this.#world, {
        drawWeather: () => this.#sim.faults.drawWeather(),
        strike: () => this.#note(this.#fault()),
        note: (what) => this.#note(what),
      });
      return;
    }
    const { dice, clock, server } = this.#sim;
    for (let step = 0; step < steps && !this.#isStopped; step += 1) {
      if (faults && step % WEATHER_STEPS === 0) this.#sim.faults.drawWeather();
      if (faults && dice.chance(BACKUP_SHARE)) this.#sim.backUp();
      this.#note(faults && dice.chance(0.4) ? this.#fault() : this.#deed());
      await clock.advance(dice.pick([0, 50, 400, 2_000, 8_000]));
      server.log.length = 0;
    }
  }

  async liveness(): Promise<void> {
    if (this.#isStopped) return;
    const sim = this.#sim;
    for (const process of sim.processes) process.thaw();
    sim.faults.end();
    this.#startMissing();
    this.#note("no more faults");
    if (!(await this.#settled())) return;
    for (const look of this.#looks) look();
    const { ends = ENDS } = this.#simulation;
    if (ends.includes("rest")) await this.#atRest("at rest", REST_MS);
    if (ends.includes("restart")) {
      for (const process of sim.alive) process.kill();
      sim.startProcess();
      await this.#atRest("after a restart with empty memory", sim.leaseMs + RESTART_MS);
    }
    for (const { level, message, fields } of sim.lines) {
      // In a thawed process, the timeout can fire before a response that arrived during the freeze.
      const isOfFreeze = message.startsWith("pass does not end") && this.#wasFrozen;
      if (level !== "error" || isOfFreeze) continue;
      this.#violated("no-bugs", `${message} ${JSON.stringify(fields)}`);
    }
    for (const cause of sim.failures) this.#violated("no-exit", errorMessage(cause));
  }

  /** Stops all processes of this run. */
  end(): void {
    this.#sim.end();
  }

  report(): SimulationReport {
    return {
      seed: this.#simulation.seed,
      violations: this.#violations,
      trace: this.#trace.lines,
      faults: this.#sim.faults.counts,
      writes: this.#writeCount,
      digest: this.#trace.digest,
    };
  }

  get #wasFrozen(): boolean {
    return (this.#sim.faults.counts["freeze"] ?? 0) > 0;
  }

  #begin(look: (() => void) | undefined): void {
    if (look !== undefined) this.#looks.push(look);
  }

  #note(what: string): void {
    this.#trace.note(what);
  }

  #violated(name: string, what: string): void {
    const text = `${name}: ${what}`;
    if (name === this.#simulation.stopAt) this.#isStopped = true;
    if (this.#violations.length >= VIOLATIONS_MAX || this.#violations.includes(text)) return;
    this.#note(`VIOLATED ${text}`);
    this.#violations.push(text);
  }

  #startMissing(): void {
    const { processes = PROCESSES } = this.#simulation;
    while (this.#sim.alive.length < processes) this.#sim.startProcess();
  }

  /** Performs a random action of a user or machine, and returns its description. */
  #deed(): string {
    const { dice } = this.#sim;
    const action = dice.weighted(this.#simulation.actions);
    try {
      const said = action.run(this.#world, dice);
      return said === undefined ? action.name : `${action.name}: ${said}`;
    } catch (cause: unknown) {
      if (cause instanceof WebhookRefusal) return `${action.name}: ${cause.message}`;
      throw cause;
    }
  }

  /** Injects a fault into the network or into a process. */
  #fault(): string {
    const { dice, faults, alive, clock } = this.#sim;
    const process = alive.length === 0 ? undefined : dice.pick(alive);
    if (dice.chance(RESTORE_SHARE)) {
      const rewinds = dice.chance(REWIND_SHARE);
      if (this.#sim.restore(dice.int(0, 5_000), { rewinds })) {
        const name = rewinds ? "restore-rewound" : "restore";
        faults.count(name);
        return `the API server is restored from a backup: ${name}`;
      }
    }
    if (process === undefined || dice.chance(0.5)) return `watches: ${faults.disturbWatches()}`;
    const delayMs = dice.int(0, 20_000);
    const name = dice.pick(["crash", "crash-at-write", "crash-at-write", "freeze"] as const);
    faults.count(name);
    switch (name) {
      case "crash":
        process.kill();
        clock.schedule(delayMs, () => this.#startMissing());
        break;
      case "crash-at-write":
        process.killAtWrite(dice.int(1, 8), dice.pick(["before", "after"]));
        clock.schedule(delayMs, () => this.#startMissing());
        break;
      case "freeze":
        process.freeze();
        clock.schedule(delayMs + 1, () => process.thaw());
        break;
    }
    return `${name} ${process.identity}`;
  }

  /** Advances time and calls `mend` until everything has settled. Returns false on timeout. */
  async #settled(): Promise<boolean> {
    const { clock, faults, server } = this.#sim;
    const startedAtMs = clock.monotonicMs();
    let troubles: readonly string[] = [];
    this.#mend(0);
    await clock.advance((faults.counts["watch-silence"] ?? 0) > 0 ? SILENCE_MS : 5_000);
    const limitMs = this.#sim.isRewound ? SETTLE_REWOUND_MS_MAX : SETTLE_MS_MAX;
    for (let round = 1; clock.monotonicMs() - startedAtMs < limitMs; round += 1) {
      if (this.#isStopped) return false;
      this.#mend(round);
      await clock.advance(SETTLE_STEP_MS);
      server.log.length = 0;
      this.#startMissing();
      troubles = this.#troubles();
      if (troubles.length === 0) {
        await clock.advance(12_000);
        troubles = this.#troubles();
        if (troubles.length === 0) return true;
      }
    }
    for (const trouble of troubles) this.#violated("liveness", trouble);
    return false;
  }

  #mend(round: number): void {
    for (const done of this.#simulation.mend?.(this.#world, round) ?? []) this.#note(done);
  }

  #troubles(): readonly string[] {
    // Wait for a leader first: one that takes over later may write, which would fail the idle
    // check.
    const isLed = this.#sim.alive.some(({ manager }) => manager?.isLeading === true);
    if (!isLed) return ["nobody leads"];
    const troubles = this.#simulation.troubles?.(this.#world) ?? troublesOf(this.#sim);
    return troubles.length > 0 ? troubles : behindOf(this.#sim);
  }

  /** Checks that only scheduled work is written while nothing changes. */
  async #atRest(when: string, forMs: number): Promise<void> {
    this.#writes = [];
    this.#schedule.beginRest();
    await this.#sim.clock.advance(forMs);
    for (const { line, path } of this.#writes) {
      if (this.#schedule.explains(path)) continue;
      this.#violated("no-write-without-difference", `${when}: ${line}`);
    }
  }
}
