// A target on a raw device: nothing on the device changes before a pod has found it empty.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";
import type { StatefulSet } from "kubernetes-types/apps/v1.js";
import { parse } from "yaml";

import type { OstRefusal } from "#api/workload/rawstor/ost.ts";

import type { Observed, ObservedTarget, TargetDefaults, TargetRecord } from "./plan/plan.ts";
import { plan } from "./plan/plan.ts";
import { encodeRecord, parseRecord } from "./plan/record.ts";
import { render, type TargetChild } from "./render.ts";
import { computeStatus } from "./status.ts";

const DEVICE = "/dev/disk/by-id/nvme-a";
const read = <T>(name: string): T =>
  parse(readFileSync(join(import.meta.dirname, "testdata", name), "utf8")) as T;
const { observed: serving, defaults } = read<{
  readonly observed: Omit<Observed, "target">;
  readonly defaults: TargetDefaults;
}>("serving.yaml");
const folder = read<ObservedTarget>("folder.yaml");
const target = { ...folder, spec: { nodeName: folder.spec.nodeName, device: DEVICE } };
const { uid } = target.metadata;

/** One pass over a target whose pod is not ready, and has refused the device if `refusal` is set. */
function pass(record: TargetRecord, refusal?: OstRefusal, spec: object = {}) {
  const pod = { ...serving.pod!, ready: false, ...(refusal === undefined ? {} : { refusal }) };
  const observed: Observed = {
    ...serving,
    target: { ...target, spec: { ...target.spec, ...spec } },
    record,
    pod,
    seen: { kind: "absent" },
  };
  const next = plan(observed, new Date(0), defaults);
  const children = render(observed, next, defaults) as readonly TargetChild[];
  const objectOf = (kind: string) => children.find(({ object }) => object.kind === kind)?.object;
  const podSpec = (objectOf("StatefulSet") as StatefulSet).spec?.template.spec;
  const { conditions } = computeStatus(observed, next, false);
  return {
    record: parseRecord(encodeRecord(next.record)) as TargetRecord,
    volume: objectOf("PersistentVolume"),
    mayFormat: JSON.stringify(podSpec).includes("IfBlank"),
    changesOwners: podSpec?.securityContext?.fsGroup !== undefined,
    ready: conditions.find(({ type }) => type === "Ready"),
    isStalled: conditions.some(({ type }) => type === "Stalled"),
  };
}

const UNTOUCHED = { mayFormat: false, changesOwners: false };

it("is a local volume with ext4", () => {
  const first = pass({ target: uid });
  expect(first.volume).toMatchObject({ spec: { local: { path: DEVICE, fsType: "ext4" } } });
  expect(first).toMatchObject(UNTOUCHED);
});

it("is formatted only after the finding that it is empty has been stored", () => {
  const found = pass({ target: uid }, "EmptyDisk");
  expect(found).toMatchObject({ ...UNTOUCHED, isStalled: false, ready: { reason: "Formatting" } });
  expect(pass(found.record)).toMatchObject({ mayFormat: true, changesOwners: true });
});

it.each<readonly [string, TargetRecord, OstRefusal]>([
  ["has other files", { target: uid }, "ForeignDisk"],
  ["cannot be read", { target: uid }, "DiskUnavailable"],
  ["belongs to another target", { target: uid }, "WrongDisk"],
  ["replaces a registered one", { target: uid, incarnation: "first" }, "EmptyDisk"],
  ["follows an empty one of an earlier target", { target: "old", blankFor: "old" }, "ForeignDisk"],
])("is left as it is if it %s", (_what, record, refusal) => {
  const second = pass(pass(record, refusal).record, refusal);
  expect(second).toMatchObject({ ...UNTOUCHED, isStalled: true, ready: { reason: refusal } });
});

const PROTECTED = ["noatime", "ro", "rw"];

it.each<readonly [string, Parameters<typeof pass>, readonly string[]]>([
  ["is new", [{ target: uid }], ["noatime"]],
  ["is registered", [{ target: "an earlier one", incarnation: "first" }], PROTECTED],
  ["has been mounted and found empty", [{ target: uid }, "EmptyDisk"], PROTECTED],
  ["has the data of another cluster", [{ target: uid }, "WrongDisk"], PROTECTED],
  ["has formatDevice: false", [{ target: uid }, undefined, { formatDevice: false }], PROTECTED],
  [
    "is named by its file system",
    [{ target: uid }, undefined, { device: "/dev/disk/by-uuid/0a1b" }],
    PROTECTED,
  ],
])("the mount options of a device that %s", (_what, given, mountOptions) => {
  expect(pass(...given).volume).toMatchObject({ spec: { mountOptions } });
});
