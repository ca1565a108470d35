// docs/rest.md lists exactly the routes and the error codes that the gateway has.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { GrpcCode, REASON_ROWS } from "#api/workload/reasons.ts";
import type { RestFault, RestRoute } from "#workloads/core/net/rest/index.ts";
import {
  matchRoute,
  restFromCall,
  restFromResponseStatus,
} from "#workloads/core/net/rest/index.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const PAGE = readFileSync(join(ROOT, "docs/rest.md"), "utf8");
const BASE = "/api/class/{cls}";
const METHODS = ["GET", "PUT", "POST", "DELETE"];

/** The base path of each kind of route. A new kind does not compile until it is listed here. */
const BASES: Readonly<Record<RestRoute["kind"], string>> = {
  health: "",
  ready: "",
  openapi: "",
  "package-openapi": "",
  "list-objects": BASE,
  object: BASE,
  entries: BASE,
  entry: BASE,
  file: BASE,
  erasure: BASE,
  "batch-set": BASE,
  "invoke-class": BASE,
  "invoke-object": BASE,
  result: BASE,
  changes: BASE,
  calls: BASE,
  call: BASE,
  "cancel-call": BASE,
  "retry-call": BASE,
  "resume-calls": BASE,
  "interrupt-call": BASE,
  "interrupt-own": BASE,
  watch: BASE,
  "watch-class": BASE,
  feed: BASE,
  presence: BASE,
  stream: BASE,
  "http-class": BASE,
  "http-object": BASE,
};

function routesAt(method: string, path: string): readonly RestRoute[] {
  return ["", BASE].flatMap((base) => {
    const match = matchRoute(method, base + path.replace("{ns}", "default"));
    return match.kind === "route" ? [match.route] : [];
  });
}

function sorted(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)].toSorted();
}

const routeRows = [...PAGE.matchAll(/`(GET|PUT|POST|DELETE) (\/[^`]*)`/g)].map(
  ([, method = "", path = ""]) => ({ method, path }),
);

it("the page has every kind of route", () => {
  const routes = routeRows.flatMap(({ method, path }) => routesAt(method, path));
  expect(sorted(routes.map(({ kind }) => kind))).toEqual(sorted(Object.keys(BASES)));
});

it("the page has every method of its paths, and no route that the gateway lacks", () => {
  const served = routeRows
    .flatMap(({ path }) => METHODS.flatMap((method) => routesAt(method, path)))
    .map(({ verb, kind, template }) => {
      return `${verb.toUpperCase()} ${template.slice(BASES[kind].length)}`;
    });
  expect(sorted(routeRows.map(({ method, path }) => `${method} ${path}`))).toEqual(sorted(served));
});

function faultText({ status, code, retryAfterSeconds }: Omit<RestFault, "message">): string {
  return `${status} ${code}${retryAfterSeconds === undefined ? "" : " with Retry-After"}`;
}

/**
 * Finds the faults that are written literally in the sources of a folder. The helpers `fault` and
 * `invalid` answer 400.
 */
function faultsInSources(folder: string): readonly string[] {
  const call = /\b(?:restFault\(\s*(\d+),|fault\(|invalid\(\s*\w+,)\s*"([A-Z_]+)"/g;
  return readdirSync(join(ROOT, folder))
    .filter((name) => name.endsWith(".ts") && !name.endsWith(".test.ts"))
    .flatMap((name) => [...readFileSync(join(ROOT, folder, name), "utf8").matchAll(call)])
    .map(([, status = "400", code = ""]) => faultText({ status: Number(status), code }));
}

it("the page has every error code with its status and Retry-After, and no others", () => {
  const documented = [...PAGE.matchAll(/^\| (\d{3}) \| (`.*?`) \| (yes )?\|/gm)].flatMap(
    ([, status, codes = "", yes]) =>
      codes.split(", ").map((code) =>
        faultText({
          status: Number(status),
          code: code.replaceAll("`", ""),
          ...(yes === undefined ? {} : { retryAfterSeconds: 1 }),
        }),
      ),
  );
  const translated = [
    ...Object.entries(REASON_ROWS).map(([reason, { code }]) => ({ code, reason })),
    ...Object.values(GrpcCode).map((code) => ({ code, reason: "" })),
  ].map((failure) => restFromCall({ ...failure, message: "" }));
  const ofFunctions = [1, 2, 3, 4].map((status) => restFromResponseStatus(status));
  const answered = [
    ...[...translated, ...ofFunctions].map(faultText),
    ...["workloads/core/net/rest", "workloads/gateway/serve"].flatMap(faultsInSources),
  ];
  expect(sorted(documented)).toEqual(sorted(answered));
});
