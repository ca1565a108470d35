// Tests children that are created once, on a controller that starts a Job every minute.

import { afterEach, expect, it } from "@jest/globals";

import { defineController } from "../controller/define.ts";
import { KINDS } from "../kinds/builtin.ts";
import { simulate } from "../testing/simulation/simulate.ts";
import type { RunningManager } from "../testing/widgets.ts";
import { inShop, WIDGET, widget, widgetWorld } from "../testing/widgets.ts";

const MINUTE_MS = 60_000;

function job(name: string, image: string) {
  const spec = { template: { spec: { containers: [{ name: "main", image }] } } };
  return { apiVersion: "batch/v1", kind: "Job", metadata: inShop(name), spec };
}

/** Keeps the Jobs of the last two minutes. */
function ticker(afterRead = (): Promise<void> => Promise.resolve()) {
  return defineController({
    name: "ticker",
    kind: WIDGET,
    children: [{ kind: KINDS.Job }],
    async observe(key, reader) {
      const own = reader.get(WIDGET, key);
      const jobs = reader.owned(KINDS.Job, own?.metadata.uid ?? "");
      await afterRead();
      return own && { image: own.spec.text, jobs };
    },
    plan({ jobs }, now) {
      const due = `run-${Math.floor(now.getTime() / MINUTE_MS)}`;
      // The clock of an earlier leader may have been ahead.
      const newest = jobs.at(-1)?.metadata.name ?? "";
      return newest > due ? newest : due;
    },
    render({ image, jobs }, name) {
      const kept = jobs.filter(({ metadata }) => metadata.name < name).slice(-1);
      return [...kept, job(name, image)].map((object) => ({ object, createOnly: true }));
    },
    requeueAfterMs: (_observed, _plan, now) => MINUTE_MS - (now.getTime() % MINUTE_MS),
    computeStatus: (_observed, text) => ({
      fields: { text },
      conditions: [{ type: "Ready", status: "True", reason: "Scheduled", message: "" }],
    }),
  });
}

let running: RunningManager | undefined;

afterEach(async () => {
  await running?.stop();
  running = undefined;
});

async function setUp(afterRead?: () => Promise<void>) {
  const world = widgetWorld();
  const { server, clock } = world;
  running = world.run([ticker(afterRead)]);
  for (const text of ["a", "b"]) {
    server.userApply(WIDGET, widget("w", { text }));
    await clock.advance(100);
  }
  const jobs = () => server.readAll(KINDS.Job);
  const images = () => jobs().map(({ spec }) => spec?.template.spec?.containers[0]?.image);
  return { server, clock, jobs, images, first: inShop(jobs()[0]?.metadata.name ?? "") };
}

it("an edit changes only later Jobs, and old ones are still pruned", async () => {
  const { server, clock, images } = await setUp();
  expect(images()).toEqual(["a"]);
  await clock.advance(MINUTE_MS);
  expect(images()).toEqual(["a", "b"]);
  await clock.advance(MINUTE_MS);
  expect(images()).toEqual(["b", "b"]);
  const patches = server.log.filter((one) => one.method === "PATCH" && /jobs/.test(one.path));
  expect(patches.map(({ status }) => status)).toEqual([201, 201, 201]);
});

it.each(["labels", "annotations", "ownerReferences"] as const)(
  "removed %s are restored without a change of the content",
  async (member) => {
    const { server, clock, jobs, images, first } = await setUp();
    server.userPatch(KINDS.Job, first, { metadata: { [member]: null } });
    await clock.advance(1_000);
    expect(Object.keys(jobs()[0]?.metadata[member] ?? {})).toHaveLength(1);
    expect(images()).toEqual(["a"]);
  },
);

it("a Job that is deleted after it was read does not run again", async () => {
  let pause = Promise.resolve();
  const { server, clock, images, first } = await setUp(() => pause);
  pause = new Promise((resolve) => clock.schedule(MINUTE_MS + 1_000, resolve));
  await clock.advance(MINUTE_MS);
  server.userDelete(KINDS.Job, first);
  await clock.advance(2_000);
  expect(images()).toEqual(["b"]);
  expect(server.log.filter(({ status }) => status >= 400)).toEqual([]);
});

it.each([1, 2, 3])("the simulator accepts scheduled runs at rest, seed %i", async (seed) => {
  const { violations } = await simulate({
    seed,
    kinds: [WIDGET],
    controllers: () => [ticker()],
    actions: [
      {
        name: "edit",
        run: ({ server }, dice) =>
          void server.userApply(WIDGET, widget("w", { text: dice.pick(["a", "b"]) })),
      },
    ],
  });
  expect(violations).toEqual([]);
});
