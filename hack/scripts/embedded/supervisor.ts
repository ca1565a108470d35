// `supervisor.ts NAME PORT`: the background process of an embedded platform. It hosts the mock
// payment provider, owns `oaas dev`, and serves the orders of control.ts.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { errorMessage } from "#api/base/index.ts";

import { MockProvider, WEBHOOK_PATH } from "../../../examples/shop/mock/provider.ts";
import { pathsOf, SUPERVISOR_HEADER, type Status } from "./control.ts";
import { DevProcess } from "./dev-process.ts";

const WATCH_MS = 2_000;

const [name = "", port = ""] = process.argv.slice(2);
const paths = pathsOf(name);
const secret = randomUUID();
const provider = new MockProvider();
provider.webhookUrl = `http://127.0.0.1:${port}${WEBHOOK_PATH}`;
/** The latest `oaas dev`; the order `serve` replaces one that has ended. */
let dev: DevProcess | undefined;

async function carryOut(order: string): Promise<Status> {
  const status = { gateway: `http://127.0.0.1:${port}`, charges: provider.charges.size };
  if (order === "serve") {
    if (dev?.isRunning !== true) dev = new DevProcess(paths.project, Number(port));
    return { ...status, console: await dev.started };
  }
  await dev?.end(order === "kill" ? "SIGKILL" : "SIGTERM");
  return status;
}

async function answer(order: string, response: ServerResponse): Promise<void> {
  response.setHeader(SUPERVISOR_HEADER, "1").setHeader("connection", "close");
  if (order === "stop") response.once("close", stop);
  try {
    response.end(JSON.stringify(await carryOut(order)));
  } catch (cause) {
    response.writeHead(500).end(errorMessage(cause));
  }
}

function stop(): void {
  void carryOut("stop").then(() => process.exit());
}

const server = createServer((request, response) => {
  const [, given, order = ""] = (request.url ?? "").split("/");
  if (given === secret) void answer(order, response);
  else response.writeHead(404).end();
});
await once(server.listen(0, "127.0.0.1"), "listening");
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/${secret}`;
const variables = Object.entries(await provider.listen()).map(
  ([key, value]) => `${key}=${value}\n`,
);
writeFileSync(join(paths.project, ".env"), variables.join(""));
writeFileSync(paths.control, url, { mode: 0o600 });
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, stop);
// Without its control file, as in a deleted clone, `npm run down` could never stop this process.
setInterval(() => {
  if (!existsSync(paths.control) || readFileSync(paths.control, "utf8") !== url) stop();
}, WATCH_MS);
process.send?.("listening");
