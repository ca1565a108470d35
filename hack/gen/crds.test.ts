import { readFileSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";

import { expect, it } from "@jest/globals";
import { parse } from "yaml";

import { crdFiles } from "./crds.ts";
import { repositoryRoot } from "./generator.ts";

/** The size limit of the annotation in which a client-side apply stores the document as JSON. */
const LAST_APPLIED_BYTES_MAX = 262_144;

it("crds/ is what the types say, and fits into kubectl's annotation", async () => {
  for (const { path, content } of await crdFiles()) {
    expect(readFileSync(join(repositoryRoot, path), "utf8")).toBe(content);
    expect(Buffer.byteLength(JSON.stringify(parse(content)))).toBeLessThan(LAST_APPLIED_BYTES_MAX);
  }
});

it("every .yaml file of crds/ is an object, for `kubectl apply -f crds/`", async () => {
  const files = (await crdFiles()).filter(({ path }) => path.endsWith(".yaml"));
  for (const { content } of files) expect(content).toContain("\nkind: CustomResourceDefinition\n");
  expect(await readdir(join(repositoryRoot, "crds"))).toContain("Kustomization");
});
