import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it, jest } from "@jest/globals";

import { removeUnrecorded } from "./state.ts";

it("leaves a user's folder in OAAS_STATE_DIR that has the name of a cluster", () => {
  const base = mkdtempSync(join(tmpdir(), "oaas-state-"));
  const env = jest.replaceProperty(process, "env", { OAAS_STATE_DIR: base });
  mkdirSync(join(base, "dev/project"), { recursive: true });
  expect(() => removeUnrecorded(base, "dev")).toThrow("does not belong to a cluster");
  expect(existsSync(join(base, "dev/project"))).toBe(true);
  env.restore();
  rmSync(base, { recursive: true });
});
