// Six clients use two keys through two gateways. Calls of the index are delayed at random, and some
// commits lose their answer, get lost, or take effect long after they were given up.
import { expect, it } from "@jest/globals";

import type { Rng } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { checkLinearizable, type Model, type Operation } from "#test/support/linearizability.ts";

import { type Bucket, StoreError, type WriteConditions } from "./object-store.ts";
import {
  codeOf,
  collect,
  etagOf,
  type Gateway,
  put,
  type Site,
  startSite,
} from "./testing/site.ts";

type Input =
  | { readonly kind: "get" | "list" }
  | { readonly kind: "put"; readonly text: string; readonly conditions: WriteConditions }
  | { readonly kind: "delete"; readonly conditions: WriteConditions };

const SEEDS = 20;
const NONE = "none";
const FAULTS = ["applied", "lost", "late", "unavailable"] as const;

/** The state is the object's ETag. */
const REGISTER: Model<string, Input, string> = {
  initial: NONE,
  keyOf: (state) => state,
  isEqual: (one, two) => one === two,
  step: (state, input) => {
    if (input.kind !== "put" && input.kind !== "delete") return { state, output: state };
    const { ifMatch, ifNoneMatch } = input.conditions;
    if (state === NONE && ifMatch !== undefined) {
      return { state, output: input.kind === "put" ? "NoSuchKey" : "ok" };
    }
    const holds = state === NONE || (ifNoneMatch === undefined && (ifMatch ?? state) === state);
    if (!holds) return { state, output: "PreconditionFailed" };
    return { state: input.kind === "put" ? etagOf(input.text) : NONE, output: "ok" };
  },
};

async function call(gateway: Gateway, bucket: Bucket, key: string, input: Input): Promise<string> {
  const { objects } = gateway;
  switch (input.kind) {
    case "put":
      return codeOf(await put(gateway, bucket, key, input.text, input.conditions));
    case "delete":
      return codeOf(await objects.delete(bucket, key, input.conditions));
    case "list": {
      const page = await objects.list(bucket, { prefix: key, delimiter: "", after: "", limit: 9 });
      return page.items[0]?.etag ?? NONE;
    }
    case "get": {
      const object = await objects.open(bucket, key);
      return object === undefined
        ? NONE
        : etagOf(await collect(object.read(0, object.info.sizeBytes)));
    }
  }
}

function inputOf(rng: Rng, text: string, ifMatch: string): Input {
  const inputs: readonly Input[] = [
    { kind: "get" },
    { kind: "get" },
    { kind: "list" },
    { kind: "put", text, conditions: {} },
    { kind: "put", text, conditions: { ifNoneMatch: "*" } },
    { kind: "put", text, conditions: { ifMatch } },
    { kind: "delete", conditions: {} },
    { kind: "delete", conditions: { ifMatch } },
  ];
  return inputs[Math.floor(rng.next() * inputs.length)] ?? { kind: "get" };
}

function disturb(site: Site, rng: Rng): void {
  const delay = async (): Promise<void> => {
    for (let hops = 200 * rng.next() ** 3; hops > 0; hops -= 1) await Promise.resolve();
  };
  site.index.intercept = async (indexCall) => {
    await delay();
    if (rng.next() < 0.05) site.index.landLate();
    if (indexCall.kind !== "commit" || rng.next() > 0.2) return undefined;
    const fault = FAULTS[Math.floor(rng.next() * FAULTS.length)];
    if (fault !== "applied") return fault;
    // Others see and overwrite the write before its gateway learns that the answer is lost.
    site.index.commitNow(indexCall.batch);
    await delay();
    return "lost";
  };
}

async function historyOf(seed: number): Promise<Operation<Input, string>[]> {
  const { site, gateway, bucket } = await startSite({ createRetryMs: 0, lanes: 2 });
  const [other, rng] = [site.start({ createRetryMs: 0, lanes: 2 }), seededRng(seed)];
  disturb(site, rng);
  const history: Operation<Input, string>[] = [];
  const seen = new Map<string, string>();
  let [time, running] = [0, 6];
  const clients = Array.from({ length: running }, async (_, number) => {
    for (let n = 0; n < 25; n += 1) {
      const key = rng.next() < 0.5 ? "a" : "b";
      const input = inputOf(rng, `${number}.${n}`, seen.get(key) ?? "other");
      const operation = { client: `${number}`, key, input, callAt: (time += 1) };
      try {
        const output = await call(rng.next() < 0.5 ? gateway : other, bucket, key, input);
        if (output.length === 32) seen.set(key, output);
        history.push({ ...operation, told: { output, at: (time += 1) } });
      } catch (cause: unknown) {
        // Every other failure promises that nothing has changed.
        if (!(cause instanceof StoreError)) throw cause;
        if (cause.code === "OUTCOME_UNKNOWN") history.push(operation);
      }
    }
  }).map((client) => client.finally(() => (running -= 1)));
  const done = Promise.all(clients);
  while (running > 0) await site.pass(100);
  await done;
  return history;
}

it(`is linearizable across two gateways for ${SEEDS} seeds`, async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const history = await historyOf(seed);
    expect(history.filter(({ told }) => told !== undefined).length).toBeGreaterThan(100);
    const { kind } = checkLinearizable(history, REGISTER);
    expect({ seed, kind }).toEqual({ seed, kind: "linearizable" });
  }
}, 60_000);
