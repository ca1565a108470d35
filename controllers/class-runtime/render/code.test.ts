import { expect, it } from "@jest/globals";

import { codeParts } from "./code.ts";

it("pods of a class's source pull the runner's image with the operator's Secrets", () => {
  const code = { source: "export default class {}" };
  const settings = { runnerImage: "r/runner:1", imagePullSecrets: ["registry"] };
  expect(codeParts(code, settings)).toMatchObject({
    image: "r/runner:1",
    imagePullSecrets: [{ name: "registry" }],
  });
  expect(codeParts(code, { runnerImage: "r/runner:1" })).not.toHaveProperty("imagePullSecrets");
  expect(codeParts(code, {})).toBeUndefined();
});
