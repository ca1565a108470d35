import { expect, it } from "@jest/globals";

import type { RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";
import { unacknowledgedLossOf } from "./volume-export.ts";
import { changeMap, type MapChange } from "./volume-map.ts";

const account = "system/nbd";
const holder = "export";
const MAP: RawstorMapSpec = {
  sizeBytes: 4096,
  epoch: 5,
  policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
  copies: [
    { target: "a", address: "a:1", state: "Current" },
    { target: "b", address: "b:1", state: "Out" },
  ],
  lease: { holder, node: "n", epoch: 5 },
  export: { account },
};

function after(...changes: readonly MapChange[]): RawstorMapSpec {
  return changes.reduce((spec, change) => {
    const outcome = changeMap(spec, change);
    return outcome.kind === "changed" ? outcome.spec : spec;
  }, MAP);
}

const listing = (revision: number, id: string, by = holder): MapChange => {
  return { kind: "export-clients", holder: by, revision, clients: [{ id }] };
};

it("neither a delayed list, another holder nor the operator replaces the clients", () => {
  const key: MapChange = { kind: "export", export: { account, secret: "key" } };
  const spec = after(listing(2, "new"), listing(1, "old"), listing(3, "other", "fenced"), key);
  expect(spec.export?.clients).toEqual([{ id: "new" }]);
});

it("a repeated acknowledgement does not supersede the clients that came after it", () => {
  const acknowledge: MapChange = { kind: "acknowledge-loss", loss: 5 };
  const spec = after({ kind: "lost-writes", holder }, acknowledge, listing(2, "vm"), acknowledge);
  expect(spec.export?.clients).toEqual([{ id: "vm" }]);
});

it("the promotion of a stale copy is a loss of writes", () => {
  expect(unacknowledgedLossOf([after({ kind: "promote", target: "b" }).export])).toBe(6);
});

it("a loss in any stripe needs an acknowledgement of its own", () => {
  const first = { lostWritesEpoch: 7, acknowledgedLoss: 7 };
  expect(unacknowledgedLossOf([first, {}])).toBeUndefined();
  expect(unacknowledgedLossOf([first, { lostWritesEpoch: 7 }])).toBe(14);
});
