// During a rollout, a call can reach a pod whose code does not have its function.
import { expect, it } from "@jest/globals";

import { OprcFunction, ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import { DURABLE_HEADER, renderDurableAttempt } from "#api/workload/oaas/calls/durable.ts";
import { createGrpcClient, silentLogger } from "#workloads/platform/index.ts";

import { serveFunctions } from "./serve.ts";

it("an unknown function ends an ordinary call, and leaves a durable one to be retried", async () => {
  const server = await serveFunctions({}, { host: "127.0.0.1", port: 0, log: silentLogger });
  const client = createGrpcClient(OprcFunction, { address: `127.0.0.1:${server.port}` });
  const pay = (headers: Readonly<Record<string, string>>) =>
    client.invokeObj({ clsId: "p.C", objectId: "a", fnId: "pay" }, { timeoutMs: 30_000, headers });
  try {
    expect((await pay({})).status).toBe(ResponseStatus.INVALID_REQUEST);
    const attempt = renderDurableAttempt({ acceptedAtMs: 1, attempt: 2 });
    await expect(pay({ [DURABLE_HEADER]: attempt })).rejects.toMatchObject({
      code: "FUNCTION_UNAVAILABLE",
    });
  } finally {
    client.close();
    await server.close(0);
  }
});
