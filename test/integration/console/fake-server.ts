// Serves the built web application with 1,000 volumes and 100,000 generated objects, over HTTP/1.1
// like the real server, and records what the browser asks for.
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { extname, join } from "node:path";
import { text } from "node:stream/consumers";

import type { RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import type { CallDetail } from "#api/workload/oaas/calls/call-inspection.ts";
import { TABLE_MARKER } from "#api/workload/oaas/classes/tables.ts";
import {
  CONSOLE_PATHS,
  TOKEN_HEADER,
  type Resource,
  type ResourceEvent,
} from "#cli/console/protocol.ts";

/** A text that breaks a page which treats it as HTML, as a path, or as already encoded. */
export const ODD_TEXT = "<img src=x> a/../b %2F 100% ?#+&";

const TOKEN = "test-token";
const IDS = [ODD_TEXT, ...Array.from({ length: 99_999 }, (_, i) => `user-${100_000 + i}`)];
const TYPES: Record<string, string> = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
};
const READY = {
  type: "Ready",
  status: "True",
  reason: "Available",
  message: "",
  lastTransitionTime: "2026-01-01T00:00:00Z",
} as const;
/** The only package. */
export const PACKAGE = {
  apiVersion: "oaas.io/v1alpha1",
  kind: "OPackage",
  metadata: { namespace: "default", name: "shop" },
  spec: { classes: [{ name: "Cart", code: {} }] },
  status: { conditions: [READY] },
};
const INPUT = {
  properties: { sku: { type: "string" }, count: { type: "integer" } },
  required: ["sku"],
};
/** The OpenAPI operation of the method `add`. */
export const ADD = {
  "x-oaas-class": "shop.Cart",
  "x-oaas-function": "add",
  requestBody: { content: { "application/json": { schema: INPUT } } },
};
const MAIL = {
  name: "mail",
  started_at: "2030-01-01T00:00:00.000Z",
  ended_at: "2030-01-01T00:00:00.040Z",
};
const CALL: CallDetail = {
  id: "c1",
  kind: "durable",
  state: "failing",
  partition: 0,
  object: ODD_TEXT,
  function: "settle",
  attempts: 7,
  holds: true,
  held_by: { id: "c0", function: "pay" },
  last_error: { code: "SYSTEM_ERROR", message: ODD_TEXT, step: MAIL },
  steps: [{ name: "charge" }],
  open_steps: [{ name: "take on shop.Stock/0/tea", started_at: MAIL.started_at }],
};

/** A volume with two copies, of which the second may be under repair. */
export function volume(index: number, isWhole = true): RawstorVolume & Resource {
  const degraded = {
    ...READY,
    type: "Redundant",
    status: "False",
    reason: "Resyncing",
    message: "1 of 2 copies",
  } as const;
  return {
    apiVersion: "rawstor.io/v1alpha1",
    kind: "RawstorVolume",
    metadata: { namespace: "default", name: `data-${index}` },
    spec: { size: "1Gi" },
    status: {
      sizeBytes: 2 ** 30,
      copies: [
        { target: "a", state: "Current" },
        { target: "b", state: isWhole ? "Current" : "Syncing" },
      ],
      conditions: isWhole ? [READY] : [READY, degraded],
    },
  };
}

/** The console's server and a gateway in one. Every object has the same content. */
export class FakeServer {
  readonly requests: { method: string; path: string[]; body: string }[] = [];
  readonly streams = { resources: new Set<ServerResponse>(), changes: new Set<ServerResponse>() };
  /** The events with which every new stream begins. */
  events: ResourceEvent[] = [
    { type: "list", kind: "OPackage", items: [PACKAGE] },
    {
      type: "list",
      kind: "RawstorVolume",
      items: Array.from({ length: 1_000 }, (_, i) => volume(i)),
    },
    { type: "unavailable", kind: "Node", reason: "Forbidden", message: "nodes is forbidden" },
  ];
  #note = ODD_TEXT;
  readonly #folder: string;
  readonly #server = createServer((request, response) => void this.#serve(request, response));

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Returns the address with the token. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/#token=${TOKEN}`;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  send(event: ResourceEvent): void {
    for (const stream of this.streams.resources) stream.write(`data: ${JSON.stringify(event)}\n\n`);
  }

  /** Writes the field `note`. */
  write(note: string): void {
    this.#note = note;
    for (const stream of this.streams.changes)
      stream.write('event: change\ndata: {"version":1}\n\n');
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams } = new URL(request.url ?? "", "http://127.0.0.1");
    if (!pathname.startsWith("/console/")) {
      const file =
        readdirSync(this.#folder, { recursive: true })
          .find((name) => `/${String(name)}` === pathname)
          ?.toString() ?? "index.html";
      return response
        .setHeader("content-type", TYPES[extname(file)] ?? "")
        .end(readFileSync(join(this.#folder, file)));
    }
    if (request.headers[TOKEN_HEADER] !== TOKEN) return response.writeHead(401).end();
    if (pathname === CONSOLE_PATHS.info) return response.end('{"mode":"cluster","name":"test"}');
    const last = pathname.split("/").at(-1);
    if (last === "resources" || last === "changes") {
      this.streams[last].add(response.setHeader("content-type", "text/event-stream"));
      response.on("close", () => this.streams[last].delete(response));
      return last === "changes"
        ? this.write(this.#note)
        : this.events.map((event) => this.send(event));
    }
    const path = pathname.split("/").slice(8).map(decodeURIComponent);
    this.requests.push({ method: request.method ?? "", path, body: await text(request) });
    return response.end(
      JSON.stringify(request.method === "POST" ? "done" : this.#read(last, searchParams)),
    );
  }

  #read(route: string | undefined, query: URLSearchParams): object {
    const value = (data: string): object => ({ data: btoa(data), type: 0 });
    switch (route) {
      case "openapi.json":
        return { paths: { "/objects/{oid}/invokes/add": { post: ADD } } };
      case "calls":
        if (query.get("state") === "finished") return { calls: [] };
        return query.has("cursor") ? { calls: [CALL] } : { calls: [], next_cursor: "more" };
      case CALL.id:
        return CALL;
      case "entries":
        return { entries: [{ key: "orders/1", value: value('{"cents":450}') }] };
      case "objects": {
        const ids = IDS.filter((id) => id.startsWith(query.get("prefix") ?? ""));
        const start = Number(query.get("cursor"));
        const end = start + Number(query.get("limit"));
        const objects = ids
          .slice(start, end)
          .map((id) => ({ object_id: id, version: 1, entry_count: 3 }));
        return { objects, next_cursor: end < ids.length ? String(end) : undefined };
      }
      default:
        return { entries: { note: value(this.#note), orders: value(TABLE_MARKER) } };
    }
  }
}
