import { readFileSync } from "node:fs";

import { errorMessage } from "#api/base/index.ts";
import { parseCrds } from "#controllers/runtime/testing/api-server/crd-files.ts";
import { FakeSchemas } from "#controllers/runtime/testing/fake-validation.ts";
import type { Invariant } from "#controllers/runtime/testing/index.ts";

import { OWN_KINDS } from "../world/kinds.ts";
import type { World } from "../world/world.ts";

/** Parsed at the first use, which takes longer than a run. */
let schemas: FakeSchemas | undefined;

function readSchemas(): FakeSchemas {
  const crds = OWN_KINDS.flatMap(({ plural, group }) => {
    const file = `${import.meta.dirname}/../../../../crds/${plural}.${group}.yaml`;
    return parseCrds(readFileSync(file, "utf8"));
  });
  return new FakeSchemas(crds);
}

/**
 * The CRDs accept every status as its controller has computed it. The framework would cut a refused
 * one, but the user would then miss a part of it.
 */
export const statusAccepted: Invariant<World> = {
  name: "status-accepted",
  source: "the schemas in crds/",
  begin({ sim }, violated) {
    sim.witnesses.push((_process, { method, path, body }) => {
      if (method !== "PATCH" || !path.endsWith("/status")) return;
      const kind = OWN_KINDS.find(({ plural }) => path.includes(`/${plural}/`));
      if (kind === undefined) return;
      schemas ??= readSchemas();
      try {
        schemas.checkApply(kind, "status", body);
      } catch (cause) {
        violated(`${path}: ${errorMessage(cause)}`);
      }
    });
    return undefined;
  },
};
