// Tests that a running call keeps its full timeout when the function's pod shuts down.
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient } from "#workloads/platform/grpc/index.ts";

import { startProgram } from "../gateway/support/process.ts";

it("SIGTERM waits for a call as long as calls of the function may take", async () => {
  const main = join(import.meta.dirname, "slow.main.ts");
  const env = renderFunctionEnv({ port: 0, callTimeoutMs: 14_000 });
  const program = await startProgram("slow", [], "functions are served", env, main);
  const address = `127.0.0.1:${Number(program.fields["port"])}`;
  const client = createGrpcClient(OprcFunction, { address });
  const call = client.invokeFn({ clsId: "p.C", fnId: "slow" }, { timeoutMs: 14_000 });
  const hasBegun = () => program.lines.includes("begun");
  await waitUntil(hasBegun, { what: "the call", deadlineMs: 10_000 });
  const [answer, code] = await Promise.all([call, program.stop()]);
  client.close();
  expect(Buffer.from(answer.payload ?? []).toString()).toBe("done");
  expect(code).toBe(0);
}, 40_000);
