// Checks that the OpenAPI document and the router have the same routes.
import { readFileSync } from "node:fs";

import { expect, it } from "@jest/globals";

import { REASON_ROWS } from "#api/workload/reasons.ts";

import { matchRoute } from "../rest/index.ts";
import { renderGatewayDocument } from "./gateway-document.ts";

const document = renderGatewayDocument();
const operations = Object.entries(document.paths).flatMap(([path, verbs]) =>
  Object.entries(verbs).map(([verb, one]) => ({ ...one, name: `${verb.toUpperCase()} ${path}` })),
);
const documented = operations.map(({ name }) => name).sort();

function read(path: string): string {
  return readFileSync(new URL(path, import.meta.url), "utf8");
}

/**
 * The router is code, so its routes are found by trying paths: every prefix of a documented path,
 * followed by up to two words from the strings in the router's source and a variable.
 */
function* candidates(): Iterable<string> {
  const strings = read("../rest/routes.ts").match(/(?<=")[a-z/][a-z0-9./-]*(?=")/g) ?? [];
  const words = [...new Set(["0", ...strings.flatMap((text) => text.split("/"))])].filter(Boolean);
  const prefixes = Object.keys(document.paths).flatMap((path) => {
    const segments = path.replace(/\{\w+\}/g, "0").split("/");
    return segments.map((_segment, at) => segments.slice(0, at + 1).join("/"));
  });
  for (const prefix of new Set(prefixes)) {
    const paths = words.map((word) => `${prefix}/${word}`);
    yield* paths;
    // All base paths share the code that matches the rest of the path, so the full search runs for
    // only one of them.
    if (/namespaces\/0\/class|class\/0\/0/.test(prefix)) continue;
    for (const word of words) yield* paths.flatMap((at) => [`${at}/${word}`, `${at}/0/${word}`]);
  }
}

it("has exactly the routes of the router, except those that a method defines", () => {
  const routed = new Set<string>();
  for (const path of candidates()) {
    const probe = matchRoute("OPTIONS", path);
    if (probe.kind === "fault" && probe.fault.status === 404) continue;
    for (const method of ["GET", "PUT", "POST", "DELETE", "PATCH"]) {
      const match = matchRoute(method, path);
      if (match.kind === "route" && !match.route.kind.startsWith("http-"))
        routed.add(`${method} ${match.route.template}`);
    }
  }
  expect(documented).toEqual([...routed].sort());
}, 60_000);

it("has the status of every error that a client can receive", () => {
  const statuses = new Set(operations.flatMap(({ responses }) => Object.keys(responses)));
  const missing = Object.values(REASON_ROWS).filter(({ http }) => !statuses.has(String(http)));
  // The status 499 appears only in metrics, because its client has already disconnected.
  expect(missing.filter(({ http }) => Number(http) !== 499)).toEqual([]);
});

it("has unique operation ids, and refers to exactly its components", () => {
  expect(new Set(operations.map(({ operationId }) => operationId)).size).toBe(operations.length);
  const defined = (["schemas", "parameters", "responses"] as const).flatMap((kind) =>
    Object.keys(document.components[kind]).map((name) => `#/components/${kind}/${name}`),
  );
  expect(new Set(JSON.stringify(document).match(/(?<="\$ref":")[^"]+/g))).toEqual(new Set(defined));
});
