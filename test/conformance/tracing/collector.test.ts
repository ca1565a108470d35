// Real processes export their spans to a real OpenTelemetry Collector, over all three transports.
import { randomBytes } from "node:crypto";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { renderTracingEnv, type OtlpProtocol } from "#api/workload/tracing.ts";
import type { OtelCollector, ReceivedSpan } from "#test/support/otel-collector.ts";
import { startCollector } from "#test/support/otel-collector.ts";
import { waitUntil } from "#test/support/wait.ts";

import { clearAll, scratch } from "../odgm/support/odgm-process.ts";
import { Shop } from "./shop.ts";

const PATIENT = { deadlineMs: 30_000, intervalMs: 50 };
const QUICK = { OTEL_BSP_SCHEDULE_DELAY: "20", OTEL_EXPORTER_OTLP_TIMEOUT: "1500" };
const CALLER_SPAN = "b7ad6b7169203331";

const shop = new Shop();
let collector: OtelCollector;

/**
 * Returns a pod's environment as the operator renders it. No pod samples by itself, so each span is
 * sampled because of its parent.
 */
function podEnv(service: string, protocol: OtlpProtocol): Record<string, string> {
  const resourceAttributes = [{ name: "team", value: "a,b=c" }];
  const rendered = renderTracingEnv(
    { enabled: true, samplingRatio: "0", resourceAttributes },
    { endpoint: collector.httpUrl, protocol, isDefault: false },
    { service, namespace: "shop" },
  );
  return { ...rendered, ...QUICK };
}

beforeAll(async () => {
  collector = await startCollector(scratch());
  await shop.start({
    gateway: {
      ...QUICK,
      OTEL_EXPORTER_OTLP_ENDPOINT: collector.grpcUrl,
      OTEL_EXPORTER_OTLP_PROTOCOL: "grpc",
      OTEL_TRACES_SAMPLER: "parentbased_always_off",
    },
    data: (cls) => podEnv(`${cls}-data`, "http/protobuf"),
    runner: (cls) => podEnv(cls, "http/json"),
    samplingRatios: { "shop.Order": 1 },
  });
}, 900_000);

afterAll(async () => {
  await shop.close();
  await collector?.stop();
  await clearAll();
});

/**
 * Each span of a trace as the names from its root down to it; undefined while one lacks a parent.
 */
function pathsOf(traceId: string): readonly string[] | undefined {
  const spans = collector.spans().filter((span) => span.traceId === traceId);
  const byId = new Map(spans.map((span) => [span.spanId, span]));
  const isRoot = ({ parentSpanId }: ReceivedSpan): boolean =>
    ["", CALLER_SPAN].includes(parentSpanId);
  if (!spans.every((span) => isRoot(span) || byId.has(span.parentSpanId))) return undefined;
  const pathOf = (span: ReceivedSpan): string => {
    const parent = byId.get(span.parentSpanId);
    const own = `${span.resource["service.name"] ?? ""}: ${span.name}`;
    return parent === undefined ? own : `${pathOf(parent)} > ${own}`;
  };
  return spans.map(pathOf);
}

/** Waits until the trace is connected and has, for each list, a path with these parts in order. */
async function expectPaths(traceId: string, wanted: readonly (readonly string[])[]): Promise<void> {
  const missing = (): readonly string[] => {
    const paths = pathsOf(traceId) ?? [];
    const patterns = wanted.map((parts) => parts.join(".* > .*"));
    return patterns.filter((pattern) => !paths.some((path) => new RegExp(pattern).test(path)));
  };
  await waitUntil(() => missing().length === 0, { what: "the trace", ...PATIENT }).catch(
    (cause: unknown) => {
      const paths = pathsOf(traceId) ?? ["(a span lacks its parent)"];
      throw new Error(["missing:", ...missing(), "received:", ...paths].join("\n"), { cause });
    },
  );
}

/** Calls a method within a new trace of the caller, and returns the id of that trace. */
async function callIn(flags: string, ...[cls, id, method, more]: Parameters<Shop["call"]>) {
  const traceId = randomBytes(16).toString("hex");
  const traceparent = `00-${traceId}-${CALLER_SPAN}-${flags}`;
  await (await shop.call(cls, id, method, { ...more, traceparent })).arrayBuffer();
  return traceId;
}

function spanWhere(matches: (span: ReceivedSpan) => boolean): Promise<ReceivedSpan> {
  return waitUntil(() => collector.spans().find(matches), { what: "a span", ...PATIENT });
}

