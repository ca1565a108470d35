// Decides which ServiceAccount may use which volume. Callers identify their account with its token.
import type { KubeConfig } from "@kubernetes/client-node";

import { ANNOTATIONS } from "#api/meta/index.ts";
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import type { ServerContext } from "#workloads/platform/grpc/index.ts";

import { notAdmitted, TokenReviews } from "./token-reviews.ts";

/** A caller with a valid token. */
export type Caller =
  /** The caller may make every call. */
  | { readonly reach: "all" }
  /** The caller may use the volumes of one namespace. */
  | { readonly reach: "namespace"; readonly user: string; readonly namespace: string }
  /** The caller may use a volume whose map names it as the account of the export. */
  | { readonly reach: "export"; readonly user: string };

/** Identifies the caller. Throws GrpcFailure if its token is missing, invalid or not reviewed. */
export type Admission = (call: Pick<ServerContext, "header" | "peerAddress">) => Promise<Caller>;

/**
 * Admits `accounts` to all volumes, and `confined` to those of their own namespaces. Both are lists
 * of `NAMESPACE/NAME`; an account in both is confined.
 */
export function admitAccounts(
  config: KubeConfig,
  accounts: readonly string[],
  confined: readonly string[] = [],
): Admission {
  const reviews = new TokenReviews(config);
  const users = new Set(accounts.map(userOf));
  const namespaces = new Map(confined.map((account) => [userOf(account), account.split("/")[0]]));
  return async ({ header, peerAddress }) => {
    const token = /^Bearer (\S+)$/.exec(header("authorization") ?? "")?.[1];
    if (token === undefined) throw notAdmitted("the call has no token of a ServiceAccount");
    const user = await reviews.userOf(token, peerAddress);
    const namespace = namespaces.get(user);
    if (namespace !== undefined) return { reach: "namespace", user, namespace };
    return users.has(user) ? { reach: "all" } : { reach: "export", user };
  };
}

/**
 * Throws GrpcFailure unless the caller may use this map. If no map is given, the caller must be
 * allowed to use all maps.
 */
export function assertReaches(caller: Caller, map: RawstorMap | undefined): void {
  if (caller.reach === "all") return;
  if (caller.reach === "export") {
    const account = map?.spec.export?.account;
    if (account !== undefined && caller.user === userOf(account)) return;
    throw notAdmitted(`${caller.user} is not admitted (--admit, --admit-own-namespace)`);
  }
  const { user, namespace } = caller;
  const home = map?.spec.volume?.namespace ?? map?.metadata.annotations?.[ANNOTATIONS.adoptableBy];
  if (home === namespace) return;
  throw notAdmitted(
    `${user} is admitted only to maps whose RawstorVolume, or else whose annotation ` +
      `${ANNOTATIONS.adoptableBy}, names namespace ${namespace} (--admit-own-namespace)`,
  );
}

function userOf(account: string): string {
  return `system:serviceaccount:${account.replace("/", ":")}`;
}
