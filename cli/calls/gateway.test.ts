import { expect, it } from "@jest/globals";

import { refusalOf } from "./gateway.ts";

it.each([
  ["a current gateway, in any words", { message: "elsewhere", namespaces: ["a", "b"] }],
  [
    "an older gateway",
    { message: "there is /api/namespaces/a/class/C, /api/namespaces/b/class/C" },
  ],
])("NO_CLASS of %s names the namespaces that have the class", (_, fault) => {
  expect(refusalOf({ status: 404, code: "NO_CLASS", ...fault })).toMatchObject({
    namespaces: ["a", "b"],
  });
});
