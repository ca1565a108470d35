// Tests the class behaviour that is the same in TestWorld, under `oaas dev` and in a cluster.
import { describe, expect, it } from "@jest/globals";

import type { ObjectProxy } from "#workloads/sdk/classes/index.ts";

import { waitUntil } from "../wait.ts";

/** Wire id of the class in source.ts. */
export const PROBE = "suite.Probe";

/** A place where the class runs. */
export interface Place {
  /** An object of Probe, or of the class with this wire id. */
  readonly object: (id: string, cls?: string) => ObjectProxy;
  /** Lets at least this much time pass. */
  readonly pass: (ms: number) => Promise<void>;
  /** Everything that the class has logged. */
  readonly log: () => Promise<string>;
}

const ALARM_MS = 1_500;
const RICH = {
  at: new Date(86_400_000),
  tags: { a: new Set(["x", 2n]) },
  byDay: new Map<unknown, unknown>([[new Date(0), [Number.POSITIVE_INFINITY, undefined]]]),
  bytes: Uint8Array.of(0, 255),
  text: "1970-01-01T00:00:00.000Z",
};

/** Declares the tests. */
export function describeClasses(place: Place): void {
  describe("values", () => describeValues(place));
  describe("fields and ids", () => describeFields(place));
  describe("alarms and deletion", () => describeDeletion(place));
  describe("mistakes and limits", () => describeMistakes(place));
}

/** Lets time pass until the condition holds. */
export async function until(
  place: Place,
  what: string,
  holds: () => Promise<boolean>,
): Promise<void> {
  const isDone = async (): Promise<boolean> => {
    await place.pass(250);
    return await holds();
  };
  await waitUntil(isDone, { what, deadlineMs: 30_000 });
}

/** Waits for a text in the log. */
export async function logged(place: Place, text: string): Promise<void> {
  await until(place, `"${text}" in the log`, async () => (await place.log()).includes(text));
}

function describeValues(place: Place): void {
  const { object } = place;

  it("return equal from a field, an entry and a result", async () => {
    await object("rich").invoke("keep", RICH);
    expect(await object("rich").invoke("kept")).toEqual(RICH);
    expect(await object("rich").get("value")).toEqual(RICH);
    await object("set").set("value", RICH);
    expect(await object("set").invoke("kept")).toEqual(RICH);
  });

  it("arrive equal through a nested call, a send and an alarm", async () => {
    expect(await object("relay").invoke("relay", { to: "far", value: RICH })).toEqual(RICH);
    for (const id of ["far-sent", "relay"]) {
      await until(place, `the call of ${id}`, async () => Boolean(await object(id).get("value")));
      expect(await object(id).invoke("kept")).toEqual(RICH);
    }
  });

  it("are undefined after their field was removed with delete", async () => {
    await object("forget").invoke("keep", "secret");
    await object("forget").invoke("forget");
    expect(await object("forget").get("value")).toBeUndefined();
  });

  it("lose their type note when plain JSON is written over them", async () => {
    await object("over").invoke("keep", new Date(0));
    await object("over").setRaw("value", Buffer.from(JSON.stringify(RICH.text)));
    expect(await object("over").invoke("kept")).toBe(RICH.text);
  });

  it("are refused with their path if they are NaN, and nothing is written", async () => {
    const nan = object("nan");
    await nan.invoke("add", { by: 100 });
    await expect(nan.invoke("add", {})).rejects.toThrow("field count is NaN");
    await expect(nan.invoke("divide")).rejects.toThrow("result of divide.mean[0] is NaN");
    expect(await nan.get("count")).toBe(100);
  });

  it("cause a warning with their path if they cannot return equal", async () => {
    await object("url").invoke("keepUrl");
    await logged(place, "field value.link is an instance of URL");
    await logged(place, "field #calls is not stored");
  });
}

