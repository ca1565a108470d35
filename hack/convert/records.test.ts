import { expect, it } from "@jest/globals";
import { parse } from "yaml";

import { convert, type StoredRecord } from "#api/convert/index.ts";
import type { OPackage } from "#api/oaas/v1alpha1/index.ts";
import { loadSpecSchema } from "#cli/settings/schema.ts";
import {
  deployedFunction,
  deploymentRecords,
  packageRecord,
} from "#test/support/upstream-records.ts";

import { convertedReportOf, rawReportOf } from "./records.ts";

const schema = await loadSpecSchema();
const van = (changes: object = {}) => deploymentRecords("p", "Van", changes);
const parcel = deploymentRecords("p", "Parcel");

function run(records: readonly StoredRecord[]) {
  const report = convertedReportOf([packageRecord("p"), ...records], schema);
  return { ...report, objects: report.documents.map((text) => parse(text) as OPackage) };
}

it("joins a package and its deployment, without upstream's additions", () => {
  const { objects, notes } = run(parcel);
  expect(notes).toEqual([
    "packages/p: warning: class Parcel: left out: persistent false, which is upstream's default",
    "OPackage p: warning: needs Environment edge, which is not in the output",
  ]);
  const telemetry = { logLevel: "Info" };
  expect(objects[0]?.spec.deployments).toEqual([
    { name: "p-parcel", class: "Parcel", environments: ["edge"], partitions: 4, telemetry },
  ]);
  expect(objects[0]?.spec.functions?.[0]?.provision?.deployment?.env).toEqual([
    { name: "HTTP_PORT", value: "8080" },
    { name: "RATE", value: "1.50" },
  ]);
});

it("the order of upstream's maps changes nothing", () => {
  const copy = { ...deployedFunction("1"), config: { HTTP_PORT: "8080", RATE: "1.50" } };
  expect(run(van({ functions: [copy] }))).toEqual(run(van()));
});

it("takes the image that is deployed", () => {
  const { documents, notes } = run(van({ functions: [deployedFunction("2")] }));
  expect(documents.join()).toContain("example.com/track:2");
  expect(notes.join()).toContain("function track is deployed with other settings");
});

it.each([
  ["condition: DELETED is ignored", { condition: "DELETED" }],
  ...["available_location", "extra"].map((field): [string, object] => {
    const copy = { ...deployedFunction("1"), [field]: "eu" };
    return [`function track: ${field}: left out`, { functions: [copy, copy] }];
  }),
])("warns once that %p, and keeps the deployment", (note, changes) => {
  const { notes, objects } = run(van(changes));
  expect(notes.filter((one) => one.includes(`p-van: warning: ${note}`))).toHaveLength(1);
  expect(objects).toEqual(run(van()).objects);
});

it.each([
  ["deployments/q-van: warning: left out: there is no package q", deploymentRecords("q", "Van")],
  ["env_templates[far]: left out", van({ env_templates: { edge: "dev", far: "knative" } })],
  ["binding find is not deployed upstream", van({ functions: [] })],
  ["deployments/p-van: warning: extra: left out", [...parcel, ...van({ extra: 1 })]],
  ["needs Environment far", van({ target_envs: ["edge", "far"] })],
  ["needs OPackage gone", [packageRecord("q", { dependencies: ["p", "gone"] })]],
])("converts with the note %p", (note, records) => {
  const { notes, isRefused } = run(records);
  expect(notes.join("\n")).toContain(note);
  expect(isRefused).toBe(false);
});

it.each([
  ["packages/q: refused: is not JSON", [{ key: "packages/q", text: "{" }]],
  ["packages/q: refused: is not a JSON object", [{ key: "packages/q", text: "null" }]],
  ["packages/q: refused: name: differs", [packageRecord("q", { name: "p" })]],
  ["packages/q: refused: classes: must be a list", [packageRecord("q", { classes: 1 })]],
  ["deployments/p-van: refused: class_key: must be text", van({ class_key: null })],
  ["deployed with different settings", [...parcel, ...van({ functions: [deployedFunction("2")] })]],
  ["deployments/p-van: refused: functions:", van({ functions: [{ function_key: "gone" }] })],
  ["OPackage p: refused: spec.deployments[0].class", deploymentRecords("p", "Gone")],
  ["p-parcel is listed twice", [...parcel, ...van({ key: "P_Parcel" })]],
  ["OPackage q: refused: spec.version", [packageRecord("q", { version: "1".repeat(300) })]],
])("prints nothing after %p", (note, records) => {
  const { notes, documents, isRefused } = run(records);
  expect(notes.join("\n")).toContain(note);
  expect({ documents, isRefused }).toEqual({ documents: [], isRefused: true });
});

it("the raw documents convert to the same objects, also beside an unreadable record", () => {
  const raw = rawReportOf([packageRecord("p"), { key: "packages/q", text: "" }, ...parcel]);
  expect(raw.isRefused).toBe(true);
  expect(convert(raw.documents.join("---\n")).objects).toEqual(run(parcel).objects);
});
