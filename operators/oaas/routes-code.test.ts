import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";

import { routedClasses } from "./routed.ts";
import { classRoute } from "./routes.ts";

function runtimeIn(namespace: string): ClassRuntime {
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: { namespace, name: "cart" },
    spec: { class: "shop.Cart" },
    status: { codeRevision: `of-${namespace}` },
  };
}

it("a route has the code revision of the ClassRuntime in its own namespace", () => {
  const collection: OdgmCollection = {
    apiVersion: "oaas.io/v1alpha1",
    kind: "OdgmCollection",
    metadata: { namespace: "a", name: "cart" },
    spec: { collection: "shop.Cart", partitions: 1, nodes: 1 },
  };
  const runtimes = [runtimeIn("a"), runtimeIn("b")];
  const { routed } = routedClasses(runtimes, [collection], () => create(CollectionSpecSchema));
  const routes = routed.filter(({ kind }) => kind === "collection");
  expect(routes.map((one) => classRoute(one, "cluster").codeRevision)).toEqual(["of-a"]);
});
