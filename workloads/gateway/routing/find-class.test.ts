import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { ClsRoutingSchema } from "#api/gen/oprc-route_pb.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { callerIn } from "../callers.ts";
import { findClass, noClass, type Caller, type ClassSubject } from "./find-class.ts";
import { RouteTable } from "./table.ts";

const GATEWAY = "spiffe://c/ns/oaas-system/gateway";
const memberOf = (namespace: string) => `spiffe://c/ns/${namespace}/odgm/m`;

function tableOf(...entries: readonly MessageInitShape<typeof ClsRoutingSchema>[]): RouteTable {
  const table = new RouteTable(silentLogger);
  table.loadFile(entries.map((entry) => create(ClsRoutingSchema, { partitions: 1, ...entry })));
  return table;
}

const entry = (name: string, namespace: string, ...otherNamespaces: readonly string[]) => ({
  name,
  namespace,
  otherNamespaces: [...otherNamespaces],
  linkIdentity: memberOf(namespace),
});

const table = tableOf(
  entry("shop.Cart", "staging", "prod"),
  entry("prod/shop.Cart", "prod"),
  entry("shop.Only", "staging"),
  entry("prod/shop.Left", "prod"),
  entry("lib.Common", "staging"),
  entry("lib.Had", "staging", "prod"),
);

const from = (namespace: string, cls = "shop.Cart"): Caller => ({
  cls,
  namespace,
  isTrusted: true,
});

describe("the class that a call means", () => {
  it.each<[string, ClassSubject, string | undefined]>([
    ["the owner's of the short address", { cls: "shop.Cart" }, "staging"],
    [
      "that of the namespace, the short one's",
      { cls: "shop.Cart", namespace: "staging" },
      "staging",
    ],
    ["that of the namespace", { cls: "shop.Cart", namespace: "prod" }, "prod"],
    ["none in a namespace without it", { cls: "shop.Only", namespace: "prod" }, undefined],
    ["no other namespace's when the owner is gone", { cls: "shop.Left" }, undefined],
    ["no name of the table", { cls: "prod/shop.Cart" }, undefined],
    ["a function's own", { cls: "shop.Cart", caller: from("prod") }, "prod"],
    [
      "what a function names",
      { cls: "shop.Cart", namespace: "staging", caller: from("prod") },
      "staging",
    ],
    [
      "of its own package only a function's own",
      { cls: "shop.Only", caller: from("prod") },
      undefined,
    ],
    [
      "a shared one, for functions that never had it",
      { cls: "lib.Common", caller: from("prod") },
      "staging",
    ],
    ["none, for functions whose own is gone", { cls: "lib.Had", caller: from("prod") }, undefined],
  ])("is %s", (_name, subject, want) => {
    expect(findClass(table, subject)?.namespace).toBe(want);
  });

  it("is the only one there is where the table knows no namespaces", () => {
    const old = tableOf({ name: "shop.Cart" });
    expect(findClass(old, { cls: "shop.Cart", caller: from("prod") })?.name).toBe("shop.Cart");
    expect(findClass(old, { cls: "shop.Cart", namespace: "prod" })).toBeUndefined();
    const served = tableOf({ name: "shop.Cart", linkIdentity: memberOf("prod") });
    expect(findClass(served, { cls: "shop.Cart", namespace: "prod" })?.name).toBe("shop.Cart");
  });
});

it("a class that is not there: the answer has the addresses of those of its name", () => {
  expect(noClass(table, { cls: "shop.Left" }).message).toBe(
    'class "shop.Left" is not served here; there is /api/namespaces/prod/class/shop.Left',
  );
  expect(noClass(table, { cls: "shop.Only", namespace: "prod" }).message).toBe(
    'class "shop.Only" is not served in namespace "prod"; ' +
      "there is /api/namespaces/staging/class/shop.Only",
  );
  expect(noClass(table, { cls: "x" }).message).toBe('class "x" is not served here');
});

describe("the caller", () => {
  it.each<[string, string, string, Caller]>([
    ["a member's own class", "shop.Cart", memberOf("prod"), from("prod")],
    ["a gateway's word", "prod/shop.Cart", GATEWAY, from("prod")],
    [
      "a gateway's word without a namespace",
      "shop.Only",
      GATEWAY,
      { ...from("staging", "shop.Only"), isUnscoped: true },
    ],
    [
      "a member for another class, not believed",
      "shop.Cart",
      memberOf("dev"),
      { ...from("dev"), isTrusted: false },
    ],
  ])("%s", (_name, cls, signer, want) => {
    expect(callerIn({ cls, signers: [signer] }, table, [GATEWAY])).toEqual(want);
  });
});
