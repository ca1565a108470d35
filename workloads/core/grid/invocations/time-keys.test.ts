import { expect, it } from "@jest/globals";

import { timeText } from "./time-keys.ts";

it.each([
  [0, "000000000000"],
  [2 ** 24 - 1, "000000ffffff"],
  [2 ** 24, "000001000000"],
  [1_800_000_000_001, "01a3185c5001"],
  [16 ** 12 - 1, "ffffffffffff"],
])("the time %d is stored as %s", (atMs, text) => expect(timeText(atMs)).toBe(text));
