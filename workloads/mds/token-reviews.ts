// Finds the user of a ServiceAccount token. The Kubernetes API reviews the token, and the answer
// for a valid token is cached for a minute.
import { AuthenticationV1Api, type KubeConfig } from "@kubernetes/client-node";
import { LRUCache } from "lru-cache";

import { utf8Encode } from "#api/base/index.ts";
import { sha256Hex } from "#api/meta/index.ts";
import { MDS_AUDIENCE } from "#api/workload/rawstor/mds.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";

import { ReviewQueue } from "./review-queue.ts";
import { sharedApiOf } from "./shared-connections.ts";

const KNOWN_MS = 60_000;
/**
 * The cache has more entries than the queue can hold and review while an answer is cached, so that
 * no flood evicts a valid token.
 */
const KNOWN_MAX = 16_384;
/**
 * The timeout of a review, after which it frees its slot in the queue. Clients do not wait longer
 * either.
 */
const REVIEW_MS = 5_000;

/** The refusal of a caller. */
export function notAdmitted(message: string): GrpcFailure {
  return new GrpcFailure(status.PERMISSION_DENIED, "NotAdmitted", message);
}

/** Reviews and caches the tokens of one mds instance. */
export class TokenReviews {
  readonly #api: AuthenticationV1Api;
  readonly #queue = new ReviewQueue();
  /** Users by the token's digest. Calls with the same token share a running review. */
  readonly #users = new LRUCache<string, Promise<string>>({ max: KNOWN_MAX, ttl: KNOWN_MS });

  constructor(config: KubeConfig) {
    this.#api = sharedApiOf(config, AuthenticationV1Api, REVIEW_MS);
  }

  /** Rejects with PERMISSION_DENIED for an invalid token, and UNAVAILABLE without a review. */
  async userOf(token: string, address: string): Promise<string> {
    const digest = sha256Hex(utf8Encode(token));
    const known = this.#users.get(digest);
    if (known !== undefined) return await known;
    const user = this.#queue.run(address, () => this.#review(token));
    this.#users.set(digest, user);
    try {
      return await user;
    } catch (cause: unknown) {
      this.#users.delete(digest);
      throw cause;
    }
  }

  async #review(token: string): Promise<string> {
    const spec = { token, audiences: [MDS_AUDIENCE] };
    const body = { apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec };
    const { status: found } = await this.#api
      .createTokenReview({ body })
      .catch((cause: unknown) => {
        const message = "the Kubernetes API did not review the token";
        throw new GrpcFailure(status.UNAVAILABLE, "Unavailable", message, { cause });
      });
    // An authenticator that ignores audiences names none, and accepts tokens for the API server.
    if (found?.authenticated !== true || found.audiences?.includes(MDS_AUDIENCE) !== true) {
      throw notAdmitted(`the token is not valid for the audience ${MDS_AUDIENCE}`);
    }
    return found.user?.username ?? "";
  }
}
