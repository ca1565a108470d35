// A project that `oaas dev` of e8df070d served until it was killed, under today's `oaas dev`. Its
// workflows wait in races, under call format 3. The class is `loan.ts` in the archive.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";

import { serveProject, type ServedProject } from "./served-project.ts";

let project: ServedProject;

beforeAll(async () => {
  project = await serveProject("e8df070d", "compat.Loan");
  await project.isLive();
});

afterAll(() => project.stop());

/** The cents, the note and the number of rows. */
async function read(id: string): Promise<readonly unknown[]> {
  return (await (await project.invoke(id, "read")).json()) as readonly unknown[];
}

/** Reads an object once its workflow has written the note. */
async function ended(id: string): Promise<readonly unknown[]> {
  const hasNote = async (): Promise<boolean> => (await read(id))[1] !== "";
  await waitUntil(hasNote, { what: `the note of ${id}`, deadlineMs: 60_000 });
  return await read(id);
}

it.each(["old", "new", "child", "parent"])("has a waiting workflow in %s", async (id) => {
  // A workflow checks its condition after the start, and is not listed as waiting meanwhile.
  const waits = async (): Promise<boolean> => {
    const listed = await project.request(`${id}/calls?state=waiting`);
    return ((await listed.json()) as { calls: unknown[] }).calls.length === 1;
  };
  await waitUntil(waits, { what: `the wait of ${id}`, deadlineMs: 60_000 });
  expect((await read(id))[1]).toBe("");
});

it("ends a workflow that began before the marker without the marked call", async () => {
  await project.invoke("old", "allow");
  expect(await ended("old")).toEqual([1, "open 36", 1]);
});

it("ends a workflow that has passed the marker, and repeats no nested call", async () => {
  await project.invoke("new", "allow");
  expect(await ended("new")).toEqual([11, "open 36", 2]);
});

it("lets a child win the race of its parent", async () => {
  await project.invoke("child", "allow");
  expect(await ended("child")).toEqual([11, "open 36", 2]);
  expect(await ended("parent")).toEqual([0, "child open", 0]);
});

it("finds an object through the index, and has its row", async () => {
  const found: unknown = await (await project.invoke("seven", "seven")).json();
  expect(found).toMatchObject({ items: [{ id: "seven" }] });
  expect(await read("seven")).toEqual([7, "", 1]);
});

it.each(["read", "allow"])("keeps the id of an erased object closed to %s", async (method) => {
  await expect(project.invoke("gone", method)).rejects.toThrow(/: 410 .*ERASED/);
});
