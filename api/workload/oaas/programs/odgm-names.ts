// Names of an OdgmCollection's parts, shared by its controller, the ClassRuntime that points
// functions at its Service, the gateway's routes.
import { childName, OAAS_SYSTEM_NAMESPACE } from "../../../meta/index.ts";
import { ODGM_PORTS } from "./odgm.ts";

/** Names of the children of one OdgmCollection, all in its namespace. */
export interface CollectionNames {
  /** ClusterIP Service in front of all members. */
  readonly service: string;
  /** Headless Service that gives every member a DNS name. */
  readonly peers: string;
  readonly statefulSet: string;
  /** ServiceAccount of the members, without a token. */
  readonly serviceAccount: string;
  readonly disruptionBudget: string;
  readonly networkPolicy: string;
  /** NetworkPolicy with the egress rules of backup and restore pods. */
  readonly backupPolicy: string;
  /** Secret with the members' certificate. */
  readonly tlsSecret: string;
  /** Secret with a private collection's client certificate and {@link SERVER_IDENTITY_FILE}. */
  readonly clientSecret: string;
  /** ConfigMap with identity and incarnations; outlives the collection under Retain. */
  readonly identity: string;
}

/** Names of the children of OdgmCollection `name`. */
export function collectionNames(namespace: string, name: string): CollectionNames {
  const child = (childKind: string, childKey: string): string =>
    childName({ childKind, namespace, parentKind: "OdgmCollection", parentName: name, childKey });
  return {
    service: child("Service", ""),
    peers: child("Service", "peers"),
    statefulSet: child("StatefulSet", ""),
    serviceAccount: child("ServiceAccount", ""),
    disruptionBudget: child("PodDisruptionBudget", ""),
    networkPolicy: child("NetworkPolicy", ""),
    backupPolicy: child("NetworkPolicy", "backups"),
    tlsSecret: `${name}-tls`,
    clientSecret: `${name}-client-cert`,
    identity: `${name}-identity`,
  };
}

/** Whether a claim has the name of a data pod's claim: "data-", a StatefulSet and an ordinal. */
export function isDataClaimName(name: string): boolean {
  return /^data-.+-[0-9a-f]{8}-\d+$/.test(name);
}

/** Name of the OdgmCollection whose data pods hold this one: that of its grid, or its own. */
export function podOwnerName(collection: {
  readonly metadata: { readonly name?: string };
  readonly spec: { readonly grid?: string };
}): string {
  return collection.spec.grid ?? collection.metadata.name ?? "";
}

/** Addresses of the member with this ordinal inside the cluster. */
export function memberAddresses(
  namespace: string,
  name: string,
  ordinal: number,
): { readonly link: string; readonly data: string; readonly admin: string } {
  const names = collectionNames(namespace, name);
  const host = `${names.statefulSet}-${ordinal}.${names.peers}.${namespace}.svc`;
  return {
    link: `${host}:${ODGM_PORTS.link}`,
    data: `http://${host}:${ODGM_PORTS.grpc}`,
    admin: `${host}:${ODGM_PORTS.admin}`,
  };
}

/** host:port of the plaintext data service for functions: value of ODGM_SERVICE. */
export function dataServiceAddress(namespace: string, name: string): string {
  return `${collectionNames(namespace, name).service}.${namespace}.svc:${ODGM_PORTS.grpc}`;
}

/** URI SAN of a collection's members. */
export function collectionIdentity(
  clusterUid: string,
  key: { readonly namespace: string; readonly name: string },
): string {
  return `spiffe://${clusterUid}/ns/${key.namespace}/odgm/${key.name}`;
}

/** URI SAN of the clients of a private collection. */
export function clientIdentity(
  clusterUid: string,
  key: { readonly namespace: string; readonly name: string },
): string {
  return `spiffe://${clusterUid}/ns/${key.namespace}/odgm-client/${key.name}`;
}

/** Key in a client's Secret: the URI SAN that the members must have. */
export const SERVER_IDENTITY_FILE = "server-identity";

/** URI SAN of every gateway. */
export function gatewayIdentity(clusterUid: string, namespace = OAAS_SYSTEM_NAMESPACE): string {
  return `spiffe://${clusterUid}/ns/${namespace}/gateway`;
}
