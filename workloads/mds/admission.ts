// Allowed callers: ServiceAccounts that are named at the start, by their tokens. The Kubernetes API
// judges a token; what it says holds for a while.
import type { KubeConfig } from "@kubernetes/client-node";
import { AuthenticationV1Api } from "@kubernetes/client-node";

import { sha256Hex } from "#api/meta/index.ts";
import { utf8Encode } from "#api/base/index.ts";
import { MDS_AUDIENCE } from "#api/workload/mds.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";

/**
 * Throws GrpcFailure unless the value of `authorization` is of a caller that is admitted. `guest`
 * is a further ServiceAccount, as `NAMESPACE/NAME`, that may make this one call.
 */
export type Admission = (authorization: string | undefined, guest?: string) => Promise<void>;

const KNOWN_MS = 60_000;
const KNOWN_MAX = 4_096;

/** Admits these ServiceAccounts, as `NAMESPACE/NAME`. */
export function admitAccounts(config: KubeConfig, accounts: readonly string[]): Admission {
  const api = config.makeApiClient(AuthenticationV1Api);
  const users = accounts.map(userOf);
  const known = new Map<string, { readonly user: string; readonly untilMs: number }>();
  return async (authorization, guest) => {
    const token = /^Bearer (\S+)$/.exec(authorization ?? "")?.[1];
    if (token === undefined) throw refused("the call has no token of a ServiceAccount");
    const digest = sha256Hex(utf8Encode(token));
    const nowMs = performance.now();
    const cached = known.get(digest);
    const isCached = cached !== undefined && nowMs < cached.untilMs;
    const user = isCached ? cached.user : await review(api, token);
    if (!users.includes(user) && (guest === undefined || user !== userOf(guest))) {
      throw refused(`${user} is not admitted (--admit)`);
    }
    if (isCached) return;
    if (known.size >= KNOWN_MAX) known.clear();
    known.set(digest, { user, untilMs: nowMs + KNOWN_MS });
  };
}

function userOf(account: string): string {
  return `system:serviceaccount:${account.replace("/", ":")}`;
}

/** The user that a token belongs to. */
async function review(api: AuthenticationV1Api, token: string): Promise<string> {
  const spec = { token, audiences: [MDS_AUDIENCE] };
  const body = { apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec };
  const { status: found } = await api.createTokenReview({ body });
  if (found?.authenticated !== true) throw refused("the token is not valid for mds");
  return found.user?.username ?? "";
}

function refused(message: string): GrpcFailure {
  return new GrpcFailure(status.PERMISSION_DENIED, "NotAdmitted", message);
}
