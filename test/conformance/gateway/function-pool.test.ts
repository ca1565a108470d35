// Tests how calls of a stateless function spread over connections, because Kubernetes balances
// connections.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";

import { create, toBinary } from "@bufbuild/protobuf";
import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import { InvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import {
  FUNCTION_PRE_STOP_SECONDS,
  functionGraceSeconds,
} from "#api/workload/oaas/programs/function.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { FunctionCall, FunctionPoolLimits } from "#workloads/platform/functions/index.ts";
import { FUNCTION_POOL_LIMITS, FunctionPool } from "#workloads/platform/functions/index.ts";
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { notNow } from "#workloads/sdk/errors.ts";
import { serveFunctions, type FunctionServer } from "#workloads/sdk/index.ts";

let functions: FunctionServer;
let proxy: Server;
let pool: FunctionPool;
let open: Set<Socket>;
let deafProcess: ChildProcess | undefined;
let accepted = 0;
let crashes = 0;
let gates: (() => void)[] = [];

beforeEach(async () => {
  accepted = 0;
  crashes = 0;
  gates = [];
  open = new Set();
  const held = (): Promise<object> =>
    new Promise((resolve) => {
      gates.push(() => resolve({}));
    });
  const crash = (): never => {
    crashes += 1;
    throw notNow("the process ends", { details: { crash: { isCulprit: true } } });
  };
  functions = await serveFunctions(
    { crash, held },
    { host: "127.0.0.1", port: 0, log: silentLogger, revision: "v2" },
  );
  proxy = createServer((socket) => {
    accepted += 1;
    open.add(socket);
    const inner = connect(functions.port, "127.0.0.1");
    socket.pipe(inner).pipe(socket);
    const end = (): void => {
      open.delete(socket);
      socket.destroy();
      inner.destroy();
    };
    for (const each of [socket, inner]) each.on("error", end).on("close", end);
  });
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", () => resolve()));
});

afterEach(async () => {
  pool.close();
  deafProcess?.kill("SIGKILL");
  for (const socket of open) socket.destroy();
  await new Promise((resolve) => proxy.close(resolve));
  await functions.close(0);
});

function start(limits: Partial<FunctionPoolLimits>): void {
  pool = new FunctionPool({ ...FUNCTION_POOL_LIMITS, turnMs: Infinity, ...limits });
}

const request = toBinary(
  InvocationRequestSchema,
  create(InvocationRequestSchema, { clsId: "c", fnId: "held" }),
);

function call(more: Partial<FunctionCall> = {}): Promise<string> {
  const { port } = proxy.address() as AddressInfo;
  return new Promise((resolve) => {
    pool.call(
      {
        url: `http://127.0.0.1:${port}`,
        method: "invokeFn",
        request,
        timeoutMs: 20_000,
        ...more,
      },
      (result) => resolve(result instanceof GrpcFailure ? result.code : "done"),
    );
  });
}

it.each<Partial<FunctionCall>>([
  {},
  { concurrencyMax: 1 },
  { route: { timeoutMs: 0, wakeTimeoutMs: 1_000 } },
])("learns the revision of a pod that never answers, with %j", async (more) => {
  start({});
  const url = `http://127.0.0.1:${functions.port}`;
  const ended = await new Promise((resolve) => {
    pool.call({ url, method: "invokeFn", request, timeoutMs: 1_500, ...more }, (...all) =>
      resolve(all),
    );
  });
  expect(ended).toMatchObject([{ code: "DEADLINE_EXCEEDED" }, true, "v2"]);
});

const BACKLOG = 16;
/**
 * A script that listens without accepting until it reads a port number. It then forwards its
 * connections to that port.
 */
const DEAF = `
const [fs, net] = [require("node:fs"), require("node:net")];
const text = Buffer.alloc(5);
let port;
const server = net.createServer((socket) => {
  const inner = net.connect(port, "127.0.0.1");
  for (const each of [socket, inner]) each.on("error", () => each.destroy());
  socket.pipe(inner).pipe(socket);
});
server.listen({ port: 0, host: "127.0.0.1", backlog: ${BACKLOG} }, () => {
  fs.writeSync(1, String(server.address().port));
  port = Number(text.toString("utf8", 0, fs.readSync(0, text)));
  if (port === 0) process.exit();
});`;

/** Opens a port at which connection attempts hang, as they do at a pod that has just gone. */
async function startDeaf(): Promise<{ readonly port: number; forwardTo(server: Server): void }> {
  const child = spawn(process.execPath, ["-e", DEAF], { stdio: ["pipe", "pipe", "inherit"] });
  deafProcess = child;
  const [text] = (await once(child.stdout, "data")) as [Buffer];
  const port = Number(text.toString());
  // Linux queues one connection more than the backlog.
  for (let queued = 0; queued <= BACKLOG; queued += 1) {
    const socket = connect(port, "127.0.0.1").on("error", () => undefined);
    open.add(socket);
    await once(socket, "connect");
  }
  return {
    port,
    forwardTo: (server) => void child.stdin.end(String((server.address() as AddressInfo).port)),
  };
}

/** Returns the local ports of the connections to this port that are still being established. */
function beingMade(port: number): readonly string[] {
  const to = `:${port.toString(16).toUpperCase().padStart(4, "0")} 02 `;
  const lines = readFileSync("/proc/net/tcp", "utf8").split("\n");
  // A line begins with its number, which is padded with spaces only while it is below 1000.
  return lines.filter((line) => line.includes(to)).map((line) => line.trim().split(" ")[1] ?? "");
}

function arrived(count: number): Promise<unknown> {
  return waitUntil(() => gates.length === count, { what: `${count} calls`, deadlineMs: 10_000 });
}

describe("FunctionPool", () => {
  it("spreads calls over several connections, and no more than its limit", async () => {
    start({ connectionsMax: 3 });
    const calls = Array.from({ length: 9 }, () => call());
    await arrived(9);
    expect(accepted).toBe(3);
    for (const gate of gates) gate();
    expect(await Promise.all(calls)).toEqual(Array.from({ length: 9 }, () => "done"));
  });

  it("gives each concurrent slow call a connection, so that many pods get calls", async () => {
    start({});
    const calls = Array.from({ length: 40 }, () => call());
    await arrived(40);
    expect(accepted).toBe(40);
    for (const gate of gates) gate();
    await Promise.all(calls);
  });

  it("keeps to one connection while one call at a time is made", async () => {
    start({});
    for (let count = 1; count <= 3; count += 1) {
      const one = call();
      await arrived(count);
      gates[count - 1]?.();
      expect(await one).toBe("done");
    }
    expect(accepted).toBe(1);
  });

  it("turns to new connections with age, and cuts no call for it", async () => {
    start({ ageMaxMs: 1 });
    const first = call();
    await arrived(1);
    const second = call();
    await arrived(2);
    expect(accepted).toBe(2);
    gates[1]?.();
    gates[0]?.();
    expect(await Promise.all([first, second])).toEqual(["done", "done"]);
    const third = call();
    await arrived(3);
    gates[2]?.();
    expect(await third).toBe("done");
    await waitUntil(() => open.size <= 1, { what: "old connections closing", deadlineMs: 10_000 });
  });

  it("replaces one connection a second, so that a canary gets its share of calls", async () => {
    let nowMs = Math.ceil(performance.now());
    const clock = jest.spyOn(performance, "now").mockImplementation(() => nowMs);
    pool = new FunctionPool();
    try {
      for (let count = 1; count <= 12; count += 1, nowMs += 250) {
        const one = call();
        await arrived(count);
        gates[count - 1]?.();
        expect(await one).toBe("done");
      }
    } finally {
      clock.mockRestore();
    }
    expect(accepted).toBe(3);
  });

  it("refuses calls over its limit instead of queueing them", async () => {
    start({ callsMax: 1 });
    const first = call();
    await arrived(1);
    expect(await call()).toBe("OVERLOADED");
    gates[0]?.();
    expect(await first).toBe("done");
  });

  it("lets calls over their own limit wait for their turn, and refuses them in time", async () => {
    start({});
    const first = call({ concurrencyMax: 1 });
    const second = call({ concurrencyMax: 1 });
    expect(await call({ concurrencyMax: 1, timeoutMs: 200 })).toBe("FUNCTION_BUSY");
    expect(gates).toHaveLength(1);
    gates[0]?.();
    expect(await first).toBe("done");
    await arrived(2);
    gates[1]?.();
    expect(await second).toBe("done");
  });

  it("gives the place of a cancelled call to the next one", async () => {
    start({});
    const { port } = proxy.address() as AddressInfo;
    const held = { url: `http://127.0.0.1:${port}`, method: "invokeFn", request } as const;
    const cancels = [1, 2].map(() =>
      pool.call({ ...held, timeoutMs: 20_000, concurrencyMax: 1 }, () => undefined),
    );
    await arrived(1);
    const third = call({ concurrencyMax: 1 });
    for (const cancel of cancels.toReversed()) cancel();
    await arrived(2);
    gates[1]?.();
    expect(await third).toBe("done");
  });

  it.each([
    ["Grpc", 3_000, "FUNCTION_UNAVAILABLE"],
    ["Http", 3_000, "FUNCTION_UNAVAILABLE"],
    ["Grpc", 100, "DEADLINE_EXCEEDED"],
    ["Http", 100, "DEADLINE_EXCEEDED"],
  ])("ends a %s call that cannot connect in %i ms with %s", async (protocol, timeoutMs, reason) => {
    start({});
    const url = `http://127.0.0.1:${(await startDeaf()).port}`;
    expect(await call({ url, protocol, timeoutMs })).toContain(reason);
  });

  it("never sends a call that gave up, but sends another that shared its attempt", async () => {
    start({ connectionsMax: 1 });
    const deaf = await startDeaf();
    const url = `http://127.0.0.1:${deaf.port}`;
    const patient = call({ url });
    expect(await call({ url, timeoutMs: 3_000 })).toContain("FUNCTION_UNAVAILABLE");
    deaf.forwardTo(proxy);
    await arrived(1);
    for (const gate of gates) gate();
    expect([await patient, gates.length]).toEqual(["done", 1]);
  });

  it("makes another connection where one is neither made nor refused", async () => {
    start({});
    const deaf = await startDeaf();
    const url = `http://127.0.0.1:${deaf.port}`;
    const calls = Array.from({ length: 8 }, () => call({ url }));
    const first = await waitUntil(() => beingMade(deaf.port).length > 0 && beingMade(deaf.port), {
      what: "connections being made",
      deadlineMs: 5_000,
    });
    await waitUntil(() => beingMade(deaf.port).some((other) => !first.includes(other)), {
      what: "another connection",
      deadlineMs: 10_000,
    });
    deaf.forwardTo(proxy);
    await arrived(8);
    for (const gate of gates) gate();
    expect(await Promise.all(calls)).toEqual(Array.from({ length: 8 }, () => "done"));
  });

  it("does so for functions in plain HTTP, too", async () => {
    start({});
    const deaf = await startDeaf();
    const url = `http://127.0.0.1:${deaf.port}`;
    const one = call({ url, protocol: "Http" });
    const first = await waitUntil(() => beingMade(deaf.port).length > 0 && beingMade(deaf.port), {
      what: "a connection being made",
      deadlineMs: 5_000,
    });
    await waitUntil(() => beingMade(deaf.port).some((other) => !first.includes(other)), {
      what: "another connection",
      deadlineMs: 10_000,
    });
    const server = createHttpServer((_request, response) => response.end("fine"));
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", () => resolve()));
    deaf.forwardTo(server);
    expect(await one).toBe("done");
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });

  it("leaves an HTTP connection in time for its last call to end before a deleted pod is killed", async () => {
    start({});
    const sockets: Socket[] = [];
    const server = createHttpServer((_request, response) => response.end("fine"));
    server.on("connection", (socket) => sockets.push(socket));
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", () => resolve()));
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const startMs = performance.now();
    const now = jest.spyOn(performance, "now");
    const connections: number[] = [];
    // The Service may need the pause before SIGTERM to forget the pod.
    for (const seconds of [0, 1, functionGraceSeconds(0) - FUNCTION_PRE_STOP_SECONDS]) {
      now.mockReturnValue(startMs + seconds * 1_000);
      await call({ url, protocol: "Http" });
      connections.push(sockets.length);
    }
    now.mockRestore();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
    expect(connections).toEqual([1, 1, 2]);
  });

  it("keeps calls away from an unreachable function, and looks again", async () => {
    const breaker = { callsMin: 5, windowMs: 10_000, failedPercent: 50, openMs: 100 };
    pool = new FunctionPool(FUNCTION_POOL_LIMITS, breaker);
    const { port } = proxy.address() as AddressInfo;
    await new Promise((resolve) => proxy.close(resolve));
    const texts: string[] = [];
    const url = `http://127.0.0.1:${port}`;
    for (let count = 0; count < 6; count += 1) {
      await new Promise<void>((resolve) => {
        pool.call({ url, method: "invokeFn", request, timeoutMs: 5_000 }, (result, maybeSent) => {
          expect([result instanceof GrpcFailure && result.code, maybeSent]).toEqual([
            "FUNCTION_UNAVAILABLE",
            false,
          ]);
          texts.push(result instanceof GrpcFailure ? result.message : "");
          resolve();
        });
      });
    }
    expect(texts[0]).toMatch(/ECONNREFUSED/);
    expect(texts[5]).toMatch(/held back/);
    await new Promise<void>((resolve) => proxy.listen(port, "127.0.0.1", () => resolve()));
    let answered = false;
    await waitUntil(
      () => {
        if (!answered) void call().then((end) => (answered = end === "done"));
        for (const gate of gates) gate();
        return answered;
      },
      { what: "the function being called again", deadlineMs: 10_000 },
    );
  });
});

it("sends the calls of each runner over one connection, and gives each runner its share", async () => {
  start({});
  const served = [0, 0];
  const runners = await Promise.all(
    served.map((_, at) => {
      const held = (): Promise<object> => {
        served[at] = (served[at] ?? 0) + 1;
        return new Promise((resolve) => gates.push(() => resolve({})));
      };
      const runner = { isIsolated: true };
      return serveFunctions({ held }, { host: "127.0.0.1", port: 0, log: silentLogger, runner });
    }),
  );
  // The Service gives the second runner, a canary, only one of twenty connections.
  const used = new Set<Socket>();
  const service = createServer((socket) => {
    accepted += 1;
    const inner = connect(runners[Number(accepted === 7)]?.port ?? 0, "127.0.0.1");
    for (const each of [socket, inner]) open.add(each.on("error", () => each.destroy()));
    socket.pipe(inner).pipe(socket);
    socket.on("data", (data) => void (data.includes("again") && used.add(socket)));
  });
  await once(service.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(service.address() as AddressInfo).port}`;
  const makeCalls = async (clsId: string): Promise<void> => {
    const asked = create(InvocationRequestSchema, { clsId, fnId: "held" });
    const more = { url, request: toBinary(InvocationRequestSchema, asked) };
    const calls = Array.from({ length: 20 }, () => call(more));
    await arrived(20);
    for (const gate of gates.splice(0)) gate();
    await Promise.all(calls);
  };
  try {
    await makeCalls("first");
    expect(served).toEqual([19, 1]);
    await makeCalls("again");
    expect({ served, accepted, used: used.size }).toEqual({
      served: [29, 11],
      accepted: 20,
      used: 2,
    });
  } finally {
    service.close();
    await Promise.all(runners.map((runner) => runner.close(0)));
  }
});

it("calls of a method avoid a runner that answers no PING or accepts no connection", async () => {
  start({});
  const method = { subject: { request, revision: "", isMethod: true } };
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const until = (what: string, condition: () => boolean): Promise<unknown> =>
    waitUntil(condition, { what, deadlineMs: 10_000 });
  const first = [call(method), call(method), call(method)];
  await until("three calls", () => gates.length === 3);
  gates.pop()?.();
  await Promise.race(first);
  for (const socket of open) socket.unpipe();
  await until("the silence", () => pool.isBlocked({ url }));
  proxy.once("connection", (socket) => socket.cork());
  const later = call(method);
  await until("the call to reach a live runner", () => gates.length === 3);
  gates.pop()?.();
  expect(await later).toBe("done");
});

it("a culprit is marked although its caller has given up before the runner named it", async () => {
  start({ turnMs: Infinity });
  const method = (fnId: string): Partial<FunctionCall> => {
    const bytes = toBinary(InvocationRequestSchema, create(InvocationRequestSchema, { fnId }));
    return { request: bytes, subject: { request: bytes, revision: "", isMethod: true } };
  };
  await call(method("other"));
  for (const socket of open) socket.cork();
  const impatient = { ...method("crash"), timeoutMs: 300 };
  expect(await call(impatient)).toBe("DEADLINE_EXCEEDED");
  for (const socket of open) socket.uncork();
  await call(method("other"));
  expect(await call(method("crash"))).toBe("CALL_CRASHED");
  expect(crashes).toBe(1);
});
