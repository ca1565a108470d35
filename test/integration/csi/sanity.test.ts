// csi-sanity, the conformance suite of CSI drivers, whole, against the real driver, keeper and
// target. Objects of one target cannot grow and have no snapshots: test/e2e/claim.test.ts
// runs the suite on the volumes of a cluster. Long: about a minute, and two more to build it the
// first time. Run it when workloads/csi-driver, workloads/core/rawstor/fuse or
// workloads/platform/kernel changed.
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";

import { afterEach, expect, it } from "@jest/globals";

import { CSI_SANITY } from "#hack/cluster/build/published.ts";
import { buildPublished } from "#hack/cluster/build/sidecars.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

import { NodeOfTest } from "./driver-process.ts";

let node: NodeOfTest | undefined;

afterEach(async () => {
  await node?.clear();
});

it("passes csi-sanity", async () => {
  const program = await buildPublished(hostRunner, (line) => console.error(line), CSI_SANITY);
  node = new NodeOfTest();
  const { port } = await node.target();
  await node.keeper();
  await node.driver();
  const parameters = `${node.folder}/parameters.yaml`;
  writeFileSync(parameters, `location: ost://127.0.0.1:${String(port)}\n`);
  const args = [
    `--csi.endpoint=unix://${node.socket}`,
    `--csi.testvolumeparameters=${parameters}`,
    `--csi.stagingdir=${node.folder}/staging`,
    `--csi.mountdir=${node.folder}/mount`,
    `--csi.testvolumesize=${String(64 << 20)}`,
    // The suite calls only the node service, which never reports more than a volume's real size.
    `--csi.testvolumeexpandsize=${String(64 << 20)}`,
    "--ginkgo.no-color",
  ];
  const said = await new Promise<string>((resolve) => {
    execFile(program, args, { maxBuffer: 1 << 26 }, (_, stdout, stderr) =>
      resolve(stdout + stderr),
    );
  });
  const summary = /(\d+) Passed \| (\d+) Failed/.exec(said);
  const failed = said.split("\n").filter((line) => line.includes("[FAIL]"));
  expect(failed).toEqual([]);
  expect(Number(summary?.[1])).toBeGreaterThan(40);
}, 900_000);
