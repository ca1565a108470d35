// Calls that reach a data pod directly while a restore has taken their object out of service.
import { join } from "node:path";

import { afterAll, expect, it, jest } from "@jest/globals";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { RestoreTarget } from "#workloads/odgm/backup/job/restore-target.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";

import { BackupBed } from "../support/backup-bed.ts";
import { failureOf } from "../support/data-client.ts";
import { HeldFunction } from "../support/held-function.ts";
import { COLLECTION } from "../support/members.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

afterAll(clearAll);

it.each(["Shared", "Exclusive"])(
  "a call of a function that is %s waits for the restore before it begins",
  async (concurrency) => {
    const held = await HeldFunction.start();
    const functions = [{ name: "f", url: held.url, concurrency }];
    const bed = await BackupBed.start({ shardType: "Basic", members: 1, partitions: 1, functions });
    const invoker = createGrpcClient(OprcFunction, { address: bed.grid.pod(0).odgm.at("grpc") });
    const invoke = (timeoutMs: number) =>
      invoker.invokeObj({ clsId: COLLECTION, fnId: "f", objectId: "a" }, { timeoutMs });
    const [paused, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    try {
      const target = { kind: "folder", path: join(scratch(), "backups") } as const;
      await bed.data.set("a", { value: "old" });
      await bed.run(target, { keep: 1 });
      jest.spyOn(RestoreTarget.prototype, "add").mockImplementationOnce(() => {
        paused.resolve();
        return resumed.promise;
      });
      const restored = bed.run(target, { restore: 1, replace: true });
      await paused.promise;

      const patient = invoke(60_000);
      // This one ends as SLOT_MOVING, or by its deadline if the machine is slow.
      await failureOf(invoke(500));
      expect(held.begun).toHaveLength(0);
      resumed.resolve();
      expect(await restored).toMatchObject({ kind: "done" });
      (await Promise.race([held.whenBegun(1), patient.then(() => undefined)]))?.answer("served");
      expect(Buffer.from((await patient).payload ?? []).toString()).toBe("served");
    } finally {
      resumed.resolve();
      invoker.close();
      bed.close();
      held.close();
    }
  },
);
