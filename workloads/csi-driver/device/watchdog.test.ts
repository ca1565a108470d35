import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { expect, it } from "@jest/globals";

import { silentLogger } from "#workloads/platform/log/index.ts";

import { WatchdogClient } from "./watchdog.ts";

it("a watchdog that answers late still learns that the operation has ended", async () => {
  const folder = await mkdtemp(join(tmpdir(), "watchdog-"));
  const socket = join(folder, "socket");
  const server = createServer().listen(socket);
  try {
    await once(server, "listening");
    const accepted = once(server, "connection") as Promise<[Socket]>;
    const end = await new WatchdogClient(socket, silentLogger, 20).begin({ abort: 3, name: "a" });
    end();
    const [connection] = await accepted;
    expect(await text(connection)).toMatch(/^\{.*\}\ndone\n$/);
  } finally {
    server.close();
    await rm(folder, { recursive: true });
  }
});
