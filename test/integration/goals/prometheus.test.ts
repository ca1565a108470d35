// Tests the figures of classes from a real Prometheus, and the messages for a Prometheus that
// answers incorrectly.
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { figuresOf, takeSnapshot } from "#operators/oaas/goals/figures.ts";
import { queryOf } from "#operators/oaas/goals/prometheus.ts";

import { startService, type RunningService } from "../../support/services/index.ts";
import { waitUntil } from "../../support/wait.ts";
import { Exporter } from "./exporter.ts";

const FIGURES = { what: "figures of the load", deadlineMs: 30_000 };
const never = new AbortController().signal;

describe("a Prometheus", () => {
  const of = { namespace: "shop", class: "shop.Cart", function: "add" };
  const exporter = new Exporter({ ...of, pods: ["add-1"], revision: "abc" });
  let service: RunningService;

  beforeAll(async () => {
    const config = Exporter.configOf(await exporter.listen());
    service = await startService("prometheus", { config });
  }, 300_000);

  afterAll(async () => {
    await service.stop();
    await exporter.close();
  });

  it("answers with the figures of each function and pod", async () => {
    exporter.load = { okRps: 80, failedRps: 20, slowShare: 0.5, inFlight: 7, cpuCores: 0.2 };
    const query = queryOf(`${service.url}/`);
    const figures = await waitUntil(async () => {
      const found = figuresOf(await takeSnapshot(query, 1, never), of);
      // The series are only seconds old, so their rate over a minute is proportionally lower.
      const { okRps = 0 } = found.calls.get("add") ?? {};
      return okRps > 2 ? found : undefined;
    }, FIGURES);
    const calls = figures.calls.get("add");
    expect(calls).toMatchObject({ refusedRps: 0, inFlight: 7, backgroundDelayMs: 1_500 });
    expect((calls?.backgroundRps ?? 0) / (calls?.okRps ?? 0)).toBeCloseTo(1, 0);
    const { latest, short, long } = figures.runs?.get("add") ?? {};
    for (const runs of [latest, short, long]) {
      expect((runs?.get("abc")?.ok ?? 0) / (runs?.get("abc")?.failed ?? 0)).toBeCloseTo(4, 0);
      expect(runs?.get("")).toMatchObject({ failed: 0 });
    }
    const { ok = 0, failed = 0, seconds = 0 } = latest?.get("abc") ?? {};
    expect(seconds / (ok + failed) / 0.03).toBeCloseTo(1, 0);
    expect((calls?.okRps ?? 0) / (calls?.failedRps ?? 0)).toBeCloseTo(4, 0);
    expect((calls?.slowRps ?? 0) / (calls?.okRps ?? 0)).toBeCloseTo(0.5, 1);
    expect(calls?.availability).toBeCloseTo(0.8, 1);
    expect(calls?.latencyMs).toBeGreaterThan(100);
    expect(calls?.latencyMs).toBeLessThanOrEqual(250);
    expect(figures.pods.get("add-1")?.cpuMillicores).toBeGreaterThan(0);
    expect(figures.pods.get("add-1")?.memoryBytes).toBe(52_428_800);
    expect(figuresOf(await takeSnapshot(query, 1, never), { ...of, class: "x.Y" }).calls.size).toBe(
      0,
    );
  });

  it("tells its scrape interval, and only the series of the cluster", async () => {
    const ofJob = (value: string) =>
      takeSnapshot(queryOf(service.url), 1, never, { name: "job", value });
    const own = await waitUntil(async () => {
      const snapshot = await ofJob("test");
      // A busy machine may miss a scrape.
      return Math.abs((snapshot.scrapeMs ?? 0) / 250 - 1) < 0.5 ? snapshot : undefined;
    }, FIGURES);
    expect([own.calls.size, own.pods.size]).toEqual([1, 1]);
    const other = await ofJob('other"} or up{a="\\');
    expect([other.calls.size, other.pods.size, other.scrapeMs]).toEqual([0, 0, undefined]);
  });

  it("says what is wrong with an expression", async () => {
    await expect(queryOf(service.url)("sum(", never)).rejects.toThrow(
      /^Prometheus at http:\/\/127\.0\.0\.1:\d+: .*parse error/,
    );
  });
});

describe("an address that is no Prometheus", () => {
  const answer =
    (status: number, body: string, headers = {}): RequestListener =>
    (_request, response) =>
      void response.writeHead(status, headers).end(body);

  it.each<{ readonly name: string; readonly listener: RequestListener; readonly told: string }>([
    {
      name: "a web page",
      listener: answer(200, "<html>"),
      told: "the answer is not that of Prometheus's HTTP API",
    },
    { name: "an error", listener: answer(503, "down"), told: "status 503: down" },
    {
      name: "a redirect",
      listener: answer(302, "", { location: "http://elsewhere/" }),
      told: "it redirects to http://elsewhere/; name that one",
    },
    {
      name: "an endless answer",
      listener: answer(200, "x".repeat(5_000)),
      told: "the answer is larger than 1000 bytes",
    },
    { name: "silence", listener: () => undefined, told: "no answer within 300 ms" },
  ])("is told by its address: $name", async ({ listener, told }) => {
    const server = createServer(listener);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const query = queryOf(url, undefined, { timeoutMs: 300, bytesMax: 1_000 });
    await expect(query("up", never)).rejects.toThrow(`Prometheus at ${url}: ${told}`);
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
    await expect(query("up", never)).rejects.toThrow("ECONNREFUSED");
  });
});
