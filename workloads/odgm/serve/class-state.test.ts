import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { NOTHING_HIDDEN } from "#workloads/core/grid/entries/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";

import { hiddenFromCaller, withClassRules } from "./class-state.ts";

it("lets a Singleton write only its one object, but delete others", () => {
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

it.each([
  ["", []],
  [JSON.stringify({ keys: [{ name: "pin", access: "Private" }] }), ["pin"]],
])("hides the list of alarms from other classes (%#)", (resolvedClassJson, declared) => {
  const spec = create(CollectionSpecSchema, { collection: "shop.Cart", resolvedClassJson });
  const callers = {
    namespace: "prod",
    issue: (cls: string) => cls,
    callerOf: (credential: string) => (credential === "expired" ? undefined : credential),
  };
  const hiddenFor = (credential?: string) =>
    hiddenFromCaller(spec, callers, {
      headers: credential === undefined ? {} : { [CALLER_HEADER]: credential },
    });
  expect([...hiddenFor().keys()]).toEqual([...declared, "$oaas"]);
  expect([...hiddenFor("shop.Mail").keys()]).toEqual([...declared, "$oaas"]);
  expect([...hiddenFor("shop.Cart").keys()]).toEqual([]);
  expect([...hiddenFor("expired").keys()]).toEqual(declared);
  const write: ObjectWrite = {
    kind: "mutate",
    id: "a",
    sets: [],
    deletes: ["$oaas"],
    create: false,
  };
  expect(() => withClassRules(spec, write, hiddenFor())).toThrow('entry "$oaas": it is Private');
  expect(withClassRules(spec, write, hiddenFor("shop.Cart"))).toEqual(write);
});
