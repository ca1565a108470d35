import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { FIELD_MANAGERS } from "#api/meta/index.ts";
import { Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { FakeApiServer, FakeClock, memoryLogger } from "#controllers/runtime/testing/index.ts";

import { disabledStoreController } from "./disabled.ts";
import { STORES } from "./observe.ts";

const STORE = { namespace: "", name: "main" };

it.each([true, false])("no store is Ready while S3 is disabled; CRD installed: %p", async (has) => {
  const clock = new FakeClock({ settleTurns: 2 });
  const server = new FakeApiServer({ clock, kinds: has ? [STORES] : [] });
  if (has) {
    const head = { apiVersion: "rawstor.io/v1alpha1", kind: "S3Store" };
    server.userApply(STORES, { ...head, metadata: { name: "main" }, spec: {} } as KubeObject);
    const status = { conditions: [{ type: "Ready", status: "True", reason: "Available" }] };
    server.userPatch(STORES, STORE, { status }, "status", `${FIELD_MANAGERS.s3Store}-status`);
  }
  const parts = { cluster: server, logger: memoryLogger(), clock, timers: clock };
  const manager = new Manager({ name: "operator", identity: "a", rng: seededRng(1), ...parts });
  manager.add(disabledStoreController());
  const stop = new AbortController();
  const running = manager.run(stop.signal);
  await clock.advance(5_000);
  const ready = server.readAll(STORES).map(({ status }) => status?.conditions?.[0]);
  expect(ready).toMatchObject(has ? [{ type: "Ready", status: "False", reason: "Disabled" }] : []);
  expect(manager.isLeading).toBe(true);
  stop.abort();
  await clock.advance(40_000);
  await running;
});
