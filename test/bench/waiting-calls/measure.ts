// Durable calls in `oaas dev` that each wait for a slow provider, and alarms among them.
import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";

import { Server } from "#test/bench/classes/server.ts";
import { ROOT, writeFiles } from "#test/integration/cli/project-folder.ts";
import { freePort } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";

const CALLERS = 32;
const BASE = "/api/class/bench.Job/objects";

const classOf = (provider: string): string => `import { method, OaaSObject } from "oaas";

const ask = async (path: string) => (await fetch("${provider}" + path)).text();

export default class Job extends OaaSObject {
  count = 0;

  @method({ durable: true })
  async work() {
    await this.step("wait", () => ask("/wait"));
    this.count += 1;
  }

  @method()
  async tick(dueMs?: number) {
    await this.repeat("tick", dueMs);
  }

  @method({ durable: true })
  async durableTick(dueMs?: number) {
    await this.repeat("durableTick", dueMs);
  }

  @method({ readonly: true })
  read() {
    return this.count;
  }

  async repeat(name: string, dueMs?: number) {
    if (dueMs) await ask("/late/" + (Date.now() - dueMs));
    const at = Date.now() + 500;
    this.setAlarm(name, { at }, at);
  }
}
`;

/** The size of one run of the benchmark. */
export interface Load {
  readonly calls: number;
  readonly waitMs: number;
  readonly deadlineMs: number;
}

/** The provider's statistics of the requests that it received. */
interface Seen {
  requests: number;
  answers: number;
  waitingMax: number;
  /** How late each alarm has started. */
  readonly lateMs: number[];
}

/** `seconds` lasts from the first call until every object was read with its count. */
export async function measure(folder: string, load: Load): Promise<Seen & { seconds: number }> {
  const seen: Seen = { requests: 0, answers: 0, waitingMax: 0, lateMs: [] };
  const provider = providerOf(seen, load.waitMs);
  const providerPort = await freePort();
  await once(
    provider.listen({ port: providerPort, host: "127.0.0.1", backlog: 4_096 }),
    "listening",
  );
  const port = await freePort();
  const server = new Server("ours", port, (id, method) => `${BASE}/${id}/invokes/${method}`);
  try {
    const manifest = {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OPackage",
      spec: { durableCalls: "Hold" },
    };
    await writeFiles(folder, {
      "package.json": JSON.stringify({ name: "bench", private: true, type: "module" }),
      "oaas.yaml": JSON.stringify(manifest),
      "job.ts": classOf(`http://127.0.0.1:${providerPort}`),
    });
    server.spawn(
      "dev",
      [process.execPath, join(ROOT, "bin/oaas.mjs"), "dev", "--port", `${port}`],
      folder,
    );
    await server.waitFor(server.url + server.pathOf("o0", "read"));
    const seconds = await drive(server.url, seen, load);
    return { ...seen, seconds };
  } finally {
    await server.stop();
    provider.close().closeAllConnections();
  }
}

async function drive(url: string, seen: Seen, { calls, deadlineMs }: Load): Promise<number> {
  const call = async (object: string, method: string, headers = {}): Promise<string> => {
    const response = await fetch(`${url}${BASE}/${object}/invokes/${method}`, {
      method: "POST",
      headers,
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} of ${object}: ${response.status} ${text}`);
    return text;
  };
  const until = (what: string, isSo: () => boolean | Promise<boolean>) =>
    waitUntil(isSo, { what, deadlineMs, intervalMs: 100 });
  await call("alarm", "tick");
  await call("durable-alarm", "durableTick");
  const startedAtMs = performance.now();
  await forEachObject(calls, (object) => call(object, "work", { prefer: "respond-async" }));
  await until("the provider's last answer", () => seen.answers >= calls);
  await forEachObject(calls, (object) =>
    until(`a count of 1 in ${object}`, async () => (await call(object, "read")) === "1"),
  );
  return (performance.now() - startedAtMs) / 1_000;
}

async function forEachObject(count: number, run: (object: string) => Promise<unknown>) {
  let next = 0;
  const caller = async (): Promise<void> => {
    while (next < count) await run(`o${next++}`);
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
}

function providerOf(seen: Seen, waitMs: number) {
  return createServer({ keepAliveTimeout: 600_000 }, ({ url = "" }, response) => {
    if (url !== "/wait") {
      seen.lateMs.push(Number(url.slice("/late/".length)));
      response.end();
      return;
    }
    seen.requests += 1;
    seen.waitingMax = Math.max(seen.waitingMax, seen.requests - seen.answers);
    setTimeout(() => {
      seen.answers += 1;
      response.end();
    }, waitMs).unref();
  });
}
