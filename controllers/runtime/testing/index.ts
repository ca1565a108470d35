// Public exports for tests of operators: a fake API server and clock, and a simulator that runs
// controllers deterministically from a seed. Only tests may import them. See docs/runtime.md for an
// example.
export { startApiServer, type ApiServerOptions, type TestApiServer } from "./api-server/start.ts";
export { FakeApiServer, StatusError } from "./fake-api-server.ts";
export type { FakeApiServerOptions, Fault, LoggedRequest } from "./fake-api-server.ts";
export { seededRng } from "#api/base/testing/seeded-rng.ts";
export { FakeClock, fakeWorld, settle } from "./fake-clock.ts";
export { FakeRemotes } from "./fake-remotes.ts";
export { memoryLogger } from "./memory-logger.ts";
export { startWebhooks } from "./start-webhooks.ts";
export { Dice } from "./simulation/dice.ts";
export { SimProcess } from "./simulation/process.ts";
export { sieve } from "./simulation/sieve.ts";
export type { Intent, SievePlan } from "./simulation/sieve.ts";
export { simulate } from "./simulation/simulate.ts";
export { conditionsOf, troubleOf } from "./simulation/troubles.ts";
export type {
  Action,
  FaultCounts,
  Hand,
  Host,
  Invariant,
  Sabotage,
  Simulation,
  SimulationReport,
  Violated,
} from "./simulation/types.ts";
export { SIM_LEASE, SimWorld } from "./simulation/world.ts";
