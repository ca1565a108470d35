// The reconciles of an operator, as a collector receives them.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

import { expect, it } from "@jest/globals";

import { parseTracingEnv } from "#api/workload/tracing.ts";
import { traced } from "#controllers/runtime/base/tracing.ts";
import { createJsonLogger, exportSpans } from "#controllers/runtime/index.ts";
import { inShop, WIDGET, widget, widgetWorld } from "#controllers/runtime/testing/widgets.ts";
import { spansIn, type ReceivedSpan } from "#test/support/otel-collector.ts";

it("exports reconciles with their correlation id and requests, and no other requests", async () => {
  const spans: ReceivedSpan[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      spans.push(...spansIn(body));
      response.end("{}");
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = { OTEL_EXPORTER_OTLP_ENDPOINT: endpoint, OTEL_EXPORTER_OTLP_PROTOCOL: "http/json" };
  const lines: string[] = [];
  const log = createJsonLogger("test", "info", { write: (line) => void lines.push(line) });
  const flush = await exportSpans(parseTracingEnv(env, "test"), log);

  const world = widgetWorld();
  const { stop } = world.start();
  const { metadata, ...rest } = widget("w", { text: "a" });
  const id = "order-17".padEnd(10_000, "x");
  const annotations = { "oaas.io/correlation-id": id };
  world.server.userApply(WIDGET, { ...rest, metadata: { ...metadata, annotations } });
  await world.clock.advance(2_000);
  expect(world.server.read(WIDGET, inShop("w"))?.status?.text).toBe("a");
  const work = { name: () => "work", kind: "Internal", attributes: () => ({}) } as const;
  await traced(work, () => Promise.resolve(log.info("inside")));
  await stop();
  await flush();
  server.close().closeAllConnections();

  const roots = spans.filter(({ parentSpanId, name }) => parentSpanId === "" && name !== "work");
  const seen = roots.map(({ name, attributes }) => `${name} ${attributes["oaas.correlation_id"]}`);
  expect([...new Set(seen)]).toEqual([`reconcile widget ${id.slice(0, 1_024)}`]);
  expect(spans.some(({ parentSpanId }) => parentSpanId === roots[0]?.spanId)).toBe(true);
  const { traceId, spanId } = spans.find(({ name }) => name === "work") ?? {};
  expect(JSON.parse(lines.at(-1) ?? "")).toMatchObject({ trace_id: traceId, span_id: spanId });
}, 60_000);