function describeFields({ object }: Place): void {
  it("stores a field that an object lacks, and types one by its initial value", async () => {
    const old = object("old");
    await old.setRaw("created", Buffer.from('"1970-01-01T00:00:01.000Z"'));
    await old.setRaw("seen", Buffer.from("{}"));
    const first = await old.invoke("fields");
    expect(first).toEqual([expect.any(String), 1_000, 0]);
    expect(await old.invoke("fields")).toEqual(first);
  });

  it("gives each object its own copy of a constant", async () => {
    expect([await object("m1").invoke("join"), await object("m2").invoke("join")]).toEqual([
      ["m1"],
      ["m2"],
    ]);
  });

  it("keeps ids apart that differ in any character", async () => {
    const ids = ["xY", "Xy", "A@b/é c", "A@c/é c"];
    for (const id of ids) expect(await object(id).invoke("join")).toEqual([id]);
  });
}

function describeDeletion(place: Place): void {
  const { object } = place;
  const rung = async (id: string): Promise<void> => {
    await until(place, `the alarm of ${id}`, async () => (await object(id).get("count")) === 1);
  };

  it("an alarm sees the time for which it was set", async () => {
    await object("A@b/é clock").invoke("arm", ALARM_MS);
    await rung("A@b/é clock");
    const elapsed = (await object("A@b/é clock").get("value")) as number[];
    expect(Math.min(...elapsed)).toBeGreaterThanOrEqual(ALARM_MS - 100);
    expect(await object("A@b/é clock").getRaw("$oaas")).toBeUndefined();
  });

  it("every deletion cancels the alarms of an object, also for its next life", async () => {
    const deletions: Record<string, (one: ObjectProxy) => Promise<unknown>> = {
      outside: (one) => one.delete(),
      destroyed: (one) => one.invoke("close", {}),
      sending: (one) => one.invoke("close", { tell: "heir" }),
      self: (one) => one.invoke("deleteSelf"),
      reborn: (one) => one.delete().then(() => one.set("count", 7)),
    };
    for (const [id, remove] of Object.entries(deletions)) {
      await object(id).invoke("arm", 2 * ALARM_MS);
      await remove(object(id));
    }
    await object("witness").invoke("arm", 3 * ALARM_MS);
    await rung("witness");
    await rung("heir");
    const left = await Promise.all(Object.keys(deletions).map((id) => object(id).getAll()));
    expect(left).toEqual([{}, {}, {}, {}, { count: 7 }]);
  }, 60_000);

  it("an object that was never stored can send and destroy itself", async () => {
    expect(await object("brief").invoke("close", { tell: "mourner" })).toBe("closed");
    await rung("mourner");
    expect(await object("brief").getAll()).toEqual({});
  });

  it("destroy has no effect if the method throws", async () => {
    await object("stays").invoke("add", { by: 5 });
    await expect(object("stays").invoke("close", { fail: true })).rejects.toThrow("not now");
    expect(await object("stays").get("count")).toBe(5);
  });
}

function describeMistakes(place: Place): void {
  const { object } = place;

  it.each([
    ["alarmTo", "rnig", /setAlarm of rnig .*no (method|function) "?rnig/],
    ["cancel", "rnig", /cancelAlarm of rnig .*no (method|function) "?rnig/],
    ["sendTo", { ref: `${PROBE}/0/a`, name: "kepe" }, /send of kepe .*no (method|function) "?kepe/],
    ["sendTo", { ref: "suite.Porbe/0/a", name: "keep" }, /send of keep on suite.Porbe\/0\/a: /],
    ["hang", undefined, /hang took longer than 100 ms/],
    ["flood", 257, /one write queues at most 256 calls/],
    ["keep", "x".repeat(500_000), /one call writes at most 458752 bytes.*in a Table/],
  ])("%s fails and writes nothing (%#)", async (method, argument, message) => {
    await expect(object("wrong").invoke(method, argument)).rejects.toThrow(message);
    expect(await object("wrong").getAll()).toEqual({});
  });

  it("a send after the return throws", async () => {
    await object("hasty").invoke("sendLate");
    await logged(place, `send of keep to ${PROBE}/0/late came after the method had ended`);
  });

  it("a timeout above 15 minutes causes a warning", async () => {
    await logged(place, "method forever: timeout 3600000 is capped at 900000 ms");
  });
}
