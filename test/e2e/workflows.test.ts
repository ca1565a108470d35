// Runs the suite of workflows, webhooks and streams in a cluster, with the bookings on two Raft
// partitions, and then the bookings with Stripe. test/conformance/runner runs both under `oaas
// dev`.
import { rm } from "node:fs/promises";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { runProgram } from "#test/integration/cli/project-folder.ts";
import { Bookings } from "#test/support/booking-suite/bookings.ts";
import { BookingProject } from "#test/support/booking-suite/project.ts";
import { StripeMock } from "#test/support/booking-suite/stripe-mock.ts";
import { describeWorkflows } from "#test/support/workflow-suite/served.ts";
import {
  bookingSource,
  CHAT_SOURCE,
  MAIL_SOURCE,
  PACKAGE,
} from "#test/support/workflow-suite/sources.ts";

import { condition, eventually, waitCondition } from "./support/kube.ts";
import { hostAddress, openWorld, type World } from "./support/world.ts";

const NAMESPACE = "e2e-workflows";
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
  world = await openWorld(NAMESPACE);
}, 600_000);
afterAll(async () => await world.dispose(), 300_000);

describe("the suite", () => {
  beforeAll(async () => {
    await world.kube.apply(packageWith(bookingSource()));
    await untilServed();
  }, 600_000);
  afterAll(() => world.kube.run("delete", "opackage", PACKAGE, "--timeout=180s"), 300_000);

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

describe("bookings that Stripe charges and confirms", () => {
  const stripe = new StripeMock();
  let project: BookingProject;

  /** Deploys the project with this many partitions of Booking, and waits until it is ready. */
  async function deploy(partitions: number): Promise<void> {
    const code = { envFrom: [{ secretRef: { name: "stripe" } }] };
    const data = { grid: "data", shardType: "Raft", replicas: 3, deletionPolicy: "Delete" };
    const spec = {
      classes: ["Booking", "Invoice"].map((name) => ({ name, code })),
      deployments: [
        { name: "booking", class: "Booking", ...data, partitions },
        { name: "invoice", class: "Invoice", ...data },
        { name: "mail", class: "Mail", ...data },
      ],
    };
    const manifest = { apiVersion: "oaas.io/v1alpha1", kind: "OPackage", spec };
    await project.write("oaas.yaml", JSON.stringify(manifest));
    const options = { cwd: project.folder, env: { KUBECONFIG: world.cluster.kubeconfigPath } };
    const ran = await runProgram("bin/oaas.mjs", ["deploy", "-n", NAMESPACE], options);
    if (ran.code !== 0) throw new Error(`oaas deploy has failed:\n${ran.stdout}${ran.stderr}`);
  }

  /**
   * Resolves when Booking has this many partitions, and all its slots and replicas are in place.
   */
  async function untilSettled(partitions: number): Promise<void> {
    await eventually(`${partitions} settled partitions`, DEADLINE_MS, async () => {
      const collections = await world.kube.list("odgmcollections");
      const booking = collections.find(({ spec }) => spec?.["collection"] === "shop.Booking");
      if (booking === undefined) return undefined;
      const { serving } = (booking.status?.["partitions"] ?? {}) as { serving?: number };
      const isMoving = condition(booking, "Rebalancing")?.status === "True";
      const isWhole = condition(booking, "FullyReplicated")?.status === "True";
      return serving === partitions && isWhole && !isMoving ? true : undefined;
    });
  }

  /** Kills the pods of all classes, and one data pod. */
  async function kill(ordinal: number): Promise<void> {
    const pods = await world.kube.list("pods");
    const victims = pods.flatMap(({ metadata: { name, labels } }) => {
      const component = labels?.["app.kubernetes.io/component"];
      const isData = component === "odgm" && name.endsWith(`-${ordinal}`);
      return isData || component === "function" ? [name] : [];
    });
    expect(victims.length).toBeGreaterThanOrEqual(4);
    await world.kube.run(
      "delete",
      "pods",
      ...victims,
      "--force",
      "--grace-period=0",
      "--ignore-not-found",
    );
  }

  beforeAll(async () => {
    project = await BookingProject.create();
    const stringData = { ...(await stripe.listen(hostAddress(world))), DAY_MS: "5000" };
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "stripe" }, stringData };
    await world.kube.apply(JSON.stringify(secret));
    await deploy(1);
  }, 600_000);
  afterAll(async () => {
    stripe.close();
    await rm(project.folder, { recursive: true });
  });

  it("end paid once or expired through kills, a deploy and new partitions", async () => {
    const bookings = new Bookings(world.gateway.url, stripe);
    await bookings.makeDuring(async () => {
      await untilSettled(1);
      await stripe.untilCharged(20);
      await kill(0);
      await project.changeCode();
      await deploy(1);
      await bookings.untilChanged();
      await deploy(3);
      await kill(1);
      await untilSettled(3);
      await stripe.untilCharged(20);
    }, 4_000);
    const { paid, expired } = await bookings.check();
    process.stdout.write(`bookings: ${paid} paid once, ${expired} expired\n`);
    await bookings.checkWebhookAndStream();
  }, 900_000);
});
