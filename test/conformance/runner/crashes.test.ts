// Calls that block, end or fill the process of a real runner.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { afterAll, beforeAll, beforeEach, expect, it } from "@jest/globals";
import { stop } from "esbuild";

import { Crash_Cause } from "#api/gen/oaas-stream_pb.ts";
import * as invoke from "#api/gen/oprc-invoke_pb.ts";
import { SUSPECT_HEADER } from "#api/workload/oaas/calls/suspects.ts";
import { renderFunctionEnv, SERVED_MESSAGE } from "#api/workload/oaas/programs/function.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { waitUntil } from "#test/support/wait.ts";
import { ClientConnection, methodPath, UnaryAnswer } from "#workloads/platform/grpc/index.ts";
import { failureOf } from "#workloads/platform/grpc/failure.ts";
import { checkSource } from "#workloads/runner/check.ts";

import { startProgram, type Program } from "../gateway/support/process.ts";

const SOURCE = `import { method, OaaSObject } from "oaas";
const pause = (ms) => new Promise((done) => setTimeout(done, ms));
const [long, short] = [{ stateless: true }, { stateless: true, timeout: 1000 }];
export default class Bad extends OaaSObject {
  @method(short) loop() { console.error("looping"); for (;;); }
  @method(short) async pattern() { await pause(1); /^(a+)+$/.test("a".repeat(64) + "!"); }
  @method(long) async exit() { await pause(1); process.exit(0); }
  @method(long) buffers() { for (const all = []; ; ) { all.push(Buffer.alloc(1e6, 1)); for (const end = Date.now() + 8; Date.now() < end; ); } }
  @method(long) heap() { for (const all = []; ; ) all.push({ cents: all.length }); }
  @method(long) array() { for (const all = []; ; ) all.push(0); }
  @method(long) async drip() { for (const all = []; ; await pause(5)) all.push(Buffer.alloc(1e6, 1)); }
  @method(long) giant() { Buffer.alloc(1e9, 1); }
  @method({ ...long, timeout: 7000 }) async promises() { for (;;) await null; }
  @method(long) compute(ms) { for (const end = Date.now() + ms; Date.now() < end; ); }
  @method(long) async wait(ms) { console.error("waiting"); await pause(ms); }
  @method(short) async hurry() { console.error("waiting"); await pause(500); await pause(10); }
  @method(short) overrun(ms) { this.compute(ms); }
  @method(long) search(ms) { let count = 0; for (const end = Date.now() + ms; Date.now() < end; ) count += /^(?:a+)+$/.test("a".repeat(22) + "!") + [..."ab ".repeat(1e4).matchAll(/(?:a|b)*? /g)].length % 1e4; return count; }
  @method(long) pid() { return process.pid; }
}
if (process.env.IS_BROKEN) setTimeout(function check() {
  process.listenerCount("SIGTERM") > 0 ? process.exit(7) : setTimeout(check, 10);
});`;
const { BLOCKED, EXITED, MEMORY } = Crash_Cause;
const TEST_MS = 120_000;
const SUSPECT = { headers: { [SUSPECT_HEADER]: "1" } };

let folder: string;
let runner: Program;
let connection: ClientConnection | undefined;

function start(more: Readonly<Record<string, string>> = {}): Promise<Program> {
  const config = { host: "127.0.0.1", port: 0, class: "shop.Bad", odgmService: "127.0.0.1:1" };
  return startProgram("runner", ["serve", folder], SERVED_MESSAGE, {
    ...renderFunctionEnv(config),
    [RUNNER_ENV.gateway]: config.odgmService,
    [RUNNER_ENV.memoryLimitMib]: "384",
    // V8 chooses a young generation of this size in a small container.
    NODE_OPTIONS: "--max-semi-space-size=1",
    ...more,
  });
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "crashes-"));
  await checkSource(SOURCE, "bad.ts", join(folder, "class.mjs"));
  runner = await start();
}, TEST_MS);
// Waits for the process that replaces a lost one, whose last lines have been read by then.
beforeEach(async () => void (await call("compute")), TEST_MS);
afterAll(async () => {
  connection?.destroy();
  await Promise.all([runner.kill(), stop(), rm(folder, { recursive: true })]);
});

/** The payload of the answer, or what the caller learns of the failure. No call is repeated. */
function call(
  fnId: string,
  { argument = 0, timeoutMs = 60_000, headers = {} } = {},
): Promise<unknown> {
  const address = `127.0.0.1:${Number(runner.fields["port"])}`;
  if (connection?.isOpen !== true) connection = new ClientConnection({ address });
  const schema = invoke.ObjectInvocationRequestSchema;
  const request = { clsId: "shop.Bad", fnId, objectId: "eve", payload: Buffer.from(`${argument}`) };
  const message = toBinary(schema, create(schema, request));
  const path = methodPath(invoke.OprcFunction.method.invokeObj);
  return new Promise((resolve) => {
    const answer = new UnaryAnswer((end, bytes) => {
      const { code, message: text, details } = failureOf(end);
      const payload = bytes && fromBinary(invoke.InvocationResponseSchema, bytes).payload;
      if (payload !== undefined) resolve(Buffer.from(payload).toString());
      else resolve({ code, text, maybeSent: end.maybeSent, ...details.crash });
    });
    connection?.call({ path, message, headers, timeoutMs }, answer);
  });
}

/** The next line of the log that contains this text. */
function nextLine(text: string): Promise<string> {
  const { length } = runner.lines;
  const find = () => runner.lines.slice(length).find((line) => line.includes(text));
  return waitUntil(find, { what: text, deadlineMs: 60_000, intervalMs: 5 });
}

