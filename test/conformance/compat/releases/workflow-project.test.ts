// A project that `oaas dev` of 7ae96462 served, with waiting workflows and a durable call that
// holds its object, under today's `oaas dev`. The class is `trip.ts` in the archive.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";

import { serveProject, type ServedProject } from "./served-project.ts";

let project: ServedProject;

/** Serves a fresh copy to the tests of the enclosing block, as if this much time had passed. */
function serveAfter(laterMs: number): void {
  beforeAll(async () => {
    project = await serveProject("7ae96462", "compat.Trip", laterMs);
    await project.isLive();
  });
  afterAll(() => project.stop());
}

/** The seats and the note. */
async function read(id: string): Promise<readonly unknown[]> {
  return (await (await project.invoke(id, "read")).json()) as readonly unknown[];
}

/** Reads an object once its stored call has written the note. */
async function ended(id: string): Promise<readonly unknown[]> {
  const hasNote = async (): Promise<boolean> => (await read(id))[1] !== "";
  await waitUntil(hasNote, { what: `the note of ${id}`, deadlineMs: 60_000 });
  return await read(id);
}

// A parent asks for its child's result less often the longer it has waited, so little time passes.
describe("a minute later", () => {
  serveAfter(60_000);

  it("resumes a workflow when its condition holds, and does not repeat its nested call", async () => {
    expect(await read("waiting")).toEqual([1, ""]);
    await project.invoke("waiting", "allow");
    expect(await ended("waiting")).toEqual([1, "booked"]);
  });

  it("gives a parent the result of the child that it has started", async () => {
    expect(await read("parent")).toEqual([0, ""]);
    await project.invoke("child", "allow");
    expect(await ended("child")).toEqual([1, "booked"]);
    expect(await ended("parent")).toEqual([0, "child ended"]);
  });

  it("ends the durable call with the key of its step, and does not repeat its nested call", async () => {
    await project.invoke("bank", "allow");
    expect(await ended("payer")).toEqual([0, "0ffd2c35-fe8f-8688-a4f4-88ff4e28e32a"]);
    expect(await read("bank")).toEqual([2, ""]);
  });

  it("finds an object through the index", async () => {
    const found: unknown = await (await project.invoke("bank", "full")).json();
    expect(found).toMatchObject({ items: [{ id: "seven" }] });
  });

  it("lets the workflow sleep on", async () => {
    expect(await read("sleeper")).toEqual([0, ""]);
  });
});

describe("a quarter of an hour later", () => {
  serveAfter(900_000);

  it("wakes the workflow whose sleep of ten minutes is over", async () => {
    expect(await ended("sleeper")).toEqual([0, "awake"]);
  });
});
