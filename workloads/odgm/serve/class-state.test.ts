import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { NOTHING_HIDDEN } from "#workloads/core/entries/index.ts";
import type { ObjectWrite } from "#workloads/core/store/index.ts";

import { withClassRules } from "./class-state.ts";

it("lets a Singleton have its one object, and others go", () => {
  const resolvedClassJson = JSON.stringify({ stateType: "Singleton" });
  const spec = create(CollectionSpecSchema, { collection: "shop.Prices", resolvedClassJson });
  const says = (write: ObjectWrite) => withClassRules(spec, write, NOTHING_HIDDEN);
  const set = (id: string): ObjectWrite => {
    return { kind: "mutate", id, sets: [], deletes: [], create: true };
  };
  expect(says(set("singleton"))).toEqual(set("singleton"));
  expect(says({ kind: "delete", id: "old" })).toEqual({ kind: "delete", id: "old" });
  expect(() => says(set("other"))).toThrow(
    'class shop.Prices is a Singleton: its one object is "singleton"',
  );
});
