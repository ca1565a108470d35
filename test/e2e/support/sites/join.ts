// The steps of docs/guides/sites.md and of its runbooks, run as they are written there.
import { waitCondition, type AnyObject } from "../kube.ts";
import { openGuide, openRunbook, type Runbook } from "../runbook.ts";

import { NAMESPACE, type Bed, type Site } from "./bed.ts";
import { DEADLINE_MS } from "./package.ts";

/** The guide, or a runbook, with every cluster of the bed as a context. */
export async function openSitesPage(bed: Bed, { kube }: Site, runbook?: string): Promise<Runbook> {
  const cluster = { ...kube.cluster, kubeconfigPath: bed.kubeconfigPath };
  return await (runbook === undefined
    ? openGuide("sites", cluster, bed.folder)
    : openRunbook(runbook, cluster));
}

/** Gives the hub an Environment of its own name, with the address of its relay. */
export async function prepareHub(bed: Bed, hub: Site): Promise<void> {
  const guide = await openSitesPage(bed, hub);
  await guide.run("kubectl --context HUB apply", { HUB: hub.name, ADDRESS: hub.peerAddress });
}

/** Returns when the site's Environment is Ready at the hub. */
export async function joinSite(bed: Bed, hub: Site, site: Site): Promise<void> {
  const guide = await openSitesPage(bed, hub);
  const names = { HUB: hub.name, SITE: site.name };
  await guide.run("oaas join", { ...names, ADDRESS: site.peerAddress, NS: NAMESPACE });
  await guide.run("site()", { ...names, SERVER: site.server });
}

/** Waits until the site's Environment in a cluster has the condition, and returns it. */
export async function environmentHas(
  { kube }: Site,
  { name }: Site,
  wanted: Parameters<typeof waitCondition>[2],
): Promise<AnyObject> {
  return await waitCondition(kube, { kind: "environment", name }, wanted, DEADLINE_MS);
}
