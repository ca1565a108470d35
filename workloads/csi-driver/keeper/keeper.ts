// The keeper holds a copy of the FUSE descriptor of every volume of this node, so that the volumes
// survive a crash or an upgrade of the driver. It knows nothing else about volumes and seldom
// changes.
import { closeSync } from "node:fs";
import { rm } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { takeDescriptor } from "#workloads/platform/kernel/index.ts";

import { HELD_BYTES_MAX, HELD_PATH, parseHeld, type Held } from "./held.ts";

/** The keeper's socket, and how long it waits for an absent driver. */
export interface KeeperOptions {
  /** The path of the Unix socket. A stale socket file is replaced. */
  readonly socket: string;
  /** If the driver is silent for this long, the keeper releases every volume. */
  readonly absenceMs: number;
  readonly log: Logger;
}

/** A running keeper. */
export interface RunningKeeper {
  /** Closes all held descriptors. A volume ends with this if no driver serves it. */
  close(): Promise<void>;
}

/** Starts the keeper's server. Throws the system's error if it cannot listen. */
export async function startKeeper(options: KeeperOptions): Promise<RunningKeeper> {
  const held = new Map<string, Held>();
  const letGo = (name: string): void => {
    const found = held.get(name);
    if (found !== undefined) closeSync(found.fd);
    held.delete(name);
  };
  const letAllGo = (): void => {
    if (held.size === 0) return;
    options.log.error("no driver returned: its volumes fail", { volumes: [...held.keys()] });
    for (const name of [...held.keys()]) letGo(name);
  };
  const absence = setTimeout(letAllGo, options.absenceMs);
  const server = createServer((request, response) => {
    absence.refresh();
    answer({ held, letGo }, request, response).catch((cause: unknown) => {
      const message = errorMessage(cause);
      options.log.warn("refused a request of the driver", { error: message });
      response.writeHead(400, { "content-type": "text/plain" }).end(`${message}\n`);
    });
  });
  await rm(options.socket, { force: true });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(options.socket, resolve);
  });
  return {
    close: async () => {
      clearTimeout(absence);
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      for (const name of [...held.keys()]) letGo(name);
    },
  };
}

async function answer(
  state: { readonly held: Map<string, Held>; readonly letGo: (name: string) => void },
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const url = new URL(request.url ?? "", "http://keeper");
  if (url.pathname !== HELD_PATH) throw new Error(`there is only ${HELD_PATH}`);
  switch (request.method) {
    case "GET":
      response.writeHead(200, { "content-type": "application/json" });
      response.end(JSON.stringify([...state.held.values()]));
      return;
    case "PUT": {
      const wanted = parseHeld(await bodyOf(request));
      const fd = takeDescriptor(wanted.pid, wanted.fd);
      state.letGo(wanted.name);
      state.held.set(wanted.name, { ...wanted, pid: process.pid, fd });
      break;
    }
    case "DELETE":
      state.letGo(url.searchParams.get("name") ?? "");
      break;
    default:
      throw new Error("want GET, PUT or DELETE");
  }
  response.writeHead(204).end();
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  let text = "";
  for await (const chunk of request.setEncoding("utf8")) {
    text += String(chunk);
    if (text.length > HELD_BYTES_MAX) throw new Error("the request is too long");
  }
  return text;
}
