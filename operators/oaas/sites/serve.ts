// The components that an operator runs with `--sites`, besides the controllers.
import { whenAborted, type OperatorParts } from "#controllers/runtime/index.ts";

import type { OwnCertificate } from "../grpc/identity.ts";
import type { OperatorOptions } from "../options.ts";
import { RelayTargets } from "../relay-targets.ts";
import { Hub } from "./hub.ts";
import type { OwnSite } from "./own-site.ts";

/** Adds the runnables of a site and of a hub to the manager, and returns the hub. */
export function serveSites(
  { manager, options, clusterUid, log }: OperatorParts<OperatorOptions>,
  given: { readonly site: OwnSite; readonly own: OwnCertificate; readonly version: string },
): Hub {
  const { site, own, version } = given;
  const { namespace } = options;
  const hub = new Hub(site, { manager, namespace, clusterUid });
  const relayTargets = new RelayTargets(manager, { namespace, clusterUid }, log);
  const setPeers = (): void => own.setPeers({ ownCluster: clusterUid, peers: site.peers ?? [] });
  setPeers();
  site.onChange(setPeers);
  manager.addRunnable({
    name: "sites",
    leaderOnly: true,
    run: async (signal) => {
      await Promise.race([site.whenSynced(), whenAborted(signal)]);
      if (!signal.aborted) await Promise.all([site.publish(version, signal), hub.run(signal)]);
    },
  });
  manager.addRunnable({
    name: "relay-targets",
    leaderOnly: true,
    run: (signal) => relayTargets.write(signal, manager.client),
  });
  return hub;
}
