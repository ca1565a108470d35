// Reads an OdgmGroup, the OdgmCollection of each site, and the last status of all sites' members.
import type { Pod } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";
import { ODGM_GROUP, type GroupSite, type OdgmGroup } from "#api/oaas/v1alpha1/index.ts";
import { collectionIdentity, memberAddresses } from "#api/workload/oaas/programs/odgm-names.ts";
import { withExternalRoutes, type FunctionUrlSettings } from "#controllers/objects/index.ts";
import type {
  Kind,
  Live,
  ObjectKey,
  Reader,
  RemoteNamespace,
  RemotePort,
} from "#controllers/runtime/index.ts";
import { defineKind, KINDS } from "#controllers/runtime/index.ts";

import type { GroupPort } from "./group-port.ts";
import { memberTarget } from "./observe-pods.ts";
import { COLLECTION } from "./observe.ts";
import { historyOf, newestServer } from "./plan/group/history.ts";
import type { ObservedGroup, ObservedSite, SiteView } from "./plan/group/observed.ts";
import { membersToAsk, type AskedMember } from "./plan/group/targets.ts";
import type { MemberSeen, SeenTarget } from "./plan/observed.ts";
import { podSelector } from "./render.ts";

/** The kind OdgmGroup. */
export const GROUP: Kind<OdgmGroup> = defineKind<OdgmGroup>(ODGM_GROUP);

/** The ports for reading members and other clusters, which this cluster's caches do not cover. */
export interface GroupPorts {
  readonly members: GroupPort;
  readonly remote: RemotePort;
  /** The UID of this cluster. */
  readonly clusterUid: string;
}

/** Reads the state that one reconcile pass needs; undefined if the group is gone. */
export async function observeOdgmGroup(
  key: ObjectKey,
  reader: Reader,
  { members: port, remote, clusterUid }: GroupPorts,
  settings: FunctionUrlSettings = {},
): Promise<ObservedGroup | undefined> {
  const group = reader.get(GROUP, key);
  if (group === undefined) return undefined;
  const { namespace } = key;
  const isLocal = ({ cluster = clusterUid }: GroupSite): boolean => cluster === clusterUid;
  const foreign = group.spec.sites.filter((site) => !isLocal(site));
  const remotes = remote.observe(
    key,
    foreign.map(({ environment }) => environment),
  );
  const sites = group.spec.sites.map((spec): ObservedSite => {
    const at = { namespace, name: spec.collection };
    const seen = isLocal(spec)
      ? localView(at, reader)
      : remoteView(at, remotes.get(spec.environment));
    const view =
      seen.kind === "found"
        ? { ...seen, collection: withExternalRoutes(seen.collection, settings) }
        : seen;
    return { spec, cluster: spec.cluster ?? clusterUid, view };
  });
  const asked = membersToAsk({ group, namespace, sites });
  const targets = asked.flatMap((one) =>
    targetOf(one, namespace, isLocal(one.site.spec) ? reader : undefined),
  );
  const views = await port.members(key, targets);
  const absent: MemberSeen = { kind: "absent" };
  const heard = {
    group,
    namespace,
    sites,
    members: new Map(asked.map(({ ordinal }) => [ordinal, views.get(ordinal) ?? absent])),
    targets: new Map(targets.map((target) => [target.ordinal, target])),
  };
  const server = newestServer(historyOf(heard));
  const served = server && (await port.served(server));
  return served === undefined ? heard : { ...heard, served };
}

function podsOf({ namespace, name }: ObjectKey, reader: Reader): readonly Live<Pod>[] {
  return reader.list(KINDS.Pod, { namespace, labels: podSelector(name) });
}

function localView(key: ObjectKey, reader: Reader): SiteView {
  const view = viewIn(key, reader);
  if (view.kind !== "absent" || podsOf(key, reader).length === 0) return view;
  return { kind: "unknown", message: `pods of the deleted OdgmCollection ${key.name} still exist` };
}

function remoteView(key: ObjectKey, remote: RemoteNamespace | undefined): SiteView {
  if (remote === undefined) return { kind: "unknown", message: "its cluster is not connected" };
  if (remote.problem === undefined) return viewIn(key, remote.reader);
  return { kind: "unknown", message: remote.problem.message };
}

function viewIn(key: ObjectKey, reader: Pick<Reader, "get">): SiteView {
  const found = reader.get(COLLECTION, key);
  if (found === undefined) return { kind: "absent" };
  const metadata = { ...found.metadata, namespace: key.namespace };
  return { kind: "found", collection: { ...found, metadata } };
}

/** A member of this cluster is asked at its pod's address, any other through its relay. */
function targetOf(
  { site, ordinal }: AskedMember,
  namespace: string,
  local: Reader | undefined,
): readonly SeenTarget[] {
  const key = { namespace, name: site.spec.collection };
  const identity = collectionIdentity(site.cluster, key);
  if (local === undefined) {
    return [{ ordinal, address: memberAddresses(namespace, key.name, ordinal).admin, identity }];
  }
  return podsOf(key, local)
    .flatMap((pod) => memberTarget(pod, identity))
    .filter((target) => target.ordinal === ordinal);
}

/** The groups that have this OdgmCollection as a site. */
export function groupsOfCollection({ metadata }: Live, reader: Reader): readonly ObjectKey[] {
  return groupsWith(reader, metadata.namespace, (name) => name === metadata.name);
}

/** The groups that have this data pod in a site. */
export function groupsOfPod({ metadata }: Live<Pod>, reader: Reader): readonly ObjectKey[] {
  const instance = metadata.labels?.[LABELS.instance];
  const isOwner = (name: string): boolean => podSelector(name)[LABELS.instance] === instance;
  return groupsWith(reader, metadata.namespace, isOwner);
}

function groupsWith(
  reader: Reader,
  namespace: string | undefined,
  matches: (collection: string) => boolean,
): readonly ObjectKey[] {
  if (namespace === undefined) return [];
  return reader
    .list(GROUP, { namespace })
    .filter(({ spec }) => spec.sites.some(({ collection }) => matches(collection)))
    .map(({ metadata }) => ({ namespace, name: metadata.name }));
}
