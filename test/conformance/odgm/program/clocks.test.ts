// Real members whose system clocks are wrong.
import { afterAll, afterEach, expect, it } from "@jest/globals";

import { InvocationState } from "#api/gen/oaas-invocation_pb.ts";
import { waitUntil } from "#test/support/wait.ts";

import { DurableBed } from "../support/durable-bed.ts";
import { eventually } from "../support/durable-function.ts";
import { options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

const HOUR_MS = 3_600_000;
const ERROR_HOURS = 48;

let shop: DurableBed;

afterEach(() => shop.close());
afterAll(clearAll);

/** SIGUSR2 switches the error of a member's system clock on and off. Member 0 can start with it. */
function program(startsWrong: boolean) {
  const source = `const now = Date.now;
    let isWrong = ${startsWrong} && process.argv[process.argv.indexOf("--ordinal") + 1] === "0";
    process.on("SIGUSR2", () => (isWrong = !isWrong));
    Date.now = () => now() + (isWrong ? ${ERROR_HOURS * HOUR_MS} : 0);`;
  const nodeArgs = ["--import", `data:text/javascript,${encodeURIComponent(source)}`];
  return { isPlain: true, nodeArgs };
}

async function untilSkews(...wantedHours: number[]): Promise<void> {
  const isReported = async (): Promise<boolean> => {
    const pods = wantedHours.map((_, ordinal) => shop.bed.grid.pod(ordinal));
    const statuses = await Promise.all(pods.map(({ admin }) => admin.getStatus({}, options)));
    const hours = statuses.map(({ clockSkewMs }) => Math.round(Number(clockSkewMs) / HOUR_MS));
    return hours.join() === wantedHours.join();
  };
  await waitUntil(isReported, eventually(`skews of ${wantedHours.join()} hours`));
}

it.each(["Basic", "Raft"] as const)(
  "a %s member keeps a result while its clock has stepped ahead",
  async (shardType) => {
    shop = await DurableBed.start({ shardType, members: 1, partitions: 1 }, program(false));
    const { odgm } = shop.bed.grid.pod(0);
    const paid = shop.call("cart", { key: "k" });
    (await shop.fn.attempt("cart", 1)).answer("paid");
    await paid;
    odgm.kill("SIGUSR2");
    await untilSkews(ERROR_HOURS);
    expect(await shop.status("cart", "k")).toMatchObject({ state: InvocationState.DONE });
    odgm.kill("SIGUSR2");
    await untilSkews(0);
  },
);

it.each(["Basic", "Mst"] as const)(
  "a %s member that starts with a wrong clock learns of it from its peers",
  async (shardType) => {
    shop = await DurableBed.start({ shardType, members: 3, partitions: 1 }, program(true));
    await untilSkews(ERROR_HOURS, 0, 0);
    const { odgm } = shop.bed.grid.pod(0);
    await waitUntil(() => odgm.log().includes("clock is skewed"), eventually("the warning"));
    odgm.kill("SIGUSR2");
    await untilSkews(0, 0, 0);
  },
);

it("members follow a step of all their clocks only when the API server has it too", async () => {
  shop = await DurableBed.start({ shardType: "Raft", members: 3, partitions: 1 }, program(false));
  const pods = [0, 1, 2].map((ordinal) => shop.bed.grid.pod(ordinal));
  /** Tells every member the API server's time, as the operator does. Returns their skews in hours. */
  const witness = async (aheadHours: number): Promise<number[]> => {
    const request = { serverTimeMs: BigInt(Date.now() + aheadHours * HOUR_MS) };
    const statuses = await Promise.all(pods.map(({ admin }) => admin.getStatus(request, options)));
    return statuses.map(({ clockSkewMs }) => Math.round(Number(clockSkewMs) / HOUR_MS));
  };
  for (const { odgm } of pods) odgm.kill("SIGUSR2");
  await untilSkews(ERROR_HOURS, ERROR_HOURS, ERROR_HOURS);
  expect(await witness(0)).toEqual([ERROR_HOURS, ERROR_HOURS, ERROR_HOURS]);
  const haveFollowed = async (): Promise<boolean> =>
    (await witness(ERROR_HOURS)).every((hours) => hours === 0);
  await waitUntil(haveFollowed, eventually("the step being followed"));
});
