// Streams of calls through three data pods, a gateway and a runner, also beside older releases.
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, expect, it } from "@jest/globals";

import { SECOND_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { removeBundles } from "#test/bench/odgm/subject.ts";
import { Cluster, LISTENERS, ORDINALS } from "#test/bench/scale/cluster.ts";
import { Kept } from "#test/bench/scale/kept.ts";
import { buildPrograms, compile, type Programs } from "#test/bench/scale/programs.ts";
import { COLLECTION } from "#test/conformance/odgm/support/members.ts";
import { clearAll, scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { sourcesAt, UPGRADE_FROM } from "#test/support/release-at.ts";
import { connect, stream } from "#workloads/sdk/client/index.ts";

const PATIENCE_MS = 180_000;
const WORDS = 20;
const IDS = Array.from({ length: 12 }, (_, at) => `chat-${at}`);

const SOURCE = `import { method, OaaSObject, remote, until } from "oaas";

async function speak(text: string, emit: (word: string) => void) {
  for (let at = 0; at < ${WORDS}; at += 1) {
    await new Promise((resolve) => setTimeout(resolve, 10));
    emit(text + " " + at);
  }
}

export default class Cart extends OaaSObject {
  isApproved = false;

  @method({ workflow: true })
  async ask(id: string) {
    await this.step("first", (_key, { emit }) => speak("first " + id, emit));
    await until("approval", remote<Cart>(this.ref).approved);
    await this.step("second", (_key, { emit }) => speak("second " + id, emit));
    return id;
  }

  @method() approve() { this.isApproved = true; }
  @method({ readonly: true }) approved() { return this.isApproved; }
}
`;

interface Chat {
  ask(id: string): string;
  approve(): void;
}

let programs: Programs;
let cluster: Cluster | undefined;
const failures: unknown[] = [];

beforeAll(async () => {
  programs = { ...(await buildPrograms()), compiled: await compile(SOURCE) };
}, PATIENCE_MS);
afterEach(async () => {
  await cluster?.close();
  expect(failures.splice(0)).toEqual([]);
});
afterAll(async () => {
  await clearAll();
  removeBundles();
});

async function start(older?: "odgm" | "gateway", release = UPGRADE_FROM) {
  const main = older && join(await sourcesAt(release), "workloads", older, "main.ts");
  const kept = new Kept(scratch());
  kept.clear();
  const state = {
    population: { objects: 0, expired: 0 },
    layout: { shardType: "Raft" as const, partitions: 2 },
    ports: await freePorts(ORDINALS.length * LISTENERS.length),
  };
  cluster = await Cluster.start({
    programs: older ? { ...programs, [older]: { main, nodeArgs: [] } } : programs,
    kept,
    state,
    callFormat: SECOND_CALL_FORMAT,
    deadlineMs: PATIENCE_MS,
    fail: (cause) => void failures.push(cause),
  });
  return { cluster, state };
}

function wordsOf(step: string, id: string): readonly string[] {
  return Array.from({ length: WORDS }, (_, at) => `${step} ${id} ${at}`);
}

/** Follows all calls until they wait. The returned function resolves to their remaining words. */
async function follow(on: Cluster): Promise<() => Promise<readonly (readonly string[])[]>> {
  const chats = IDS.map((id) => {
    const object = connect({ url: on.gateway.url }).object<Chat>(COLLECTION, id);
    const words: string[] = [];
    const onReset = (kept: readonly string[]): void => void words.splice(0, Infinity, ...kept);
    const read = async (): Promise<void> => {
      const call = stream(object).ask<string>(id, { onReset });
      for await (const word of call) words.push(word);
      expect(await call.result()).toBe(id);
    };
    return { object, words, ended: read().catch((cause: unknown) => void failures.push(cause)) };
  });
  await on.until("the first words", () => chats.every(({ words }) => words.length >= WORDS));
  expect(chats.map(({ words }) => words)).toEqual(IDS.map((id) => wordsOf("first", id)));
  return async () => {
    for (const { object } of chats) await object.approve();
    for (const { ended } of chats) await ended;
    return chats.map(({ words }) => words);
  };
}

/** The calls of a method that the data pods have answered with success. */
async function answered({ grid }: Cluster, method: string): Promise<number> {
  const pages = grid.pods.map(async ({ odgm }) =>
    (await fetch(`http://${odgm.at("health")}/metrics`)).text(),
  );
  const lines = (await Promise.all(pages)).join("\n").split("\n");
  const counted = lines.filter((line) => new RegExp(`method="${method}".*"ok"`, "i").test(line));
  return counted.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}

it(
  "streams share their polls, and follow their calls through a split and the loss of a leader",
  async () => {
    const { cluster: on, state } = await start();
    const finish = await follow(on);
    expect(await answered(on, "read_?streams")).toBeGreaterThan(0);
    expect(await answered(on, "read_?stream")).toBeLessThan((IDS.length * WORDS) / 4);
    state.layout = { shardType: "Raft", partitions: 3 };
    await on.settle();
    await on.killMembers([1]);
    const words = await finish();
    expect(words.map((all) => all.slice(-WORDS))).toEqual(IDS.map((id) => wordsOf("second", id)));
    // A stream has all words of the first step, or has lost them with its leader.
    expect(new Set(words.map(({ length }) => length % WORDS))).toEqual(new Set([0]));
    expect(words.some(({ length }) => length === WORDS)).toBe(true);
  },
  PATIENCE_MS,
);

// 7ae96462 is the last release that polls each stream by itself.
it.each([
  ["odgm", "7ae96462"],
  ["gateway", "7ae96462"],
  ["odgm", UPGRADE_FROM],
  ["gateway", UPGRADE_FROM],
] as const)(
  "streams are whole with the %s of %s",
  async (older, release) => {
    const finish = await follow((await start(older, release)).cluster);
    expect(await finish()).toEqual(
      IDS.map((id) => [...wordsOf("first", id), ...wordsOf("second", id)]),
    );
  },
  PATIENCE_MS,
);
