// The port through which the package controller writes to other clusters. The content of a source
// or of a bundle part is in memory only while it is copied.

import type { ConfigMap } from "kubernetes-types/core/v1.js";

import { assert } from "#api/base/index.ts";
import { ANNOTATIONS, FIELD_MANAGERS, LABELS, type RemoteWrite } from "#api/meta/index.ts";
import type { ErasurePort } from "#controllers/erasure/port.ts";
import type {
  Client,
  Live,
  PermissionRule,
  RemoteClusters,
  RemotePort,
} from "#controllers/runtime/index.ts";
import { KINDS, NO_REMOTES } from "#controllers/runtime/index.ts";
import { present } from "#controllers/objects/index.ts";

import { COLLECTIONS, RUNTIMES } from "./observe.ts";
import type { RemoteCall } from "./plan/remote.ts";

/** The settings and clients with which the controller serves sites. */
export interface SiteSettings {
  /** The UID of this cluster. */
  readonly clusterUid: string;
  /** The other clusters. Absent without `--sites`. */
  readonly remotes?: RemoteClusters | undefined;
  /** Reads the ConfigMaps that are copied, and the anchor. */
  readonly client: Pick<Client, "get">;
  /** Erases the data under Delete. Without it, all data stays. */
  readonly erasure?: ErasurePort | undefined;
}

/** A client that reads nothing, for a controller that is only listed or used in a dry run. */
export const NO_SOURCES: SiteSettings["client"] = {
  get: () => Promise.reject(new Error("this controller was started without a client")),
};

/** The port of the controller. */
export interface SitePort {
  readonly settings: SiteSettings;
  readonly remote: RemotePort;
}

/** The RBAC rule that {@link writeRemote} needs in this cluster. */
export const READS_SOURCES: PermissionRule = {
  apiGroups: [""],
  resources: ["configmaps"],
  verbs: ["get"],
  reason: "sources and bundle parts are copied to other clusters",
};

/** Opens the port. It sees OdgmCollections, and the objects with the label of remote objects. */
export function openSitePort(settings: SiteSettings): SitePort {
  const labelSelector = LABELS.remotePackage;
  const remote = (settings.remotes ?? NO_REMOTES).open({
    fieldManager: FIELD_MANAGERS.opackage,
    watches: [
      { kind: RUNTIMES, labelSelector },
      { kind: KINDS.ConfigMap, labelSelector, metadataOnly: true },
      { kind: COLLECTIONS },
    ],
  });
  return { settings, remote };
}

/** Makes the writes of one package. Throws if one fails, or if a source has just changed. */
export async function writeRemote(
  calls: readonly RemoteCall[],
  { settings, remote }: SitePort,
  signal: AbortSignal,
): Promise<void> {
  const owner = calls[0]?.owner;
  assert(owner !== undefined, "writes need a package");
  const contents = new Map<string, Live<ConfigMap>>();
  const writes: RemoteWrite[] = [];
  for (const { op, cluster, uid, resourceVersion, object, source } of calls) {
    if (source === undefined) {
      writes.push({ op, cluster, uid, resourceVersion, object });
      continue;
    }
    const key = { namespace: owner.namespace, name: source.name };
    const found =
      contents.get(source.name) ?? (await settings.client.get(KINDS.ConfigMap, key, { signal }));
    if (found?.metadata.resourceVersion !== source.resourceVersion) {
      throw new Error(`ConfigMap ${source.name} changed while it was copied`);
    }
    contents.set(source.name, found);
    writes.push({ op, cluster, uid, object: withContent(object, found) });
  }
  await remote.write(owner, writes, signal);
}

/**
 * Fills a copy with its source's content, and only the metadata by which a ClassRuntime finds it.
 */
function withContent(copy: RemoteWrite["object"], source: Live<ConfigMap>): RemoteWrite["object"] {
  const { labels = {}, annotations = {} } = source.metadata;
  const metadata = {
    ...copy.metadata,
    labels: present({
      ...copy.metadata.labels,
      [LABELS.classSource]: labels[LABELS.classSource],
      [LABELS.bundleOf]: labels[LABELS.bundleOf],
    }),
    annotations: present({
      ...copy.metadata.annotations,
      [ANNOTATIONS.bundleSha256]: annotations[ANNOTATIONS.bundleSha256],
    }),
  };
  return present({ ...copy, metadata, data: source.data, binaryData: source.binaryData });
}
