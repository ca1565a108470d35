// Loads the routing table from routes.json at startup, and again whenever the file's text changes.
// A mounted ConfigMap is replaced by a symbolic link, so the text is compared instead of watching
// an inode. A file that is missing or malformed changes nothing, and a malformed class is left out.
import { readFile } from "node:fs/promises";

import { fromJson, type JsonObject, type JsonValue } from "@bufbuild/protobuf";

import { errorMessage, type Logger } from "#api/base/index.ts";
import type { ClsRouting, IssuerRoute } from "#api/gen/oprc-route_pb.ts";
import { ClsRoutingSchema, ClsRoutingTableSchema } from "#api/gen/oprc-route_pb.ts";

import type { RouteTable } from "./table.ts";

const POLL_MS = 2000;

/** Parses a routes.json (proto3-JSON of oprc.ClsRoutingTable). Throws if it is malformed. */
export function parseRoutes(text: string): readonly ClsRouting[] {
  return parseTable(text, (_, cause) => {
    throw cause;
  }).entries;
}

const IGNORE_UNKNOWN = { ignoreUnknownFields: true };

/**
 * Decodes each class separately, so that a malformed class is only left out. Throws if another part
 * of the file is malformed.
 */
function parseTable(
  text: string,
  onMalformed: (name: string, cause: unknown) => void,
): { readonly entries: readonly ClsRouting[]; readonly issuers: readonly IssuerRoute[] } {
  // JSON.parse returns only JSON values, so the cast is safe.
  const json = JSON.parse(text) as JsonValue;
  if (!isObject(json)) throw new TypeError("the routes are not a JSON object");
  const { clss: listed, ...rest } = json;
  const classes = listed ?? [];
  if (!Array.isArray(classes)) throw new TypeError('"clss" is not a list');
  const { issuers } = fromJson(ClsRoutingTableSchema, rest, IGNORE_UNKNOWN);
  const entries = classes.flatMap((one) => {
    try {
      return [fromJson(ClsRoutingSchema, one, IGNORE_UNKNOWN)];
    } catch (cause: unknown) {
      onMalformed(isObject(one) && typeof one["name"] === "string" ? one["name"] : "", cause);
      return [];
    }
  });
  return { entries, issuers };
}

function isObject(value: JsonValue): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Keeps a routing table synchronized with a file. */
export class FileSource {
  readonly #path: string;
  readonly #table: RouteTable;
  readonly #log: Logger;
  #text: string | undefined;
  #complaint: string | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(path: string, table: RouteTable, log: Logger) {
    this.#path = path;
    this.#table = table;
    this.#log = log;
  }

  /** Reads the file once, and then polls it. */
  async start(): Promise<void> {
    await this.read();
    this.#timer = setInterval(() => void this.read(), POLL_MS);
    this.#timer.unref();
  }

  /** Stops polling. */
  stop(): void {
    clearInterval(this.#timer);
  }

  /** Reads the file now. An error is logged when it first occurs, and never thrown. */
  async read(): Promise<void> {
    try {
      const text = await readFile(this.#path, "utf8");
      if (text === this.#text) return;
      const { entries, issuers } = parseTable(text, (name, cause) => {
        this.#log.warn("a route was refused", {
          class: name,
          source: "file",
          problem: errorMessage(cause),
        });
      });
      this.#text = text;
      this.#complaint = undefined;
      this.#table.loadFile(entries, issuers);
      this.#log.info("routes were read", { path: this.#path, classes: entries.length });
    } catch (cause: unknown) {
      const complaint = errorMessage(cause);
      if (complaint === this.#complaint) return;
      this.#complaint = complaint;
      this.#log.warn("routes were not read", { path: this.#path, error: complaint });
    }
  }
}
