import { expect, it } from "@jest/globals";
import { waitForCrds } from "./crds.ts";

const definition = (conditions: unknown) => ({ metadata: { name: "a" }, status: { conditions } });
const established = (status: string) => definition([{ type: "Established", status }]);

it("waits while the conditions of a definition are null or false", async () => {
  const answers = [
    definition(null),
    { items: [established("True"), established("False")] },
    { items: [established("True"), established("True")] },
  ];
  const kubectl = () =>
    Promise.resolve({ code: 0, stdout: JSON.stringify(answers.shift()), stderr: "" });
  await waitForCrds({ kubectl });
  expect(answers).toEqual([]);
});
