// Late writes of a connection that its client has replaced.
import { expect, it } from "@jest/globals";

import { WriteGrants } from "./write-grants.ts";

it("a new connection waits for the changes of the old one, which makes no more", async () => {
  const grants = new WriteGrants();
  const log: string[] = [];
  const old = await grants.begin("a");
  let finish = (): void => undefined;
  const write = old.run(() => new Promise<void>((resolve) => (finish = resolve)));
  const other = await grants.begin("b");
  await other.run(() => log.push("another client is not held up"));
  const second = grants.begin("a").then(() => log.push("second"));
  const third = grants.begin("a").then(() => log.push("third"));
  await Promise.resolve();
  expect(() => old.run(() => log.push("late"))).toThrow("the client has a newer connection");
  log.push("write ends");
  finish();
  await Promise.all([write, second, third]);
  expect(log).toEqual(["another client is not held up", "write ends", "second", "third"]);
});

it("a closed connection is waited for, too", async () => {
  const grants = new WriteGrants();
  const log: string[] = [];
  const old = await grants.begin("a");
  let finish = (): void => undefined;
  const write = old.run(() => new Promise<void>((resolve) => (finish = resolve)));
  const closed = grants.end("a", old);
  const next = grants.begin("a").then(() => log.push("next"));
  await new Promise((resolve) => setImmediate(resolve));
  log.push("write ends");
  finish();
  await Promise.all([write, closed, next]);
  expect(log).toEqual(["write ends", "next"]);
});
