// A project that `oaas dev` of 28b0dd5a served, with tables and a pending durable call, under
// today's `oaas dev`. Its method `pay` fails until `confirm` has been called on the same object.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";

import { serveProject, type ServedProject } from "./served-project.ts";

let project: ServedProject;

beforeAll(async () => {
  project = await serveProject("28b0dd5a", "compat.Account");
  await project.isLive();
});

afterAll(() => project.stop());

/** The number of rows, the number of calls of `fill`, and the receipt. */
async function read(id: string): Promise<readonly unknown[]> {
  return (await (await project.invoke(id, "read")).json()) as readonly unknown[];
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  await waitUntil(holds, { what, deadlineMs: 60_000 });
}

async function confirm(id: string): Promise<readonly unknown[]> {
  await project.invoke(id, "confirm");
  await until("the receipt", async () => (await read(id))[2] !== "");
  return await read(id);
}

it("keeps ids apart that differ in case, each with its rows", async () => {
  expect(await read("Anna@example.org")).toEqual([300, 1, ""]);
  expect(await read("anna@example.org")).toEqual([5, 1, ""]);
});

it("delivers the overdue send", async () => {
  await until("the send", async () => (await read("target"))[0] !== 0);
  expect(await read("target")).toEqual([2, 1, ""]);
});

it("ends the pending call with the result of its recorded step", async () => {
  expect(await confirm("pending")).toEqual([0, 0, "first"]);
});

it("lets another writer in between the attempts of a new call", async () => {
  await project.invoke("new", "pay", { prefer: "respond-async" });
  await until("a second attempt", async () => {
    const listed = await project.request("new/calls");
    const { calls } = (await listed.json()) as { calls: readonly { attempts: number }[] };
    return calls.some(({ attempts }) => attempts > 1);
  });
  expect(await confirm("new")).toEqual([0, 0, "charged again"]);
});
