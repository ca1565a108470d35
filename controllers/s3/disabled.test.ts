import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { FIELD_MANAGERS, FINALIZERS } from "#api/meta/index.ts";
import { Manager, type KubeObject } from "#controllers/runtime/index.ts";
import { FakeApiServer, FakeClock, memoryLogger } from "#controllers/runtime/testing/index.ts";

import { disabledControllers } from "./disabled.ts";
import { BUCKETS, KEYS, STORES } from "./observe.ts";

const CASES = [
  { kind: STORES, manager: FIELD_MANAGERS.s3Store, kept: { endpoint: "http://main" } },
  { kind: BUCKETS, manager: FIELD_MANAGERS.s3Bucket, kept: { id: "1", versioning: "Enabled" } },
  { kind: KEYS, manager: FIELD_MANAGERS.s3Key, kept: { accessKeyId: "A" } },
];

it.each([true, false])("nothing is Ready while S3 is disabled; CRD installed: %p", async (has) => {
  const clock = new FakeClock({ settleTurns: 2 });
  const server = new FakeApiServer({ clock, kinds: has ? [STORES, BUCKETS, KEYS] : [] });
  const cases = has ? CASES : [];
  const finalizers = [FINALIZERS.s3Bucket, FINALIZERS.s3Key];
  for (const { kind, manager, kept } of cases) {
    const key = { namespace: kind.namespaced ? "shop" : "", name: "main" };
    const head = { apiVersion: "rawstor.io/v1alpha1", kind: kind.kind };
    const metadata = kind.namespaced ? { ...key, finalizers } : { name: "main", finalizers };
    server.userApply(kind, { ...head, metadata, spec: {} } as KubeObject);
    const status = {
      ...kept,
      conditions: [{ type: "Ready", status: "True", reason: "Available" }],
    };
    server.userPatch(kind, key, { status }, "status", `${manager}-status`);
  }
  const parts = { cluster: server, logger: memoryLogger(), clock, timers: clock };
  const manager = new Manager({ name: "operator", identity: "a", rng: seededRng(1), ...parts });
  for (const controller of disabledControllers()) manager.add(controller);
  const stop = new AbortController();
  const running = manager.run(stop.signal);
  await clock.advance(5_000);
  const conditions = [{ type: "Ready", status: "False", reason: "Disabled" }, { type: "Stalled" }];
  for (const { kind, kept } of cases) {
    const expected = { metadata: { finalizers }, status: { ...kept, conditions } };
    expect(server.readAll<KubeObject>(kind)).toMatchObject([expected]);
  }
  expect(manager.isLeading).toBe(true);
  stop.abort();
  await clock.advance(40_000);
  await running;
});
