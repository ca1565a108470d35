// Tests GridWorld against data pods and gateways that fail or are being replaced.
import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import {
  DataService,
  ObjectResponseSchema,
  ValueEnvelopeSchema,
  ValueResponseSchema,
} from "#api/gen/oprc-data_pb.ts";
import { InvocationResponseSchema, OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { RETRIED_BY_HEADER } from "#api/workload/oaas/calls/durable.ts";
import { reasonRow } from "#api/workload/reasons.ts";
import {
  CONSISTENCY_HEADER,
  IDEMPOTENCY_HEADER,
  SEAL_HEADER,
} from "#workloads/core/grid/call-metadata/index.ts";
import {
  addService,
  type FailureFields,
  GrpcFailure,
  startGrpcServer,
  status,
} from "#workloads/platform/grpc/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { runFor } from "../../call-context.ts";
import { ObjectClient } from "../../object-client.ts";
import { GridWorld } from "./grid-world.ts";
import { ObjectProxy } from "../api/oaas-object.ts";
import { ObjectRef } from "../api/object-ref.ts";
import { ScriptedCall } from "../testing/scripted-call.ts";

it("a method waits for its object while no data pod answers", async () => {
  const host = "127.0.0.1";
  const nothing = () => undefined;
  const { port, close } = await startGrpcServer({ listen: { host, port: 0 } }, nothing);
  await close(0);
  const address = `${host}:${port}`;
  const options = { dataService: address, class: "shop.Cart", gateway: address };
  const world = new GridWorld({ ...options, log: silentLogger });
  const read = world.read(ObjectRef.from("shop.Cart", 0, "anna"));
  await new Promise((resolve) => setTimeout(resolve, 200));
  const found = create(ObjectResponseSchema, { objectVersion: 7n });
  const server = await startGrpcServer({ listen: { host, port } }, (server) =>
    addService(server, DataService, { get: () => Promise.resolve(found) } as never),
  );
  expect(await read).toMatchObject({ version: 7n });
  world.close();
  await server.close(0);
});

/** Uses a world whose gateway fails with these reasons in turn, and then answers 7. */
async function against(
  reasons: readonly string[],
  use: (world: GridWorld) => Promise<unknown>,
  details?: FailureFields["details"],
) {
  const requests: { key: unknown; seal: unknown; mark: unknown }[] = [];
  const invokeObj = (
    { options }: { options: Record<string, string> },
    call: { header(name: string): unknown },
  ) => {
    const reason = reasons[requests.length];
    requests.push({
      key: call.header(IDEMPOTENCY_HEADER),
      seal: call.header(SEAL_HEADER),
      mark: options["oprc-key"],
    });
    const answer = create(InvocationResponseSchema, { payload: Buffer.from("7") });
    if (reason === undefined) return Promise.resolve(answer);
    const code = reasonRow(reason)?.code ?? status.DEADLINE_EXCEEDED;
    return Promise.reject(new GrpcFailure(code, reason, "no", { details }));
  };
  const server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (server) =>
    addService(server, OprcFunction, { invokeObj } as never),
  );
  const address = `127.0.0.1:${server.port}`;
  const options = { dataService: address, class: "shop.Cart", gateway: address };
  const world = new GridWorld({ ...options, log: silentLogger });
  const outcome = await use(world).then(String, (cause) => cause.code);
  world.close();
  await server.close(0);
  return { outcome, requests };
}

const BILL = ObjectRef.from("shop.Bill", 0, "anna");

it("a call to another package repeats the mark of its derived key as an option", async () => {
  const aliases = { derived: { key: "d-1", isSeeded: true } };
  const { requests } = await against([], async (world) => {
    for (const ref of [BILL, ObjectRef.from("bank.Account", 0, "anna")])
      await world.invoke(ref, "add", 1, "k", undefined, aliases);
  });
  expect(requests.map(({ mark }) => mark)).toEqual([undefined, "~s*"]);
});

it.each([
  { reasons: ["DEADLINE_EXCEEDED", "DEADLINE_EXCEEDED", "DEADLINE_EXCEEDED"], want: "7" },
  { reasons: ["OVERLOADED", "FUNCTION_BUSY", "RATE_LIMITED"], want: "7" },
  { reasons: ["OUTCOME_UNKNOWN", "TOKEN_STALE"], want: "7" },
  { reasons: ["OVERLOADED", "ACCESS_DENIED"], want: "ACCESS_DENIED" },
  { reasons: ["LINK_LOST", "ACCESS_DENIED"], want: "OUTCOME_UNKNOWN" },
])("a call that meets $reasons is repeated under one key: $want", async ({ reasons, want }) => {
  const { outcome, requests } = await against(reasons, (world) => world.invoke(BILL, "add", 1));
  expect(outcome).toBe(want);
  expect([...new Set(requests.map(({ key }) => key))]).toEqual([expect.any(String)]);
});

it.each([
  { reasons: ["CALL_CYCLE"], want: "sealed" },
  { reasons: [], want: "taken" },
  { reasons: ["LOCK_CONFLICT"], want: "taken" },
  { reasons: ["UNSUPPORTED"], want: "unsupported" },
])("a seal that meets $reasons is $want", async ({ reasons, want }) => {
  const seal = { reason: "CALL_CYCLE" as const, message: "no" };
  expect(await against(reasons, (world) => world.seal(BILL, "add", 1, "k", seal))).toEqual({
    outcome: want,
    requests: [{ key: "k", seal: "CALL_CYCLE no" }],
  });
});

