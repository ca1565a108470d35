// Several sites on three real clusters, under writes. docs/design/test-beds.md describes the bed,
// and how to run one step.
import { afterAll, it } from "@jest/globals";

import { DEADLINE_MS, NAMES } from "./support/sites/package.ts";
import { Run, type Stage, type Start } from "./support/sites/real/run.ts";
import { shiftClocks } from "./support/sites/steps/clocks.ts";
import * as network from "./support/sites/steps/network.ts";
import { idleBasicClass, placeReplicas } from "./support/sites/steps/placement.ts";
import { drainNode, mixReleases, rollSystem } from "./support/sites/steps/restarts.ts";
import { callUnderRules } from "./support/sites/steps/rules.ts";
import { rotateTrust } from "./support/sites/steps/trust.ts";

const run = new Run();

afterAll(() => run.close());

/** The title begins with the step's name and a colon. Any step may have to start the clusters. */
function step(title: string, act: (stage: Stage) => Promise<void>, start: Start = "three sites") {
  it(title, () => run.step(title.replace(/:.*/, ""), start, act), 6 * DEADLINE_MS);
}

step("releases: an older hub gains two sites, and is upgraded", mixReleases, "former hub");

step("network: only public names lead to other clusters, and policies apply", async (stage) => {
  await network.checkNetwork(stage);
  await network.checkCut(stage);
});

step("clocks: wrong clocks are reported, and nothing expires", shiftClocks);

step("roll-data: an edit replaces the Raft pods", ({ scenario }) => scenario.rollDataPods());

for (const name of ["cloud", "edge-a"]) {
  step(`roll-${name}: its operator, gateway and relays are replaced`, (at) => rollSystem(at, name));
}

step("node: a node of the hub is drained", drainNode);

step("dns: sites follow the names of the relays to new addresses", network.moveRelays);

step("address: a wrong peerAddress shows in its Environment", network.misaddressRelay);

step("trust: a withdrawn token holds up two new CAs; replicas are placed as they rotate", (at) =>
  rotateTrust(at, () => placeReplicas(at)),
);

step("rules: they apply in every site, and durable calls outlive their site", callUnderRules);

step("idle: every gateway serves a Basic class, also after the idle timeout", idleBasicClass);

for (const name of NAMES) {
  step(`cut-${name}: the others serve, and Mst converges`, (at) => at.scenario.cutOff(name));
  step(`power-${name}: the others serve, and take it back`, (at) => at.scenario.stop(name));
}

step(
  "hub: a site replaces the lost hub and gives it up, and the other site is drained",
  async ({ scenario }) => {
    await scenario.replaceHub();
    await scenario.drain();
  },
  "three sites, last use",
);

step(
  "history: it is linearizable, and every acknowledged send has arrived once",
  ({ scenario }) => scenario.checkHistory(),
  "any",
);
