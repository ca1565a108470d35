// Bookings with the Stripe SDK, in TestWorld and under `oaas dev`. test/e2e/workflows.test.ts runs
// them on a cluster.
import { rm } from "node:fs/promises";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { runProgram } from "#test/integration/cli/project-folder.ts";
import { Bookings } from "#test/support/booking-suite/bookings.ts";
import { BookingProject } from "#test/support/booking-suite/project.ts";
import { StripeMock } from "#test/support/booking-suite/stripe-mock.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";

let project: BookingProject;

beforeAll(async () => {
  project = await BookingProject.create();
});
afterAll(() => rm(project.folder, { recursive: true }));

it("pass their tests in TestWorld", async () => {
  const stripe = new StripeMock();
  const env = await stripe.listen("127.0.0.1");
  const ran = await runProgram("bin/oaas.mjs", ["test"], { cwd: project.folder, env }).finally(() =>
    stripe.close(),
  );
  expect(ran).toMatchObject({ code: 0, stdout: expect.stringContaining("pass 2") });
  expect(stripe.intents).toHaveLength(1);
}, 120_000);

it("end paid once or expired under oaas dev, while their code changes", async () => {
  const stripe = new StripeMock();
  const env = { ...(await stripe.listen("127.0.0.1")), DAY_MS: 1_000 };
  await project.write(
    ".env",
    Object.entries(env)
      .map((pair) => `${pair.join("=")}\n`)
      .join(""),
  );
  const port = await freePort();
  const dev = new OaasDev(project.folder, port);
  try {
    await dev.prints("call a method");
    const bookings = new Bookings(`http://127.0.0.1:${port}`, stripe);
    await bookings.makeDuring(() => project.changeCode().then(() => bookings.untilChanged()), 500);
    await bookings.check();
    await bookings.checkWebhookAndStream();
  } finally {
    stripe.close();
    await dev.stop();
  }
}, 300_000);
