// Tests on a real member when a parked workflow runs again. The member expects the revision "old"
// throughout, as one that misses a deploy. The function is like an older runner, without checks.
import { afterAll, expect, it } from "@jest/globals";

import { StoredCalls } from "#api/gen/oaas-calls_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { REPORT_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import { waitUntil } from "#test/support/wait.ts";
import { silentLogger } from "#workloads/platform/index.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";
import { serveFunctions, type FunctionHandler } from "#workloads/sdk/serve.ts";

import { BackupBed } from "../support/backup-bed.ts";
import { failureOf } from "../support/data-client.ts";
import { ASYNC } from "../support/durable-bed.ts";
import { eventually } from "../support/durable-function.ts";
import { COLLECTION, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

afterAll(clearAll);

it("accepts code for one attempt, and is freed by a revert that its member misses", async () => {
  const accepts: boolean[] = [];
  const park: FunctionHandler = ({ terms }) => {
    accepts.push(terms?.acceptsCode === true);
    return { headers: { [REPORT_HEADER]: JSON.stringify({ isCodeChanged: true }) } };
  };
  const serve = (place: FunctionHandler, revision: string, port: number) =>
    serveFunctions({ place }, { host: "127.0.0.1", port, log: silentLogger, revision });
  let server = await serve(park, "old", 0);
  const deploy = async (place: FunctionHandler, revision: string): Promise<void> => {
    await server.close(1_000);
    server = await serve(place, revision, server.port);
  };
  const url = `http://127.0.0.1:${server.port}`;
  const fn = { name: "place", url, durable: true, workflow: true, codeRevision: "old" };
  const bed = await BackupBed.start({
    shardType: "Raft",
    members: 1,
    partitions: 1,
    functions: [fn],
  });
  const address = bed.grid.pod(0).odgm.at("grpc");
  const calls = createGrpcClient(StoredCalls, { address });
  const functions = createGrpcClient(OprcFunction, { address });
  const object = { clsId: COLLECTION, objectId: "order" };
  const find = async (state: string) =>
    (await calls.listCalls({ ...object, states: [state] }, options)).calls[0];
  const parked = (runs: number) =>
    waitUntil(
      async () => (accepts.length === runs ? await find("failing") : undefined),
      eventually(`parking ${runs}`),
    );
  try {
    const headers = { ...ASYNC, "idempotency-key": "first" };
    await functions.invokeObj({ ...object, fnId: "place" }, { ...options, headers });
    const call = { ...object, callId: (await parked(1)).id };
    const preview = calls.getCall({ ...call, acceptsCode: true }, options);
    expect((await failureOf(preview)).code).toBe("UNSUPPORTED");
    // These failures lengthen the pause to minutes.
    for (let runs = 2; runs <= 7; runs += 1) {
      if (runs === 7) await deploy(park, "new");
      await calls.retryCall({ ...call, acceptsCode: runs === 2 }, options);
      await parked(runs);
    }
    expect(accepts).toEqual([false, true, false, false, false, false, false]);
    await deploy(() => ({}), "old");
    await waitUntil(() => find("finished"), eventually("the end of the call"));
  } finally {
    for (const client of [calls, functions]) client.close();
    await server.close(0);
  }
}, 90_000);
