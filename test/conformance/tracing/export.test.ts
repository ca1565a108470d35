// Tests the cost of tracing while it is off, and while its collector does not answer.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

import { afterAll, expect, it } from "@jest/globals";

import { spansIn, type ReceivedSpan } from "#test/support/otel-collector.ts";
import { waitUntil } from "#test/support/wait.ts";
import { silentLogger } from "#workloads/platform/index.ts";
import { startSpan, startTracing } from "#workloads/platform/tracing/index.ts";

import { startGatewayProgram, startProgram } from "../gateway/support/process.ts";
import { clearAll, scratch, standaloneArgs, startOdgm } from "../odgm/support/odgm-process.ts";

const HOOK = `import { registerHooks } from "node:module";
registerHooks({ resolve(name, context, next) {
  if (name.startsWith("@opentelemetry/") && name !== "@opentelemetry/api") throw new Error("SDK " + name);
  return next(name, context);
} });`;
/** Makes loading the SDK throw. The API package is left alone, because prom-client imports it. */
const WITHOUT_SDK = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(HOOK)}` };

afterAll(clearAll);

it("loads the SDK only where a collector is named, and serves even if that fails", async () => {
  const odgm = await startOdgm({
    args: standaloneArgs(scratch(), [{ name: "a.B" }]),
    env: WITHOUT_SDK,
  });
  const args = ["--odgm", odgm.at("grpc")];
  const named = { ...WITHOUT_SDK, OTEL_EXPORTER_OTLP_ENDPOINT: "http://127.0.0.1:1" };
  const local = { ...WITHOUT_SDK, HTTP_HOST: "127.0.0.1", HTTP_PORT: "0" };
  const programs = await Promise.all([
    startGatewayProgram(args, WITHOUT_SDK),
    startProgram("sdk/samples/echo", [], "functions are served", local),
    startGatewayProgram(args, named),
  ]);
  await Promise.all(programs.map((program) => program.stop()));
  const logs = [odgm.log(), ...programs.map(({ lines }) => lines.join("\n"))];
  expect(logs.map((log) => log.includes("SDK @opentelemetry"))).toEqual([
    false,
    false,
    false,
    true,
  ]);
}, 60_000);

it("keeps one batch and one queue of short spans while the collector does not answer", async () => {
  const received: ReceivedSpan[] = [];
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  const server = createServer((request, response) => {
    void text(request).then(async (body) => {
      received.push(...spansIn(body));
      await released;
      response.end("{}");
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = { OTEL_EXPORTER_OTLP_ENDPOINT: endpoint, OTEL_EXPORTER_OTLP_PROTOCOL: "http/json" };
  const [flush] = await startTracing(env, "test", silentLogger);
  const long = "x".repeat(10_000);
  for (let count = 0; count < 20_000; count += 1) {
    startSpan({ name: long, kind: "Server", parent: undefined, attributes: { long } }).end();
  }
  release();
  await waitUntil(() => received.length >= 512 + 2048, { what: "the queue", deadlineMs: 30_000 });
  await flush?.run();
  server.close().closeAllConnections();
  expect(received.length).toBe(512 + 2048);
  expect([received[0]?.name.length, received[0]?.attributes["long"]?.length]).toEqual([256, 256]);
}, 60_000);

it.each([
  { sampler: "always_off", ratio: 1, flags: undefined, want: "00" },
  { sampler: "parentbased_always_off", ratio: 1, flags: undefined, want: "01" },
  { sampler: "parentbased_always_on", ratio: 0, flags: "01", want: "01" },
  { sampler: "traceidratio", ratio: 0, flags: "01", want: "00" },
  { sampler: "traceidratio", ratio: undefined, flags: "00", want: "01" },
])("samples by the process, the class and the caller: %j", async (given) => {
  const { sampler, ratio, flags, want } = given;
  const server = createServer((_request, response) => response.end());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = { OTEL_EXPORTER_OTLP_ENDPOINT: endpoint, OTEL_TRACES_SAMPLER: sampler };
  const [flush] = await startTracing(env, "test", silentLogger);
  const parent = flags && `00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-${flags}`;
  const { traceparent } = startSpan({ name: "call", kind: "Server", parent, ratio });
  await flush?.run();
  server.close().closeAllConnections();
  expect(traceparent.slice(-2)).toBe(want);
});
