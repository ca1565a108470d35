// The converter reports, with its line, any value that the API server or the operator would refuse.
import { expect, it } from "@jest/globals";

import { convert } from "./index.ts";

const withFunction = (fields: string): string => `name: p\nfunctions:\n- {name: f, ${fields}}\n`;
const withCondition = (text: string): string =>
  `${withFunction("provision: {docker: {image: i}}")}classes:
- {name: C, functions: [{function: f, condition: '${text}'}]}`;

it.each([
  [withCondition("x >"), 5, "classes[0].functions[0].condition"],
  [withCondition("x > 1"), 5, "classes[0].functions[0].condition"],
  [
    withFunction("provision: {knative: {image: i, minScale: 2, maxScale: 1}}"),
    3,
    "functions[0].provision.knative.minScale",
  ],
  [
    withFunction("provision_config: {container_image: i, min_scale: 2, max_scale: 1}"),
    3,
    "functions[0].provision_config.min_scale",
  ],
])("refuses %j in line %i", (text, line, path) => {
  expect(convert(text).refusals).toMatchObject([{ line, path }]);
});

it.each([
  withCondition('object.id != ""'),
  withFunction("provision: {knative: {image: i, minScale: 2, maxScale: 2}}"),
  withFunction("provision: {knative: {image: i, minScale: 2, maxScale: 0}}"),
])("accepts %j", (text) => {
  expect(convert(text).refusals).toEqual([]);
});

const OPTIONS = "\n  options: {mst_sync_intervall: '5', cas: Local}";

it.each([
  `- name: c${OPTIONS}`,
  `{name: p, deployments: [{name: c,${OPTIONS}}]}`,
  `{kind: ClassRuntime, metadata: {name: c}, spec: {package_class_key: p.C, odgm_config: {${OPTIONS}}}}`,
])("keeps the misspelt option of %j, and names the nearest", (text) => {
  const { objects, warnings } = convert(text);
  expect(warnings).toMatchObject([
    { line: 2, message: "mst_sync_intervall is unknown; did you mean mst_sync_interval?" },
  ]);
  expect(JSON.stringify(objects)).toContain("mst_sync_intervall");
});

it.each([
  ["minScale: -1, maxScale: -1, concurrency: -1, targetConcurrency: -1, port: 0", {}, 0],
  ["concurrency: 8, targetConcurrency: 4", { concurrency: 8 }, 1],
  ["concurrency: -1, targetConcurrency: 4", { concurrency: 4 }, 1],
])("Java's knative with %s becomes %j, with %i warnings", (given, want, count) => {
  const { objects, warnings } = convert(withFunction(`provision: {knative: {image: i, ${given}}}`));
  const provision = { knative: { image: "i", ...want } };
  expect(objects[0]?.spec).toEqual({ functions: [expect.objectContaining({ provision })] });
  expect(warnings).toHaveLength(count);
});