describe("a collector", () => {
  it("receives a macro over three classes as one connected trace", async () => {
    const answer = await shop.call("shop.Order", "o1", "checkout");
    expect([answer.status, await answer.text()]).toEqual([200, expect.any(String)]);
    const root = await spanWhere(
      ({ name, parentSpanId }) => name === "invoke shop.Order/checkout" && parentSpanId === "",
    );
    const macro = ["^gateway: invoke shop.Order/checkout", "Order-data: macro shop.Order/checkout"];
    const reserve = [...macro, "step reserve", "gateway", "Stock-data: call shop.Stock/reserve"];
    await expectPaths(root.traceId, [
      [...macro, "step count", "Order: method shop.Order/add"],
      [...macro, "step count", "trigger Created shop.Order", "method shop.Order/heard"],
      [...reserve, "Stock: method", "Stock: step ask", "gateway", "method shop.Mail/look"],
      [...reserve, "Stock-data: send from shop.Stock", "gateway", "method shop.Order/look"],
      [...reserve, "trigger Created shop.Stock", "method shop.Stock/heard"],
      [...macro, "step reserve", "trigger Completed shop.Stock", "method shop.Stock/heard"],
      [...macro, "step notify", "call shop.Mail/add", "trigger Created", "shop.Mail/heard"],
    ]);
    const spans = collector.spans().filter(({ traceId }) => traceId === root.traceId);
    expect(spans.filter(({ parentSpanId }) => parentSpanId === "")).toEqual([root]);
    // A new Raft group may refuse an attempt, and Mst refuses the one with an idempotency key.
    const errors = new Set(spans.flatMap(({ attributes }) => attributes["error.type"] ?? []));
    expect(["SHARD_NOT_READY", "UNSUPPORTED"]).toEqual(expect.arrayContaining([...errors]));
    expect(root.attributes).toMatchObject({ "oaas.class": "shop.Order", "oaas.object": "o1" });

    const look = await spanWhere(({ name }) => name === "method shop.Mail/look");
    expect(look.resource).toMatchObject({ "k8s.namespace.name": "shop", team: "a,b=c" });
    const line = shop.runners.get("shop.Mail")?.lines.find((one) => one.includes('"looked"'));
    expect(JSON.parse(line ?? "")).toMatchObject({ trace_id: root.traceId, span_id: look.spanId });
  }, 60_000);

  it("gets each trigger of concurrent writes to one Raft object in the trace of its write", async () => {
    const calls = Array.from({ length: 8 }, () => callIn("01", "shop.Stock", "hot", "add"));
    for (const traceId of await Promise.all(calls)) {
      await expectPaths(traceId, [["Stock-data: invoke", "trigger", "method shop.Stock/heard"]]);
      expect(pathsOf(traceId)?.filter((path) => /trigger \S+ \S+$/.test(path))).toHaveLength(1);
    }
  }, 60_000);

  it("gets every attempt of a queued call in the trace that queued it", async () => {
    const traceId = await callIn("01", "shop.Order", "f", "flaky", { prefer: "respond-async" });
    const attempt = (number: string): Promise<ReceivedSpan> =>
      spanWhere((span) => span.traceId === traceId && span.attributes["oaas.attempt"] === number);
    expect([(await attempt("1")).isError, (await attempt("2")).isError]).toEqual([true, false]);
    const lines = shop.data.get("shop.Order")?.log().split("\n");
    expect(lines?.find((one) => one.includes("will be retried"))).toContain(`trace_id=${traceId}`);
  }, 60_000);

  it("gets the kind of an error without its text, and nothing of an unsampled trace", async () => {
    const unsampled = await callIn("00", "shop.Order", "quiet", "checkout");
    await shop.call("shop.Stock", "quiet", "add");
    const traceId = await callIn("01", "shop.Order", "r", "refuse");
    await expectPaths(traceId, [["gateway", "method shop.Order/refuse"]]);
    const spans = collector.spans();
    const failed = spans.filter((span) => span.traceId === traceId && span.isError);
    expect(failed.map(({ attributes }) => attributes["error.type"])).toEqual(
      Array.from({ length: 4 }, () => "APP_ERROR"),
    );
    expect(JSON.stringify(spans)).not.toContain("a secret");
    expect(pathsOf(unsampled)).toEqual([]);
    expect(spans.filter(({ attributes }) => attributes["oaas.object"] === "quiet")).toEqual([]);
  }, 60_000);

  it("that is down fails no call and no shutdown", async () => {
    await collector.stop();
    const { gateway } = shop;
    const data = shop.data.get("shop.Order");
    const logs = (): readonly string[] => [gateway?.lines.join("\n") ?? "", data?.log() ?? ""];
    let count = 0;
    const addUntilLogged = async (): Promise<boolean> => {
      count += 1;
      const answer = await shop.call("shop.Order", "down", "add");
      expect(await answer.text()).toBe(String(count));
      return logs().every((log) => log.includes("spans are dropped"));
    };
    await waitUntil(addUntilLogged, { what: "the warnings", ...PATIENT });
    await addUntilLogged();
    data?.kill("SIGTERM");
    expect(await Promise.all([gateway?.stop(), data?.ended.then(({ code }) => code)])).toEqual([
      0, 0,
    ]);
  }, 60_000);
});
