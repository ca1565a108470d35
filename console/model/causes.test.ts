import { expect, it } from "@jest/globals";

import { causesOf } from "./causes.ts";
import { applyEvents, EMPTY_CLUSTER, type ClusterEvent } from "./cluster.ts";
import { healthOf } from "./health.ts";

/** `id` and `owner` are KIND/NAME. Each condition is TYPE=STATUS=REASON=MESSAGE. */
function itemOf(id: string, owner: string, conditions: readonly string[], spec = {}) {
  const [kind = "", name = ""] = id.split("/");
  const [ownerKind = "", ownerName = ""] = owner.split("/");
  const reference = {
    apiVersion: "v1",
    kind: ownerKind,
    name: ownerName,
    uid: "",
    controller: true,
  };
  return {
    apiVersion: "v1",
    kind,
    metadata: {
      name,
      ...(kind !== "S3Store" && { namespace: "ns" }),
      ownerReferences: [reference],
    },
    spec,
    status: {
      conditions: conditions.map((text) => {
        const [type = "", status, reason = "", message = ""] = text.split("=");
        const is = status === "True" ? ("True" as const) : ("False" as const);
        return { type, status: is, reason, message, lastTransitionTime: "" };
      }),
    },
  };
}

type Item = ReturnType<typeof itemOf>;

const clusterOf = (items: readonly Item[]) =>
  applyEvents(
    EMPTY_CLUSTER,
    items.map((item): ClusterEvent => ({ type: "put", kind: item.kind, item })),
  );

const rowsOf = (...items: readonly Item[]): readonly string[] =>
  causesOf(clusterOf(items)).map(
    ({ item, source, health }) => `${item.metadata.name} ${source.metadata.name} ${health.reason}`,
  );

it("a quota that stops a grid is one row, under the name of the package", () => {
  const quota = "Ready=False=QuotaExceeded=";
  expect(
    rowsOf(
      itemOf("OPackage/shop", "", [`${quota}cart in default: pod data-0 exceeds; pod f exceeds`]),
      itemOf("ClassRuntime/cart", "OPackage/shop", [`${quota}pod data-0 exceeds; pod f exceeds`]),
      itemOf("OdgmCollection/of-cart", "ClassRuntime/cart", ["Ready=False=WaitingForData=wait"], {
        grid: "data",
      }),
      itemOf("OdgmCollection/data", "OPackage/shop", [`${quota}pod data-0 exceeds`]),
    ),
  ).toEqual([expect.stringMatching(/^shop \w+ QuotaExceeded$/)]);
});

it("different causes in one package, and one cause in two packages, have their own rows", () => {
  expect(
    rowsOf(
      itemOf("OPackage/shop", "", ["Ready=False=CrashLooping=cart in default: it ended; 1 more"]),
      itemOf("ClassRuntime/cart", "OPackage/shop", ["Ready=False=CrashLooping=it ended"]),
      itemOf("ClassRuntime/mail", "OPackage/shop", ["Ready=False=ImagePullFailed=no image"]),
      itemOf("OPackage/bank", "", ["Ready=False=CrashLooping=it ended"]),
    ),
  ).toEqual(["shop cart CrashLooping", "shop mail ImagePullFailed", "bank bank CrashLooping"]);
});

it.each([
  ["Ready=True", ["shop data DeadLetters"]],
  ["Ready=False=StorageFull=full", ["shop data StorageFull", "shop data DeadLetters"]],
])("dead letters need attention, once, beside %s", (ready, want) => {
  const conditions = [ready, "CallsFailing=True=DeadLetters=shop.Cart has dead letters"];
  expect(
    rowsOf(
      itemOf("OPackage/shop", "", conditions),
      itemOf("ClassRuntime/cart", "OPackage/shop", conditions),
      itemOf("OdgmCollection/data", "ClassRuntime/cart", conditions),
    ),
  ).toEqual(want);
});

it("dead letters do not hide a crash", () => {
  const both = ["Ready=True", "CallsFailing=True=Crashing=add crashed; has letters"];
  const letters = ["Ready=True", "CallsFailing=True=DeadLetters=has letters"];
  const rows = rowsOf(
    itemOf("OPackage/shop", "", both),
    itemOf("ClassRuntime/cart", "OPackage/shop", both),
    itemOf("OdgmCollection/data", "ClassRuntime/cart", letters),
  );
  expect(rows.toSorted()).toEqual(["shop cart Crashing", "shop data DeadLetters"]);
});

it("objects that own each other do not hang the page", () => {
  const ready = "Ready=False=Invalid=";
  const items = [itemOf("A/a", "B/b", [`${ready}one`]), itemOf("B/b", "A/a", [`${ready}two`])];
  expect(rowsOf(...items)).toHaveLength(2);
});

it.each([
  [["Ready=False=NotWritable=uploads fail"], "Degraded", "S3Store main: uploads fail"],
  [["Ready=True", "Redundant=False=Degraded=one copy"], "Degraded", "S3Store main: one copy"],
  [["Ready=True", "BackedUp=False=NoBackup=none"], "Ready", ""],
])(
  "a bucket of a store with %j is %s, and only the store gets a row",
  (conditions, state, message) => {
    const bucket = itemOf("S3Bucket/photos", "", ["Ready=True"], { store: "main" });
    const items = [bucket, itemOf("S3Store/main", "", conditions)];
    expect(healthOf(clusterOf(items), bucket)).toMatchObject({ state, message });
    expect(rowsOf(...items)).toEqual([expect.stringMatching(/^main main /)]);
  },
);
