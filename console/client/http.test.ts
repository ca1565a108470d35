import { expect, it } from "@jest/globals";

import { HttpError } from "./http.ts";

it.each([
  [
    { error: "argument.cents: too small", issues: [] },
    "INVALID_REQUEST: argument.cents: too small",
  ],
  [{ error: { code: "NO_CALL", message: "it has ended" } }, "NO_CALL: it has ended"],
  [{ error: "declined", left: 3 }, 'HTTP 400: {"error":"declined","left":3}'],
])("describes the answer %j", (body, want) => {
  expect(new HttpError(400, JSON.stringify(body)).message).toBe(want);
});
