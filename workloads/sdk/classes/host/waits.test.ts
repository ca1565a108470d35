// Tests whether a method that reaches its time limit fails for good or can be retried.
import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { WATCH_OPTION } from "#api/workload/oaas/calls/watch.ts";

import { ObjectError } from "../../errors.ts";
import { classHandlers } from "./host.ts";
import { OaaSObject, Table, TestWorld } from "../index.ts";
import { expose } from "../testing/expose.ts";
import { callHandler } from "../testing/invocation.ts";

type Body = (room: Room) => Promise<unknown>;
let body: Body;

class Room extends OaaSObject {
  rows = new Table<number>();
  fill(): void {
    this.rows.set("a", 1);
  }
  read(): unknown {
    return body(this);
  }
  write(): unknown {
    return body(this);
  }
  other() {
    return this.object("p.C/0/b");
  }
}
expose(Room, { fill: {}, read: { readonly: true }, write: {} });

const never = (): Promise<never> => Promise.withResolvers<never>().promise;
const row: Body = (room) => room.rows.get("a");
const nested: Body = (room) => room.other().invoke("read");

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** The code of the failure of a method whose requests are answered by `answer`. */
async function failureOf(
  given: Body,
  answer: () => Promise<unknown>,
  { name = "read", isWatch = true } = {},
): Promise<unknown> {
  const world = new TestWorld({ "p.C": Room });
  await world.object("p.C", "a").invoke("fill");
  for (const request of ["readEntry", "listEntries", "invoke"] as const) {
    jest.spyOn(world, request).mockImplementation(answer as () => Promise<never>);
  }
  const read = world.read.bind(world);
  jest
    .spyOn(world, "read")
    .mockImplementation((ref) => (ref.id === "a" ? read(ref) : answer().then(() => undefined)));
  body = given;
  const options = isWatch ? { [WATCH_OPTION]: "true" } : {};
  const failure = callHandler(classHandlers(Room, world), name, { options }).catch(
    (cause: { code: string }) => cause.code,
  );
  await jest.advanceTimersByTimeAsync(30_000);
  return await failure;
}

it.each<[string, Body]>([
  ["a row", row],
  ["a list of rows", (room) => room.rows.list()],
  ["another object", (room) => room.other().get("n")],
  ["a nested call", nested],
])("a watched method that stalls on %s can be tried again", async (_what, given) => {
  expect(await failureOf(given, never)).toBe("FUNCTION_UNAVAILABLE");
});

it("a readonly method whose read times out first can be tried again", async () => {
  const late = () => Promise.reject(new ObjectError("DEADLINE_EXCEEDED", "no answer", {}));
  expect(await failureOf(row, late)).toBe("FUNCTION_UNAVAILABLE");
});

it("a method that hangs by itself, or makes too many reads, has failed", async () => {
  const soon = () => new Promise((resolve) => setTimeout(resolve, 700, { value: undefined }));
  const hanging: Body = (room) => room.other().get("n").then(never);
  const looping: Body = async (room) => {
    for (let count = 0; count < 100; count += 1) await room.other().get("n");
  };
  expect(await failureOf(hanging, soon)).toBe("SYSTEM_ERROR");
  expect(await failureOf(looping, soon)).toBe("SYSTEM_ERROR");
});

it("a stalled method that may have had effects fails for good", async () => {
  expect(await failureOf(row, never, { name: "write", isWatch: false })).toBe("SYSTEM_ERROR");
  expect(await failureOf(nested, never, { isWatch: false })).toBe("SYSTEM_ERROR");
});
