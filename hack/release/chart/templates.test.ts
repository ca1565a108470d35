// Tests the additions of the chart's templates to the objects of config/.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { objectsOf } from "../config.ts";
import { templateOf } from "./templates.ts";

it("an uninstall keeps the policy that protects maps, and its binding", async () => {
  const file = join(import.meta.dirname, "../../../config/csi/map-protection.yaml");
  const objects = objectsOf(await readFile(file, "utf8"));
  const kept = objects.filter((object) =>
    templateOf("csi", [object]).includes("helm.sh/resource-policy: keep"),
  );
  expect(kept.map(({ kind }) => kind)).toEqual([
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
  ]);
});
