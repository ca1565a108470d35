// The certificates of a collection: one for its members and, if it is private, one for its clients.
import {
  clientIdentity,
  collectionIdentity,
  collectionNames,
  SERVER_IDENTITY_FILE,
} from "#api/workload/oaas/programs/odgm-names.ts";

import type { CollectionCall } from "./calls.ts";
import type { Observed, ObservedCertificate } from "./observed.ts";

/**
 * Issues each certificate that is missing, due or from another CA, and schedules the next renewal.
 */
export function planCertificates(
  observed: Observed,
  now: Date,
): { readonly calls: readonly CollectionCall[]; readonly wakeAtMs?: number } {
  const { trust, collection, certificate, clientCertificate } = observed;
  if (trust === undefined) return { calls: [] };
  const wanted = [{ call: membersCertificateCall(observed, trust.clusterUid), found: certificate }];
  if (collection.spec.private === true) {
    wanted.push({
      call: clientCertificateCall(observed, trust.clusterUid),
      found: clientCertificate,
    });
  }
  const calls: CollectionCall[] = [];
  const dueMs: number[] = [];
  for (const { call, found } of wanted) {
    if (found !== undefined && isCurrent(found, trust, now)) dueMs.push(found.renewAtMs);
    else calls.push(call);
  }
  return dueMs.length === 0 ? { calls } : { calls, wakeAtMs: Math.min(...dueMs) };
}

/**
 * Reissues each existing certificate that is due, or whose CAs or peers are outdated. Running pods
 * must keep serving, and learn of a revocation, even while the collection is suspended or refused.
 */
export function planTrustUpdate(observed: Observed, now: Date): readonly CollectionCall[] {
  const { trust, certificate, clientCertificate } = observed;
  if (trust === undefined) return [];
  const issued = [
    { found: certificate, call: membersCertificateCall(observed, trust.clusterUid) },
    { found: clientCertificate, call: clientCertificateCall(observed, trust.clusterUid) },
  ];
  return issued
    .filter(({ found }) => found !== undefined && !isCurrent(found, trust, now))
    .map(({ call }) => call);
}

/** The time until the next existing certificate is due; undefined if none will be. */
export function trustUpdateAfterMs(observed: Observed, now: Date): number | undefined {
  const leftMs = [observed.certificate, observed.clientCertificate]
    .map((found) => (found?.renewAtMs ?? 0) - now.getTime())
    .filter((ms) => ms > 0);
  return leftMs.length === 0 ? undefined : Math.min(...leftMs);
}

function isCurrent(
  found: ObservedCertificate,
  trust: NonNullable<Observed["trust"]>,
  now: Date,
): boolean {
  const isTrusted = found.bundle === trust.bundle && found.issuer === trust.issuer;
  return isTrusted && now.getTime() < found.renewAtMs;
}

function membersCertificateCall({ collection }: Observed, clusterUid: string): CollectionCall {
  const { namespace, name } = collection.metadata;
  const secretName = collectionNames(namespace, name).tlsSecret;
  const identity = collectionIdentity(clusterUid, { namespace, name });
  return { kind: "issue-certificate", secretName, identity };
}

function clientCertificateCall({ collection }: Observed, clusterUid: string): CollectionCall {
  const { metadata } = collection;
  return {
    kind: "issue-certificate",
    secretName: collectionNames(metadata.namespace, metadata.name).clientSecret,
    identity: clientIdentity(clusterUid, metadata),
    extra: { [SERVER_IDENTITY_FILE]: collectionIdentity(clusterUid, metadata) },
  };
}
