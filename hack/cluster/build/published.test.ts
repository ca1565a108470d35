import { readFileSync } from "node:fs";

import { expect, test } from "@jest/globals";

import { COREDNS, CSI_SANITY, renderSharedGoMod, SIDECARS } from "./published.ts";
import { sidecarImage } from "./sidecars.ts";

test("one go.mod requires every program, with the provisioner's modules of Kubernetes", () => {
  const kept = ["go 1.26.0", "replace k8s.io/client-go => k8s.io/client-go v0.36.1"];
  const dropped = ["module example.org/p", "\tk8s.io/api v0.37.0", "replace example.org/c => ./c"];
  const lines = renderSharedGoMod([...dropped, ...kept].join("\n")).split("\n");
  const required = [COREDNS, CSI_SANITY, ...SIDECARS].map(
    ({ module, version }) => `require ${module} ${version}`,
  );
  expect(lines).toEqual(["module oaas.local/published", ...kept, ...required, ""]);
});

test("the sidecars are those that the driver's manifest names", () => {
  const manifest = new URL("../../../config/csi/controller.yaml", import.meta.url);
  const images = readFileSync(manifest, "utf8").match(/\S+\/sig-storage\/\S+/g);
  expect(images).toEqual(SIDECARS.map(sidecarImage));
});
