import { expect, it } from "@jest/globals";

import { KeyedSerialQueue, SerialQueue } from "./index.ts";

function gate() {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { open, opened };
}

it("starts a job only after the one before has ended, also if that failed", async () => {
  const queue = new SerialQueue();
  const { open, opened } = gate();
  const order: string[] = [];
  const first = queue.run(async () => {
    await opened;
    order.push("first");
    throw new Error("disk full");
  });
  const second = queue.run(() => Promise.resolve(order.push("second")));
  expect(queue.isIdle).toBe(false);
  open();
  await queue.drained();
  expect(order).toEqual(["first", "second"]);
  expect(queue.isIdle).toBe(true);
  await expect(first).rejects.toThrow("disk full");
  expect(await second).toBe(2);
});

it("serialises the jobs of one key, and not those of different keys", async () => {
  const queue = new KeyedSerialQueue();
  const [a, b] = [gate(), gate()];
  const order: string[] = [];
  const note = (name: string) => () => Promise.resolve(order.push(name));
  const first = queue.run("one", () => a.opened);
  const second = queue.run("one", () => b.opened.then(note("second")));
  await queue.run("other", note("other"));
  a.open();
  await first;
  const third = queue.run("one", note("third"));
  await queue.run("other", note("other"));
  b.open();
  await Promise.all([second, third]);
  expect(order).toEqual(["other", "other", "second", "third"]);
});
