// The refusals that reveal mistakes in a controller.
import { apiVersionOf, type KindId } from "#api/meta/index.ts";
import { ApiError, excessesOf, isContentRefused } from "#controllers/runtime/client/errors.ts";
import { objectPath } from "#controllers/runtime/client/paths.ts";
import { KINDS } from "#controllers/runtime/index.ts";

import { GIZMO } from "./gizmo.ts";
import type { Session } from "./session.ts";

/** Applies an object. Only refusals are compared, because the fake adds no defaults. */
async function apply(
  s: Session,
  status: number,
  kind: KindId,
  content: { readonly metadata?: object; readonly spec?: object; readonly status?: object },
): Promise<unknown> {
  const key = { namespace: s.namespace, name: kind.namespaced ? "one" : `${s.namespace}-one` };
  const path = objectPath(kind, key, content.status === undefined ? undefined : "status");
  const metadata = { ...content.metadata, name: key.name };
  const body = { apiVersion: apiVersionOf(kind), kind: kind.kind, ...content, metadata };
  const query = { fieldManager: "test", force: "true" };
  const answer = await s.call(status, "PATCH", path, { type: "apply", body, query });
  if (status < 300) s.log.pop();
  return answer;
}

function template(app: string, restartPolicy = "Always"): object {
  const containers = [{ name: "main", image: "example/app:1" }];
  return { metadata: { labels: { app } }, spec: { restartPolicy, containers } };
}

function replicated(app: string): object {
  return { replicas: 0, selector: { matchLabels: { app } }, template: template(app) };
}

const JOB = { parallelism: 0, template: template("a", "Never") };
const READY = { type: "Ready", status: "True", observedGeneration: 1 };

/** The cases about validation. */
export const VALIDATION_CASES: readonly {
  readonly name: string;
  run(s: Session): Promise<void>;
}[] = [
  {
    name: "malformed labels, annotations and finalizers",
    async run(s) {
      for (const key of ["/owner-uid", "a/b/c", "Example.io/a", "a b", "x".repeat(64)]) {
        await apply(s, 422, GIZMO, { metadata: { labels: { [key]: "1" } } });
      }
      for (const value of ["a/b", "-a", "x".repeat(64)]) {
        await apply(s, 422, KINDS.ConfigMap, { metadata: { labels: { a: value } } });
      }
      await apply(s, 422, GIZMO, { metadata: { annotations: { "/owner": "x" } } });
      await apply(s, 422, GIZMO, { metadata: { finalizers: ["/children"] } });
      const labels = { "apps/A_b.c": "", long: "x".repeat(63) };
      await apply(s, 201, GIZMO, { metadata: { labels, annotations: { "Example.io/a": "a b" } } });
    },
  },
  {
    name: "malformed selectors",
    async run(s) {
      for (const labelSelector of ["/owner-uid", "a=b/c", "a in (b,-c)", "a b", "a,!/b"]) {
        await s.call(400, "GET", s.gizmo(), { query: { labelSelector } });
        await s.watch(s.gizmo(), { labelSelector }, 0, () => Promise.resolve());
      }
    },
  },
  {
    name: "fields that a CRD lacks",
    async run(s) {
      await apply(s, 500, GIZMO, { spec: { unknown: 1 } });
      await apply(s, 201, GIZMO, { spec: { options: { unknown: "1" } } });
      await apply(s, 500, GIZMO, { status: { unknown: 1 } });
    },
  },
  {
    name: "a status beyond its schema, as the status writer reads the refusal",
    async run(s) {
      await apply(s, 201, GIZMO, { spec: {} });
      const odd = { name: 'a] "b', words: ["x=", "x="] };
      const rows = [
        [500, [{ name: "a" }, { name: "a" }]],
        [500, [odd]],
        [500, [odd, { name: "a" }, { name: "a" }]],
        [422, [{ name: "a" }, { name: "b" }, { name: "c" }]],
        [422, [{ name: "a", words: ["1", "2", "12345"] }]],
        [422, [{ name: "a", words: ["!"] }]],
      ] as const;
      for (const [status, parts] of rows) {
        const body = await apply(s, status, GIZMO, { status: { parts } });
        const error = new ApiError({ status, body, what: "apply" });
        const excesses = excessesOf(error).map((one) => JSON.stringify(one));
        s.log.push([isContentRefused(error), ...excesses.toSorted()]);
      }
    },
  },
  {
    name: "the framework's status on built-in kinds",
    async run(s) {
      const rows = [
        [KINDS.Namespace, {}, 500],
        [KINDS.Deployment, { spec: replicated("a") }, 500],
        [KINDS.StatefulSet, { spec: replicated("b") }, 500],
        [KINDS.Job, { spec: JOB }, 500],
        [KINDS.Service, { spec: { clusterIP: "None" } }, 500],
        [KINDS.ConfigMap, {}, 404],
        [KINDS.NetworkPolicy, {}, 404],
      ] as const;
      for (const [kind, content, code] of rows) {
        await apply(s, 201, kind, content);
        await apply(s, code, kind, { status: { observedGeneration: 1, conditions: [READY] } });
      }
    },
  },
  {
    name: "immutable fields",
    async run(s) {
      await apply(s, 201, KINDS.Job, { spec: JOB });
      await apply(s, 200, KINDS.Job, { spec: { ...JOB, activeDeadlineSeconds: 600 } });
      await apply(s, 422, KINDS.Job, { spec: { ...JOB, template: template("b", "Never") } });
      await apply(s, 201, KINDS.Deployment, { spec: replicated("a") });
      await apply(s, 422, KINDS.Deployment, { spec: replicated("b") });
    },
  },
];
