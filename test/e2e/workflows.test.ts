// Runs the suite of workflows, webhooks and streams in a cluster, with the bookings on two Raft
// partitions. test/conformance/runner runs it under `oaas dev`.
import { afterAll, beforeAll, describe } from "@jest/globals";

import { describeWorkflows } from "#test/support/workflow-suite/served.ts";
import {
  bookingSource,
  CHAT_SOURCE,
  MAIL_SOURCE,
  PACKAGE,
} from "#test/support/workflow-suite/sources.ts";

import { eventually, waitCondition } from "./support/kube.ts";
import type { World } from "./support/world.ts";
import { openWorld } from "./support/world.ts";

const DEADLINE_MS = 240_000;

let world: World;

function packageWith(booking: string): string {
  const storage = { size: "128Mi" };
  const data = { shardType: "Raft", replicas: 3, partitions: 2, deletionPolicy: "Delete" };
  const spec = {
    classes: [
      { name: "Booking", code: { source: booking }, storage },
      { name: "Mail", code: { source: MAIL_SOURCE }, storage },
      // One pod, because the class keeps the steps that have broken in the memory of its module.
      { name: "Chat", code: { source: CHAT_SOURCE, scale: { min: 1, max: 1 } }, storage },
    ],
    deployments: [
      { name: "booking", class: "Booking", ...data },
      { name: "mail", class: "Mail" },
      { name: "chat", class: "Chat" },
    ],
  };
  const metadata = { name: PACKAGE };
  return JSON.stringify({ apiVersion: "oaas.io/v1alpha1", kind: "OPackage", metadata, spec });
}

/** Resolves when the package is ready, and each class answers. */
async function untilServed(): Promise<void> {
  const ready = { type: "Ready", status: "True" };
  await waitCondition(world.kube, { kind: "opackage", name: PACKAGE }, ready, DEADLINE_MS);
  for (const [cls, method] of Object.entries({ Booking: "show", Mail: "show", Chat: "approved" })) {
    await eventually(`a call of ${cls}`, DEADLINE_MS, async () => {
      const answer = await world.gateway.invokeOn(`${PACKAGE}.${cls}`, "first", method, "");
      return answer.status === 200 ? true : undefined;
    });
  }
}

/** The versions of Booking that have pods. */
async function revisions(): Promise<readonly string[]> {
  const runtimes = await world.kube.list("classruntimes");
  const { status } = runtimes.find(({ spec }) => spec?.["class"] === `${PACKAGE}.Booking`) ?? {};
  return String(status?.["codeRevision"]).split(",");
}

beforeAll(async () => {
  world = await openWorld("e2e-workflows");
  await world.kube.apply(packageWith(bookingSource()));
  await untilServed();
}, 600_000);
afterAll(async () => await world.dispose(), 300_000);

describe("the suite", () => {
  describeWorkflows({
    url: () => world.gateway.url,
    deploy: async (source) => {
      const old = await revisions();
      await world.kube.apply(packageWith(source));
      await eventually("the new code", DEADLINE_MS, async () =>
        (await revisions()).some((one) => old.includes(one)) ? undefined : true,
      );
    },
    crash: async () => {
      await world.kube.run("delete", "pods", "--all", "--force", "--grace-period=0");
      await untilServed();
    },
  });
});
