// Commits with mistakes, and renewals of the CA, under faults. The last commit is the good one
// again, so the package must become Ready, while the halted objects must trust the newest CA.
import { KubeBundlePort } from "#controllers/class-runtime/bundle-port.ts";
import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import { KubeErasurePort } from "#controllers/erasure/port.ts";
import { odgmCollectionController } from "#controllers/odgm-collection/reconcile.ts";
import { KINDS } from "#controllers/runtime/index.ts";
import type { Hand, Simulation } from "#controllers/runtime/testing/index.ts";
import { troublesOf } from "#controllers/runtime/testing/simulation/troubles.ts";

import { oaasSimulation, type OaasOptions } from "../oaas.ts";
import { PACKAGES, SYSTEM_NAMESPACE } from "../world/kinds.ts";
import { simCollectionPort } from "../world/member-port.ts";
import { SHOP } from "../world/shop.ts";
import type { Spec } from "../world/specs.ts";
import type { World } from "../world/world.ts";
import { HALTED, SimAuthority } from "./authority.ts";
import { goodSpec, MISTAKES, STORAGE_CLASSES } from "./specs.ts";

const STEPS = 6;

/** Applies the package, as a sync from Git does. */
export function commit({ sim }: World, spec: Spec): void {
  const object = { apiVersion: "oaas.io/v1alpha1", kind: "OPackage", metadata: SHOP, spec };
  sim.server.userApply(PACKAGES, object);
}

/** Creates the StorageClasses. Their provisioner has no room for a claim of 128Gi. */
export function provision({ sim, cluster }: World, allowVolumeExpansion: boolean): void {
  for (const name of STORAGE_CLASSES) {
    const head = { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name } };
    const object = { ...head, provisioner: "example.com/disk", allowVolumeExpansion };
    sim.server.userApply(KINDS.StorageClass, object);
  }
  cluster.provisions = ({ storageClassName = "fast", resources }) =>
    STORAGE_CLASSES.some((name) => name === storageClassName) &&
    resources?.requests?.["storage"] !== "128Gi";
}

async function makeMistakes(world: World, hand: Hand, authority: SimAuthority): Promise<void> {
  const { clock } = world.sim;
  const dice = world.sim.dice.fork();
  const good = goodSpec(dice);
  const spoil = (): string => {
    const [name, mistake] = dice.pick(Object.entries(MISTAKES));
    commit(world, mistake(good));
    return `commit ${name}`;
  };
  const mend = (): string => {
    commit(world, good);
    return `commit ${JSON.stringify(good)}`;
  };
  provision(world, dice.chance(0.5));
  authority.deploy(world);
  hand.note(dice.chance(0.6) ? spoil() : mend());
  await clock.advance(20_000);
  hand.note(authority.halt(world, dice));
  hand.drawWeather();
  for (let step = 0; step < STEPS; step += 1) {
    if (dice.chance(0.3)) hand.strike();
    else hand.note(dice.pick([spoil, spoil, mend, () => authority.renew()])());
    await clock.advance(dice.pick([0, 50, 400, 2_000, 8_000]));
  }
  hand.note(mend());
}

/** The simulation; `options` may replace any part of it. */
export function correctionSimulation(options: OaasOptions): Simulation<World> {
  const authority = new SimAuthority();
  const { controllers } = oaasSimulation(options);
  return oaasSimulation({
    script: (world, hand) => makeMistakes(world, hand, authority),
    controllers(host) {
      const { fleet, network } = host.world;
      const port = simCollectionPort(host, fleet, network, authority.keeper(host));
      const rules = authority.rules(host, () => port.trustChanged());
      const defaults = { systemNamespace: SYSTEM_NAMESPACE, image: "example.com/odgm:1" };
      const [bundles, erasure] = [
        new KubeBundlePort(host.client),
        new KubeErasurePort(host.client),
      ];
      const own = [
        classRuntimeController(defaults, undefined, rules, bundles, undefined, erasure),
        odgmCollectionController(defaults, port, erasure),
      ];
      return controllers(host).map((one) => own.find(({ name }) => name === one.name) ?? one);
    },
    troubles: (world) => [
      ...troublesOf(world.sim).filter((one) => !one.includes(` ${HALTED} does not settle`)),
      ...authority.distrusting(world),
    ],
    ...options,
  });
}
