import { expect, it } from "@jest/globals";

import { convert } from "./index.ts";

const fn = (key: string, more = "") =>
  `{key: ${key}, provision_config: {container_image: i${more}}}`;
const knative = { image: "i", port: 8080, minScale: 1 };

function functionsOf(text: string) {
  const { objects, refusals } = convert(text);
  expect(refusals).toEqual([]);
  return objects.flatMap((one) => (one.kind === "OdgmCollection" ? [] : one.spec.functions));
}

it("only the functions of a class with the template Knative become Knative Services", () => {
  const scaled = ", port: 81, min_scale: 0, max_scale: 3, max_concurrency: 5";
  const functions = functionsOf(`name: p
functions: [${fn("a")}, ${fn("b", scaled)}, ${fn("c")}]
classes:
- {key: K, function_bindings: [{name: x, function_key: a}, {name: b}]}
- {key: D, function_bindings: [{name: a, function_key: c}]}
deployments:
- {key: k, class_key: K, target_envs: [e], env_templates: {e: kn}}
- {key: d, class_key: D, target_envs: [e], env_templates: {e: dev}}`);
  expect(functions.map((one) => [one?.provision, one?.scale])).toEqual([
    [{ knative }, undefined],
    [{ knative: { image: "i", port: 81, minScale: 0, maxScale: 3, concurrency: 5 } }, undefined],
    [{ deployment: { image: "i", port: 80 } }, undefined],
  ]);
});

it("the functions of a runtime follow its template", () => {
  const functions = functionsOf(`kind: ClassRuntime
metadata: {name: k}
spec: {package_class_key: p.K, selected_template: knative, functions: [${fn("a")}]}`);
  expect(functions.map((one) => one?.provision)).toEqual([{ knative }]);
});
