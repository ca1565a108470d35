import { expect, it } from "@jest/globals";
import { z } from "zod";

import { silentLogger } from "#workloads/platform/log/index.ts";
import { OprcFunction, ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";
import { createGrpcClient } from "#workloads/platform/grpc/index.ts";
import { create } from "@bufbuild/protobuf";

import { FunctionError } from "../../errors.ts";
import { serveFunctions } from "../../serve.ts";
import { classHandlers } from "./host.ts";
import type { MethodOptions } from "../index.ts";
import { extractPackageMetadata, OaaSObject, Table, TestWorld } from "../index.ts";
import { expose } from "../testing/expose.ts";

const Order = z.object({
  cents: z.int().positive(),
  at: z.coerce.date().default(new Date(0)),
  lines: z.array(z.string()).default([]),
});
const Name = z.string().refine((name) => Promise.resolve(name !== "taken"), "is taken");

class Shop extends OaaSObject {
  static migrations = [(old: object) => old];
  rows = new Table();
  pay(order: z.infer<typeof Order>): unknown {
    return order;
  }
  name(name: string): string {
    return name;
  }
  async relay(): Promise<unknown> {
    return await this.object("p.C/0/b").invoke("name", 1);
  }
}
expose(Shop, {
  pay: { input: Order, durable: true },
  name: { input: Name, stateless: true },
  relay: {},
});

const shop = () => new TestWorld({ "p.C": Shop }).object("p.C", "a");

it("gives the method the schema's output", async () => {
  const order = await shop().invoke("pay", { cents: 5, at: "1970-01-02T00:00:00Z", other: 1 });
  expect(order).toEqual({ cents: 5, at: new Date(86_400_000), lines: [] });
});

it("awaits an asynchronous schema", async () => {
  expect(await shop().invoke("name", "free")).toBe("free");
  await expect(shop().invoke("name", "taken")).rejects.toThrow("argument: is taken");
});

it("does not blame the outer caller for the argument of a nested call", async () => {
  const failure: unknown = await shop()
    .invoke("relay")
    .catch((cause: unknown) => cause);
  expect(failure).toMatchObject({ message: expect.stringMatching(/^argument: /) });
  expect(failure).not.toBeInstanceOf(FunctionError);
});

it("answers a violation with JSON that has the first 20 issues", async () => {
  class Plain extends Shop {
    override pay(): void {}
  }
  expose(Plain, { pay: { input: Order } });
  const handlers = classHandlers(Plain, new TestWorld({}));
  const server = await serveFunctions(handlers, { host: "127.0.0.1", port: 0, log: silentLogger });
  const client = createGrpcClient(OprcFunction, { address: `127.0.0.1:${server.port}` });
  const payload = Buffer.from(JSON.stringify({ cents: 0, lines: Array(30).fill(1) }));
  const call = { clsId: "p.C", objectId: "a", fnId: "pay", payload };
  const answer = await client.invokeObj(create(ObjectInvocationRequestSchema, call), {
    timeoutMs: 30_000,
  });
  client.close();
  await server.close(0);
  const { error, issues } = JSON.parse(Buffer.from(answer.payload ?? []).toString());
  expect([answer.status, answer.headers["content-type"]]).toEqual([1, "application/json"]);
  expect(error).toMatch(/^argument\.cents: Too small.*; argument\.lines\[0]: .*; and 11 more$/);
  expect(issues).toHaveLength(20);
  expect(issues[1]).toEqual({ path: ["lines", 0], message: expect.any(String) });
});

it.each<[MethodOptions, string]>([
  [{ durable: true, readonly: true }, "method run: durable cannot be combined with readonly"],
  [
    { durable: { finalErrors: "yes" as never } },
    "method run: durable.finalErrors must be true or false",
  ],
  [{ durable: { final: true } as never }, "has no option final: use hold, attempts or finalErrors"],
  [{ durable: true, stateless: true }, "method run: durable cannot be combined with stateless"],
  [{ input: { type: "object" } as never }, "method run: input must be a Standard Schema"],
])("a class with the options %j does not load", (options, message) => {
  class Wrong {
    run(): void {}
  }
  expect(() => expose(Wrong, { run: options })).toThrow(message);
});

it("describes durable methods, tables and migrations", () => {
  const [described] = extractPackageMetadata(Shop).classes;
  expect(described).toMatchObject({ tables: ["rows"], migrations: 1 });
  expect(described?.functions.filter(({ durable }) => durable).map(({ name }) => name)).toEqual([
    "pay",
  ]);
});
