// Runs one gateway at its limit of watches, each on its own connection, and prints their cost.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";

import { USERS, WatchBed } from "./support/watch-bed.ts";
import { openWatch, type WatchStream } from "./support/watch-stream.ts";

const WATCHERS = 5_000;
const AT_ONCE = 250;
const TEST_MS = 200_000;
const RESIDENT = "process_resident_memory_bytes";
const bed = new WatchBed();

beforeAll(() => bed.start("Basic"), TEST_MS);
afterAll(() => bed.close(), TEST_MS);

// With one object each, there are more polls than a link lets other calls have in flight.
it.each([1, WATCHERS])(
  "5,000 watchers of %d objects get a write, and one more is refused",
  async (objects) => {
    const objectOf = (at: number): string => `of${objects}-${at % objects}`;
    await bed.gateway.stop();
    await bed.startGateway();
    await bed.add("warm");
    const beforeBytes = await bed.metric(RESIDENT);
    const streams: WatchStream[] = [];
    while (streams.length < WATCHERS) {
      const batch = Array.from({ length: AT_ONCE }, (_, more) => {
        const at = streams.length + more;
        return openWatch(bed, { object: objectOf(at), user: USERS[at % USERS.length] ?? "" });
      });
      streams.push(...(await Promise.all(batch)));
    }
    await expect(openWatch(bed, { object: "more" })).rejects.toThrow("503");

    const [callsBefore, startedMs] = [await bed.metric("oaas_function_calls_total"), Date.now()];
    await bed.add(objectOf(WATCHERS - 1));
    const woken = streams.filter((_, at) => objectOf(at) === objectOf(WATCHERS - 1));
    const isShown = (): boolean => woken.every(({ values }) => values.at(-1) === 1);
    await waitUntil(isShown, { what: "the new result", deadlineMs: 20_000, intervalMs: 10 });
    const tookMs = Date.now() - startedMs;
    // The count is the write plus a single function run that all callers share.
    expect((await bed.metric("oaas_function_calls_total")) - callsBefore).toBe(2);

    const afterBytes = await bed.metric(RESIDENT);
    const each = Math.round((afterBytes - beforeBytes) / WATCHERS / 1024);
    const all = Math.round(afterBytes / 1024 / 1024);
    const cost = `${each} KiB per watcher, ${all} MiB resident, a write shown in ${tookMs} ms`;
    process.stdout.write(`watches of ${objects} objects: ${cost}\n`);
    expect(await bed.metric('oaas_gateway_watch_polls_total{result="failed"}')).toBe(0);
    for (const stream of streams) stream.close();
  },
  TEST_MS,
);
