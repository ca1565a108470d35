// Python's gRPC, which many functions and callers are made with: a function that compresses its
// answers, and a caller whose metadata ends with a space.
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { InvocationRequestSchema, InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import { pythonPackages } from "#test/support/services/python.ts";
import { FunctionPool } from "#workloads/platform/functions/index.ts";
import type { GrpcServer } from "#workloads/platform/grpc/index.ts";
import { addHealthService, GrpcFailure, startGrpcServer } from "#workloads/platform/grpc/index.ts";

const PROGRAM = join(import.meta.dirname, "function.py");

let python: ChildProcess;
let url: string;
let pool: FunctionPool;
let server: GrpcServer;
let env: NodeJS.ProcessEnv;

beforeAll(async () => {
  const folder = await pythonPackages(join(import.meta.dirname, "requirements.txt"));
  env = { ...process.env, PYTHONPATH: folder };
  python = spawn("python3", [PROGRAM], { stdio: ["ignore", "pipe", "inherit"], env });
  if (python.stdout === null) throw new Error("the output is piped");
  const [port] = (await once(createInterface(python.stdout), "line")) as [string];
  url = `http://127.0.0.1:${port}`;
  pool = new FunctionPool();
  server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (services) =>
    addHealthService(services, { services: [], isServing: () => true }),
  );
});

afterAll(async () => {
  pool.close();
  python.kill("SIGKILL");
  await server.close(0);
});

it("a function may compress its answers", async () => {
  const request = toBinary(InvocationRequestSchema, create(InvocationRequestSchema));
  const answer = await new Promise<Uint8Array>((resolve, reject) => {
    pool.call({ url, method: "invokeFn", request, timeoutMs: 20_000 }, (result) => {
      if (result instanceof GrpcFailure) reject(result);
      else resolve(result);
    });
  });
  const { payload } = fromBinary(InvocationResponseSchema, answer);
  expect(Buffer.from(payload ?? []).toString()).toBe("x".repeat(5000));
});

it("a caller's metadata may end with a space", async () => {
  const run = promisify(execFile);
  const { stdout } = await run("python3", [PROGRAM, String(server.port)], { env });
  // The bytes encode the status SERVING.
  expect(stdout.trim()).toBe("0801");
});
