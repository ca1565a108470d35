import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema, MemberStatusSchema } from "#api/gen/oaas-admin_pb.ts";

import { planCallFormat, withinCallFormat } from "./call-format.ts";
import type { MemberSeen } from "./observed.ts";

const member = (callFormat: number): MemberSeen => ({
  kind: "known",
  status: create(MemberStatusSchema, { callFormat }),
});
const [OLD, SECOND, NEW] = [member(0), member(2), member(3)];
const SILENT: MemberSeen = { kind: "connecting" };
const data = (callFormat: number) =>
  create(CollectionSpecSchema, { callFormat, members: [{ ordinal: 0 }, { ordinal: 1 }] });

it.each([
  ["new data", undefined, [undefined], [NEW, NEW], 3],
  ["new data that is deferred", undefined, [1], [NEW, NEW], 0],
  ["new data on an older image", undefined, [2], [OLD, OLD], 0],
  ["upgraded members", data(0), [2], [NEW, NEW], 2],
  ["a spec that the former operator wrote", data(0), [undefined], [NEW, NEW], 0],
  ["a deferred upgrade", data(0), [1], [NEW, NEW], 0],
  ["one older member", data(0), [2], [NEW, OLD], 0],
  ["one silent member", data(0), [2], [NEW, SILENT], 0],
  ["a member that is not observed", data(0), [2], [NEW], 0],
  ["an older member that is joining", data(0), [2], [NEW, NEW, OLD], 0],
  ["a site that defers", data(0), [2, 1], [NEW, NEW], 0],
  ["a site that cannot be read", data(0), [2, undefined], [NEW, NEW], 0],
  ["deferring after the step", data(2), [1], [SILENT, OLD], 2],
  ["new data on members of format 2", undefined, [3], [SECOND, SECOND], 2],
  ["members that skip format 2", data(0), [3], [NEW, NEW], 3],
  ["a member that only reaches format 2", data(0), [3], [NEW, SECOND], 2],
  ["members upgraded to format 3", data(2), [3], [NEW, NEW], 3],
  ["one member of format 2", data(2), [3], [NEW, SECOND], 2],
  ["a silent member at format 2", data(2), [3], [NEW, SILENT], 2],
  ["a site of format 2", data(2), [3, 2], [NEW, NEW], 2],
  ["a spec that does not ask for format 3", data(2), [undefined], [NEW, NEW], 2],
  ["deferring at format 2", data(2), [1], [NEW, NEW], 2],
])("the call format with %s", (_name, current, asked, members, want) => {
  expect(planCallFormat(current, asked, new Map(members.entries()))).toBe(want);
});

it("a generation of the first format has no field that older members do not know", () => {
  const specOf = (options: object) => {
    const functions = [{ name: "pay", durable: true, ...options }];
    return create(CollectionSpecSchema, { functions, sites: [{ functions }] });
  };
  const holding = specOf({ method: true, hold: true, attempts: 3 });
  expect(withinCallFormat(holding)).toEqual(specOf({}));
  expect(withinCallFormat({ ...holding, callFormat: 2 }).sites).toEqual(holding.sites);
});

it("keeps the option interruptible from generations before call format 3", () => {
  const functions = [{ interruptible: true }];
  const specs = [0, 2, 3].map((callFormat) =>
    create(CollectionSpecSchema, { functions, callFormat }),
  );
  const kept = specs.map((spec) => withinCallFormat(spec).functions[0]?.interruptible);
  expect(kept).toEqual([false, false, true]);
});
