import { expect, it } from "@jest/globals";

import { group, oneOf, SWITCH, value } from "#hack/release/chart/schema.ts";

import { renderHelmPage } from "./helm-values.ts";

it("lists single values first, and nested ones by their whole path below their group", () => {
  const log = group("Its log.", { level: value("How\nmuch.", oneOf("info", "warn"), "info") });
  const values = {
    gateway: group("The gateway.", { log }),
    strict: value("A | B.", SWITCH, false),
  };
  const lines = renderHelmPage(group("All.", values)).split("\n");
  expect(lines.filter((line) => /^(## |\| `(strict|gateway\.log))/.test(line))).toEqual([
    "## General",
    "| `strict` | `false` | A \\| B. |",
    "## `gateway`",
    '| `gateway.log.level` | `"info"` | How much. One of `"info"`, `"warn"`. |',
    "## Production values",
  ]);
});
