import { describe, expect, it } from "@jest/globals";
import type { Deployment, ReplicaSet } from "kubernetes-types/apps/v1.js";
import type { Pod } from "kubernetes-types/core/v1.js";

import { planRollback, versionOf, type Versions } from "./rollback.ts";

const now = new Date("2026-01-01T12:00:00Z");

function replicaSet(revision: number, readyReplicas: number): ReplicaSet {
  const labels = { app: "f", "pod-template-hash": `h${revision}` };
  return {
    metadata: {
      name: `f-h${revision}`,
      labels,
      annotations: { "deployment.kubernetes.io/revision": String(revision) },
    },
    spec: {
      selector: {},
      template: {
        metadata: { labels },
        spec: { containers: [{ name: "function", image: `i:${revision}` }] },
      },
    },
    status: { replicas: 1, readyReplicas },
  };
}

function crashing(revision: number, restartCount: number, age = "2026-01-01T11:59:50Z"): Pod {
  const waiting = { reason: "CrashLoopBackOff" };
  const container = { name: "function", image: "i", imageID: "", ready: false, restartCount };
  return {
    metadata: { labels: { "pod-template-hash": `h${revision}` }, creationTimestamp: age },
    status: { containerStatuses: [{ ...container, state: { waiting } }] },
  };
}

const deployment: Deployment = {
  metadata: { generation: 2 },
  spec: { replicas: 1, selector: {}, template: {} },
  status: { observedGeneration: 2, replicas: 2, updatedReplicas: 1, readyReplicas: 1 },
};

function decide(change: Partial<Versions> = {}) {
  const versions: Versions = {
    wantedVersion: "v2",
    isEdited: false,
    recordedRollback: undefined,
    deployment,
    pods: [crashing(2, 3)],
    replicaSets: [replicaSet(2, 0), replicaSet(1, 1)],
    ...change,
  };
  return planRollback(versions, now);
}

describe("a version whose first pod fails", () => {
  it("is refused, and status records which one runs instead", () => {
    expect(decide()).toEqual({
      record: {
        refused: "v2",
        replicaSet: "f-h1",
        protocol: "Grpc",
        message: "CrashLooping: container function ended, 3 restarts",
        time: "2026-01-01T12:00:00Z",
      },
      template: undefined,
    });
  });

  it("is replaced by the recorded one as long as it is wanted, and not after an edit", () => {
    const recordedRollback = { refused: "v2", replicaSet: "f-h1", message: "", time: "" };
    // The rollback has made the good ReplicaSet the newest revision.
    const replicaSets = [replicaSet(2, 0), { ...replicaSet(1, 1) }];
    const back = decide({ recordedRollback, replicaSets, pods: [] });
    expect(back?.template).toEqual({
      metadata: { labels: { app: "f" } },
      spec: { containers: [{ name: "function", image: "i:1" }] },
    });
    expect(decide({ recordedRollback, wantedVersion: "v3", pods: [] })).toBeUndefined();
  });

  it.each<{ readonly name: string; readonly change: Partial<Versions> }>([
    { name: "the pod is one of the edit before", change: { isEdited: true } },
    { name: "it has failed once", change: { pods: [crashing(2, 1)] } },
    { name: "there is no version before it", change: { replicaSets: [replicaSet(1, 0)] } },
    {
      name: "no pod of an older one answers",
      change: { replicaSets: [2, 1].map((r) => replicaSet(r, 0)) },
    },
    { name: "pods of the older one crash", change: { pods: [crashing(1, 9)] } },
    {
      name: "it has no place yet",
      change: {
        pods: [
          {
            metadata: {
              labels: { "pod-template-hash": "h2" },
              creationTimestamp: "2025-01-01T00:00:00Z",
            },
            status: {
              conditions: [{ type: "PodScheduled", status: "False", reason: "Unschedulable" }],
            },
          },
        ],
      },
    },
  ])("stays when $name", ({ change }) => {
    expect(decide(change)).toBeUndefined();
  });
});

it("a version is an edit, or another source beside the runtime", () => {
  expect(versionOf(1, "a")).not.toBe(versionOf(2, "a"));
  expect(versionOf(1, "a")).not.toBe(versionOf(1, "b"));
  expect(versionOf(1, "a")).toBe(versionOf(1, "a"));
});
