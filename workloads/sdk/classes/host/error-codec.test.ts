// Which details of an error reach callers and later attempts.
import { expect, it } from "@jest/globals";

import { ObjectError } from "../../errors.ts";
import type { When } from "../api/deferred-effects.ts";
import { FailedCall, OaaSError } from "../errors.ts";
import { ScriptedCall } from "../testing/scripted-call.ts";
import { decodeError, encodeError, ERROR_HEADER, errorOfAnswer } from "./error-codec.ts";
import { failureOf } from "./failure.ts";

class Refused extends OaaSError {}
class Declined extends Refused {
  account = "secret";
  describe(): string {
    return `${this.account}: ${this.message}`;
  }
}
class Expired extends Refused {}

const data = { at: new Date(5), shop: "Café" };
const declined = () => new Declined("no", { code: "card", data, cause: new TypeError("secret") });

async function headersOf(error: Error, isNested: boolean) {
  const job = new ScriptedCall({}, () => Promise.reject(error));
  return (await job.attempt({ terms: { holds: false, hasScopedKeys: true, isNested } })).headers;
}

it("an OaaSError keeps its class, fields and causes through two nested calls", async () => {
  const passed = errorOfAnswer(true, "no", await headersOf(declined(), true));
  const error = errorOfAnswer(true, "no", await headersOf(passed, true));
  expect([error instanceof Refused, error instanceof Expired]).toEqual([true, false]);
  expect(error instanceof Declined && error.describe()).toBe("secret: no");
  expect(error).toMatchObject({ code: "card", data });
  expect(error.cause).toBeInstanceOf(TypeError);
});

it("another error of a called method keeps its name, code and causes", async () => {
  const thrown = Object.assign(new RangeError("full", { cause: "quota" }), { code: 28 });
  const error = errorOfAnswer(false, "full", await headersOf(thrown, true));
  expect(error).toBeInstanceOf(FailedCall);
  expect([error.name, Reflect.get(error, "code"), String(error.cause)]).toEqual([
    "RangeError",
    28,
    "Error: quota",
  ]);
});

it("a client gets only the class, code and data of an OaaSError, in ASCII", async () => {
  const headers = await headersOf(declined(), false);
  expect(errorOfAnswer(true, "no", headers)).toMatchObject({ code: "card", data });
  expect(headers[ERROR_HEADER]).not.toMatch(/secret|[^ -~]/);
  expect(await headersOf(new Error("a", { cause: "secret" }), false)).toEqual({});
});

it("leaves out with a warning what is too large or cyclic", () => {
  const error = new OaaSError("no", { code: 1, data: "x".repeat(20_000) });
  Object.assign(error, { self: error, cause: error });
  const warnings = new Set<string | undefined>();
  const text = encodeError(error, (line) => warnings.add(line.split(" ")[1]));
  expect([...warnings]).toEqual(["data", "self"]);
  expect(Object.keys(decodeError(text))).toEqual(["name", "code"]);
});

it.each<[unknown, string]>([
  [{ at: "2030-01-01" }, 'at must be a Date or a number, and is "2030-01-01"'],
  [{ after: "5s" }, 'after must be a number of milliseconds, and is "5s"'],
  [5_000, "5000 is not a time: give { after } or { at }"],
  [{ after: 1e15 }, "is not a time within ten years"],
])("explains why the time %j is invalid", async (when, message) => {
  const job = new ScriptedCall({}, ({ self }) => self.setAlarm("run", when as When));
  expect(String((await job.attempt()).error)).toContain(message);
});

it("explains the failure of a method that sets an entry of its own object", async () => {
  const job = new ScriptedCall({}, ({ self }) => self.object(self.ref).set("text", "half"));
  job.world.write = (_ref, { expectedVersion }) =>
    expectedVersion === undefined
      ? Promise.resolve()
      : Promise.reject(new ObjectError("VERSION_MISMATCH", "expected 0, got 1", {}));
  expect(String((await job.attempt()).error)).toContain("assign the field instead");
});

it.each([
  ["blank lines", `${"\n".repeat(300_000)}end`],
  ["a line like a frame", `\n    at ${" (".repeat(150_000)}`],
])("finds the source line quickly behind a message with %s", (_what, message) => {
  const stack = `Error: ${message}\n    at pay (/app/shop.ts:12:3)`;
  const startMs = performance.now();
  expect(failureOf({ message, stack }).source).toBe("shop.ts:12");
  expect(performance.now() - startMs).toBeLessThan(5_000);
});