it.each([
  [false, "sealed"],
  [true, "unsupported"],
])("a seal with NO_FUNCTION and isSealIgnored %j is %s", async (isSealIgnored, want) => {
  const seal = (world: GridWorld) =>
    world.seal(BILL, "add", 1, "k", { reason: "NO_FUNCTION", message: "no" });
  expect((await against(["NO_FUNCTION"], seal, { isSealIgnored })).outcome).toBe(want);
});

it.each([
  { reason: "NO_FUNCTION", code: status.NOT_FOUND, probes: 2, want: "refused" },
  { reason: "ACCESS_DENIED", code: status.PERMISSION_DENIED, probes: 2, want: "refused" },
  { reason: "INVALID_OBJECT_ID", code: status.INVALID_ARGUMENT, probes: 1, want: undefined },
  { reason: "NO_ROUTES", code: status.UNAVAILABLE, probes: 1, want: undefined },
] as const)(
  "two sends whose probe gets $reason make $probes probes, with the result $want",
  async (row) => {
    let probes = 0;
    const invokeObj = () => {
      probes += 1;
      return Promise.reject(new GrpcFailure(row.code, row.reason, "refused"));
    };
    const server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (server) =>
      addService(server, OprcFunction, { invokeObj } as never),
    );
    const address = `127.0.0.1:${server.port}`;
    const options = { dataService: address, class: "shop.Cart", gateway: address };
    const world = new GridWorld({ ...options, log: silentLogger });
    const probe = () => world.refusalOf(ObjectRef.from("shop.Bill", 0, "anna"), "add");
    const refusals = [await probe(), await probe()];
    world.close();
    await server.close(0);
    expect([refusals, probes]).toEqual([[row.want, row.want], row.probes]);
  },
);

it("fails retryably if an older data pod has ignored the range of a listing", async () => {
  async function* listValues() {
    yield await Promise.resolve(create(ValueEnvelopeSchema, { key: "rows/a" }));
  }
  const server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (server) =>
    addService(server, DataService, { listValues } as never),
  );
  const client = new ObjectClient({ address: `127.0.0.1:${server.port}` });
  const ref = { class: "shop.Cart", partition: 0, object: "anna" };
  const ranges = [{ prefix: "rows/" }, { start: "b" }, { end: "a" }, { reverse: true }];
  const outcomes = await Promise.all(
    ranges.map((range) =>
      client.listEntries(ref, range).then(
        ({ entries }) => entries.length,
        (cause) => cause.retry.kind,
      ),
    ),
  );
  client.close();
  await server.close(0);
  expect(outcomes).toEqual([1, "backoff", "backoff", "backoff"]);
});

it("a proxy asks for no Strong read, which Mst shards refuse", async () => {
  const demands: unknown[] = [];
  const answering =
    (answer: object) => (_request: unknown, call: { header(name: string): unknown }) => {
      demands.push(call.header(CONSISTENCY_HEADER));
      return Promise.resolve(answer);
    };
  const get = answering(create(ObjectResponseSchema));
  const getValue = answering(create(ValueResponseSchema));
  const server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (server) =>
    addService(server, DataService, { get, getValue } as never),
  );
  const address = `127.0.0.1:${server.port}`;
  const options = { dataService: address, class: "shop.Cart", gateway: address };
  const world = new GridWorld({ ...options, log: silentLogger });
  await new ObjectProxy(ObjectRef.from("shop.Files", 0, "anna"), world).getMany("name", "dir/a");
  world.close();
  await server.close(0);
  expect(demands).toEqual([undefined, undefined]);
});

it("a nested call forwards the header that says how its caller is retried", async () => {
  const invokeObj = (_request: unknown, call: { header(name: string): unknown }) => {
    const payload = Buffer.from(JSON.stringify(call.header(RETRIED_BY_HEADER) ?? null));
    return Promise.resolve(create(InvocationResponseSchema, { payload }));
  };
  const server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (server) =>
    addService(server, OprcFunction, { invokeObj } as never),
  );
  const address = `127.0.0.1:${server.port}`;
  const options = { dataService: address, class: "shop.Cart", gateway: address };
  const world = new GridWorld({ ...options, log: silentLogger });
  const header = (name: string) => (name === RETRIED_BY_HEADER ? "durable" : undefined);
  const said = await runFor({ deadlineAtMs: Number.POSITIVE_INFINITY, header }, () =>
    world.invoke(ObjectRef.from("shop.Bill", 0, "anna"), "add", undefined),
  );
  world.close();
  await server.close(0);
  expect(said).toBe("durable");
});

it.each([
  ["a result that is not JSON", undefined, "has run, but"],
  [
    "a released member's refusal of a reordered retry",
    new GrpcFailure(9, "KEY_REUSED", "used"),
    "may have run",
  ],
])("a method cannot catch %s, because the call has committed", async (_name, refusal, said) => {
  const answer = create(InvocationResponseSchema, { payload: Buffer.from("credited") });
  const invokeObj = () => (refusal ? Promise.reject(refusal) : Promise.resolve(answer));
  const server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (server) =>
    addService(server, OprcFunction, { invokeObj } as never),
  );
  const address = `127.0.0.1:${server.port}`;
  const options = { dataService: address, class: "shop.Cart", gateway: address };
  const world = new GridWorld({ ...options, log: silentLogger });
  const job = new ScriptedCall({}, ({ call }) => call("credit").catch(() => "refunded"));
  job.world.invoke = (...request) => world.invoke(...request);
  const { result, error } = await job.attempt({
    terms: { holds: false, hasScopedKeys: true, seed: "s" },
  });
  world.close();
  await server.close(0);
  expect([result, String(error)]).toEqual([undefined, expect.stringContaining(said)]);
});
