import { expect, it } from "@jest/globals";
import type { Pod } from "kubernetes-types/core/v1.js";

import type { ClassRuntime, IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { encodeCodeReport } from "#api/workload/oaas/classes/code.ts";

import { indexesOf } from "./indexes.ts";

const OLD = { name: "by", fields: ["state"], initial: ["null"] };
const NEW = { ...OLD, fields: ["day"] };
const MIGRATED = { ...OLD, migrations: 2 };

const RUNTIME: ClassRuntime = {
  apiVersion: "oaas.io/v1alpha1",
  kind: "ClassRuntime",
  metadata: { name: "cart" },
  spec: { class: "shop.Cart", functions: [{ name: "code", provision: { code: { source: "x" } } }] },
  status: { indexes: [OLD] },
};

function pod(indexes: readonly IndexDefinition[], migrations = 0): Pod {
  const methods = [{ name: "add", stateless: false, readonly: false }];
  const terminated = { exitCode: 0, message: encodeCodeReport({ methods, indexes, migrations }) };
  const container = { name: "check", image: "", imageID: "", ready: true, restartCount: 0 };
  return {
    metadata: { labels: { "oaas.io/function": "code" } },
    status: { initContainerStatuses: [{ ...container, state: { terminated } }] },
  };
}

it.each([
  { when: "no pod runs", pods: [], want: [OLD] },
  { when: "new code starts", pods: [pod([NEW]), pod([OLD])], want: [OLD, NEW] },
  { when: "the old pods are gone", pods: [pod([NEW]), pod([NEW])], want: [NEW] },
  { when: "a pod lacks a migration", pods: [pod([MIGRATED], 2), pod([OLD], 1)], want: [OLD] },
  { when: "all pods have it", pods: [pod([MIGRATED], 2)], want: [MIGRATED] },
  { when: "no pod declares one", pods: [pod([])], want: [] },
])("the indexes of a class when $when", ({ pods, want }) => {
  expect(indexesOf(RUNTIME, pods)).toEqual(want);
});
