// Tests a controller for a built-in kind, whose status, finalizers and immutable children have
// rules that only a real API server knows in full.

import { expect, it, jest } from "@jest/globals";

import { defineController, KINDS, Manager } from "#controllers/runtime/index.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { eventually, realServer, userApply } from "./support.ts";

jest.setTimeout(180_000);

const IMAGE = "example.com/image";
const JOB = { namespace: "team", name: "setup" };
const NAMESPACE = { namespace: "", name: "team" };
const FINALIZER = "example.com/setup";

const controller = defineController({
  name: "setup",
  kind: KINDS.Namespace,
  labelPrefix: "setup.example.com",
  children: [{ kind: KINDS.Job }],
  plan: ({ metadata }) => metadata.annotations?.[IMAGE],
  render(_namespace, image) {
    if (image === undefined) return [];
    const template = { spec: { restartPolicy: "Never", containers: [{ name: "main", image }] } };
    const spec = { parallelism: 0, template };
    const object = { apiVersion: "batch/v1", kind: "Job", metadata: JOB, spec };
    return [{ object, createOnly: true }];
  },
  finalizer: {
    name: FINALIZER,
    needed: ({ metadata }) => metadata.name === NAMESPACE.name,
    finalize() {
      throw new Error("the backend is down");
    },
    timeoutMs: 0,
    escapeAnnotation: "example.com/abandon",
  },
});

it("serves an annotated Namespace from its first Job to its escape", async () => {
  const server = await realServer("foreign");
  const { user } = server;
  const stop = new AbortController();
  const cluster = { kind: "kubeconfig", path: server.kubeconfigPath } as const;
  const manager = new Manager({
    name: "setup",
    identity: "pod-0",
    cluster,
    logger: memoryLogger(),
  });
  const running = manager.add(controller).run(stop.signal);
  const annotate = (annotations: Record<string, string>) =>
    userApply(user, KINDS.Namespace, {
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name: NAMESPACE.name, annotations },
    });
  const markedJob = () =>
    eventually("the Job has its label", async () => {
      const job = await user.get(KINDS.Job, JOB);
      return job?.metadata.labels?.["setup.example.com/owner-uid"] !== undefined && job;
    });
  try {
    const { metadata } = await annotate({ [IMAGE]: "example/a" });
    await markedJob();
    await annotate({ [IMAGE]: "example/b" });
    const removal = { op: "remove", path: "/metadata/labels" } as const;
    await user.jsonPatch(KINDS.Job, JOB, [removal], { fieldManager: "test" });
    expect((await markedJob()).spec?.template.spec?.containers[0]?.image).toBe("example/a");
    await annotate({});
    await eventually("the Job is pruned", async () => !(await user.get(KINDS.Job, JOB)));

    await user.delete(KINDS.Namespace, NAMESPACE, { uid: metadata.uid });
    await eventually("an Event reports the timeout", async () => {
      const events = await user.list(KINDS.Event, { namespace: "default" });
      return events.some(({ reason }) => reason === "CleanupTimedOut");
    });
    await annotate({ "example.com/abandon": "true" });
    await eventually("the finalizer is removed", async () => {
      const left = await user.get(KINDS.Namespace, NAMESPACE);
      return left?.metadata.finalizers?.includes(FINALIZER) !== true;
    });
  } finally {
    stop.abort();
    await running;
    await server.close();
  }
});
