// The images that the running test file declares in hack/scripts/runner/e2e-suites.ts. A cluster of
// its own gets only these, so a pod with another one cannot start.
import { expect } from "@jest/globals";

import { buildImages, type BuiltImage } from "#hack/images/index.ts";
import { e2eSuiteOf, type E2eSuite } from "#hack/scripts/runner/e2e-suites.ts";

/** The entry of the running test file. */
export function thisSuite(): E2eSuite {
  return e2eSuiteOf(expect.getState().testPath ?? "");
}

/** Builds the images that the running test file declares. */
export async function buildDeclaredImages(): Promise<readonly BuiltImage[]> {
  return await buildImages(thisSuite().images);
}
