// Allowed callers: ServiceAccounts that are named at the start, by their tokens. The Kubernetes API
// judges a token; what it says holds for a while.
import type { KubeConfig } from "@kubernetes/client-node";
import { AuthenticationV1Api } from "@kubernetes/client-node";

import { sha256Hex } from "#api/meta/index.ts";
import { utf8Encode } from "#api/base/index.ts";
import { MDS_AUDIENCE } from "#api/workload/mds.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";

/** Throws GrpcFailure unless the value of `authorization` is of a caller that is admitted. */
export type Admission = (authorization: string | undefined) => Promise<void>;

const KNOWN_MS = 60_000;
const KNOWN_MAX = 4_096;

/** Admits these ServiceAccounts, as `NAMESPACE/NAME`. */
export function admitAccounts(config: KubeConfig, accounts: readonly string[]): Admission {
  const api = config.makeApiClient(AuthenticationV1Api);
  const users = accounts.map((one) => `system:serviceaccount:${one.replace("/", ":")}`);
  const known = new Map<string, number>();
  return async (authorization) => {
    const token = /^Bearer (\S+)$/.exec(authorization ?? "")?.[1];
    if (token === undefined) throw refused("the call has no token of a ServiceAccount");
    const digest = sha256Hex(utf8Encode(token));
    const nowMs = performance.now();
    if (nowMs < (known.get(digest) ?? -Infinity)) return;
    const spec = { token, audiences: [MDS_AUDIENCE] };
    const body = { apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec };
    const { status: found } = await api.createTokenReview({ body });
    const user = found?.user?.username ?? "";
    if (found?.authenticated !== true) throw refused("the token is not valid for mds");
    if (!users.includes(user)) throw refused(`${user} is not admitted (--admit)`);
    if (known.size >= KNOWN_MAX) known.clear();
    known.set(digest, nowMs + KNOWN_MS);
  };
}

function refused(message: string): GrpcFailure {
  return new GrpcFailure(status.PERMISSION_DENIED, "NotAdmitted", message);
}