it.each([
  ["pattern", BLOCKED, "bad.ts:6"],
  ["exit", EXITED, "bad.ts:7"],
  ["buffers", MEMORY, "bad.ts:8"],
])(
  "names %s, tells a bystander nothing about it, and heals",
  async (name, cause, line) => {
    const bystander = call("wait", { argument: 60_000 });
    await nextLine("waiting");
    const logged = nextLine("the process ends");
    const failure = { code: "FUNCTION_UNAVAILABLE", cause };
    const text = expect.stringMatching(`^${name} of "eve" .* ${line}$`);
    expect(await call(name)).toMatchObject({ ...failure, isCulprit: true, line, text });
    const silent = expect.not.stringMatching(/eve|bad\.ts/);
    expect(await bystander).toMatchObject({ ...failure, isCleared: true, line: "", text: silent });
    expect(JSON.parse(await logged)).toMatchObject({ function: name, object: "eve", line });
    expect(await call("compute")).toBe("null");
  },
  TEST_MS,
);

it(
  "reports a call that arrives during a loop as not sent",
  async () => {
    const looping = call("loop");
    await nextLine("looping");
    expect(await call("compute")).toMatchObject({ maybeSent: false });
    expect(await looping).toMatchObject({ cause: BLOCKED, isCulprit: true, line: "bad.ts:5" });
  },
  TEST_MS,
);

it(
  "ends an endless chain of promises before the caller's deadline",
  async () => {
    const answer = await call("promises", { timeoutMs: 6_000 });
    expect(answer).toMatchObject({ cause: BLOCKED, isCulprit: true });
  },
  TEST_MS,
);

it.each(["heap", "array"])(
  "logs the call that fills the memory with its %s",
  async (name) => {
    const logged = nextLine("the process ends");
    await call(name);
    expect(JSON.parse(await logged)).toMatchObject({
      cause: "memory",
      function: name,
      object: "eve",
    });
  },
  TEST_MS,
);

it(
  "blames no waiting call for memory that grows between awaits, and logs a suspect",
  async () => {
    const logged = nextLine("a suspect");
    const answers = await Promise.all([call("wait", { argument: 60_000 }), call("drip", SUSPECT)]);
    expect(answers).toMatchObject([{ isCulprit: false }, { cause: MEMORY }]);
    expect(JSON.parse(await logged)).toMatchObject({ function: "drip", object: "eve" });
  },
  TEST_MS,
);

it(
  "kills a process in the middle of one giant allocation",
  async () => {
    const logged = nextLine("the process ends");
    expect(await call("giant")).toMatchObject({ maybeSent: true });
    expect(JSON.parse(await logged)).toMatchObject({ cause: "memory" });
    expect(await call("compute")).toBe("null");
  },
  TEST_MS,
);

it(
  "lets a computation outlast an impatient caller, and another call's timeout",
  async () => {
    const pid = await call("pid");
    const answers = [call("hurry"), call("compute", { argument: 3_000, timeoutMs: 500 })];
    expect(await Promise.all(answers)).toMatchObject(["null", { code: "DEADLINE_EXCEEDED" }]);
    expect(await call("pid")).toBe(pid);
  },
  TEST_MS,
);

it(
  "survives samples that interrupt a regular expression, and leaves its results right",
  async () => {
    const pid = await call("pid");
    expect(await call("search", { argument: 5_000 })).toBe("0");
    expect(await call("pid")).toBe(pid);
  },
  TEST_MS,
);

it(
  "makes a timeout retryable if another call has taken the time",
  async () => {
    const late = call("wait", { argument: 60_000, timeoutMs: 4_000 });
    await call("compute", { argument: 2_000 });
    expect(await late).toMatchObject({ cause: BLOCKED, isCulprit: false });
  },
  TEST_MS,
);

it(
  "lets running calls finish after SIGTERM",
  async () => {
    const waiting = call("wait", { argument: 300 });
    await nextLine("waiting");
    const { length } = runner.lines;
    expect(await Promise.all([runner.stop(), waiting])).toEqual([0, "null"]);
    expect(runner.lines.slice(length).join()).not.toContain('"error"');
  },
  TEST_MS,
);

it(
  "ends no block under a debugger, and its process ends with the supervisor",
  async () => {
    runner = await start({ NODE_OPTIONS: "--inspect=127.0.0.1:0" });
    const pid = await call("pid");
    await call("overrun", { argument: 3_000 });
    expect(await call("pid")).toBe(pid);
    const waiting = call("wait", { argument: 30_000 });
    await runner.kill();
    expect(await waiting).toMatchObject({ code: "UNAVAILABLE" });
  },
  TEST_MS,
);

it(
  "gives up after three losses without a call",
  async () => {
    runner = await start({ IS_BROKEN: "1" });
    expect(await runner.exited).toBe(7);
    expect(runner.lines.filter((line) => line.includes(SERVED_MESSAGE))).toHaveLength(3);
  },
  TEST_MS,
);

it(
  "does not start with an invalid memory limit",
  async () => {
    const starting = start({ [RUNNER_ENV.memoryLimitMib]: "1Gi" });
    await expect(starting).rejects.toThrow(/ended with 1 [^]*LIMIT_MIB: "1Gi" is not a number/);
  },
  TEST_MS,
);

it(
  "ends a block at OAAS_BLOCK_SECONDS_MAX, but not a longer wait",
  async () => {
    connection?.destroy();
    await runner.kill();
    runner = await start({ [RUNNER_ENV.blockSecondsMax]: "2" });
    expect(await call("wait", { argument: 2_500 })).toEqual(expect.any(String));
    expect(await call("compute", { argument: 20_000 })).toMatchObject({
      cause: BLOCKED,
      isCulprit: true,
    });
  },
  TEST_MS,
);
