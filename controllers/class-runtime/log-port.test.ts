import { expect, it } from "@jest/globals";

import { createLogger } from "#workloads/platform/log/index.ts";

import { kubeLogPort } from "./log-port.ts";

function logOf(...failures: readonly (readonly [string, unknown])[]): string {
  let text = "2026-01-01T00:00:00Z {the author's own output\n";
  const write = (line: string) => void (text += `2026-01-01T00:00:00Z ${line}`);
  const log = createLogger({ service: "class", level: "info", format: "json", write });
  log.warn("a warning", { function: "balance" });
  for (const [name, error] of failures) log.error("function failed", { function: name, error });
  return text;
}

function thrown(message: string): Error {
  const frames = ["parse (/compiled/node_modules/a/index.js:1:2)", "f (/compiled/wallet.ts:7:11)"];
  const stack = [`TypeError: ${message}`, ...frames].join("\n    at ");
  return Object.assign(new TypeError(message), { stack });
}

async function found(...logs: readonly (string | Error)[]): Promise<string | undefined> {
  const port = kubeLogPort({
    getLog: ({ name }) => {
      const log = logs[Number(name)] ?? "";
      return log instanceof Error ? Promise.reject(log) : Promise.resolve(log);
    },
  });
  const pods = Object.keys(logs);
  await port.call({ kind: "logs", key: "k", namespace: "n", pods }, new AbortController().signal);
  return port.exceptions("k");
}

it("names the last exception and line of each method, the most frequent method first", async () => {
  const first = logOf(["pay", "a text"], ["credit", thrown("early")]);
  expect(await found(first, new Error("gone"), logOf(["credit", thrown("no\nrate")]))).toBe(
    "credit: TypeError: no rate (wallet.ts:7); pay: a text",
  );
});

it("takes the line of a wrapped error from its cause", async () => {
  const error = new Error("step failed", { cause: thrown("no rate") });
  expect(await found(logOf(["ship", error]))).toBe("ship: Error: step failed (wallet.ts:7)");
});

it("fits the field of the status", async () => {
  const long = ["a", "b", "c", "d"].map((x) => [x.repeat(500), thrown(x.repeat(9_000))] as const);
  expect((await found(logOf(...long)))?.length).toBeLessThanOrEqual(1_024);
});

it("tells a log without errors from one that cannot be read", async () => {
  expect(await found(logOf())).toBeUndefined();
  expect(await found(new Error("forbidden"))).toContain("unreadable: forbidden");
});
