// The operator finds the kubelet's report of a failed mount on a real API server. The kubelet
// writes core Events, and the operator selects and reads them in the API group events.k8s.io.
import { expect, it, jest } from "@jest/globals";
import type { Event } from "kubernetes-types/core/v1.js";

import { defineKind, systemClock, systemTimers } from "#controllers/runtime/index.ts";
import { memoryLogger } from "#controllers/runtime/testing/index.ts";
import { OperatorTargetPort } from "#operators/rawstor/target-port.ts";

import { realServerOfFile } from "../runtime/support.ts";

jest.setTimeout(60_000);

const CORE_EVENT = defineKind<Event>({
  group: "",
  version: "v1",
  kind: "Event",
  plural: "events",
  namespaced: true,
});
const namespace = "default";
const server = realServerOfFile("mount-events");

it("takes the latest failure of this pod and this volume", async () => {
  const reports = [
    ["pod", 'MountVolume.MountDevice failed for volume "disk" : latest', 2],
    ["pod", 'MountVolume.MountDevice failed for volume "disk" : earlier', 1],
    ["pod", 'MountVolume.SetUp failed for volume "key" : no Secret', 3],
    ["other", 'MountVolume.MountDevice failed for volume "disk" : of another pod', 4],
  ] as const;
  for (const [at, [uid, message, second]] of reports.entries()) {
    const event = {
      apiVersion: "v1",
      kind: "Event",
      metadata: { namespace, name: `report-${at}` },
      involvedObject: { kind: "Pod", namespace, name: "target-0", uid },
      reason: "FailedMount",
      message,
      lastTimestamp: `2030-01-01T00:00:0${second}Z`,
    };
    await server.user.create(CORE_EVENT, event, { fieldManager: "kubelet" });
  }
  const port = new OperatorTargetPort(server.user, memoryLogger(), {
    clock: systemClock,
    timers: systemTimers,
    ask: () => Promise.resolve({ kind: "absent" }),
    tell: () => Promise.resolve(),
  });
  expect(await port.mountFailure({ namespace, uid: "pod" }, "disk")).toBe(reports[0][1]);
  expect(await port.mountFailure({ namespace, uid: "new" }, "disk")).toBeUndefined();
});
