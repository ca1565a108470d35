// Closing a store on a real disk while commits keep arriving.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as turn } from "node:timers/promises";
import { expect, test } from "@jest/globals";

import { openLogStore } from "./log-store.ts";

async function open(folder: string) {
  const opened = await openLogStore({ folder });
  if (opened.kind === "damaged") throw new Error(opened.message);
  return opened.engine;
}

test("a commit during the close is stored or refused, and does not fail the store", async () => {
  const folder = await mkdtemp(join(tmpdir(), "kv-close-"));
  try {
    const engine = await open(folder);
    const failures: unknown[] = [];
    engine.whenFailed((cause) => failures.push(cause));
    const keyOf = (n: number) => Buffer.from(`\x01${n}`);
    const commit = (n: number) => engine.commit([{ key: keyOf(n), value: keyOf(n), index: 1 }]);
    const isStored = (n: number) =>
      commit(n).then(
        () => true,
        () => false,
      );
    const commits = [isStored(0)];
    const state = { isClosed: false };
    const closing = engine.close().finally(() => (state.isClosed = true));
    while (!state.isClosed) {
      commits.push(isStored(commits.length));
      await turn();
    }
    await closing;
    const stored = await Promise.all(commits);
    expect(failures).toEqual([]);
    expect(stored[0]).toBe(true);

    const again = await open(folder);
    expect(stored.map((_, n) => again.get(keyOf(n)) !== undefined)).toEqual(stored);
    await again.close();
  } finally {
    await rm(folder, { recursive: true });
  }
});
