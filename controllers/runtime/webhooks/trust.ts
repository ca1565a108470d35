import type { Clock } from "#api/base/index.ts";

import type { AuthorityPolicy, AuthorityState, KeyPair } from "../certificates/authority.ts";
import {
  applyAuthorityStep,
  certificateValidity,
  createAuthority,
  issueLeaf,
  planAuthority,
  renewAtMs,
  trustBundle,
} from "../certificates/authority.ts";
import {
  decodeAuthority,
  decodeValues,
  encodeAuthority,
  encodeValues,
} from "../certificates/secret-data.ts";
import type { Client, JsonPatchOperation } from "../client/client.ts";
import { KINDS } from "../kinds/builtin.ts";
import type { Live, ObjectKey } from "../kinds/kind.ts";
import type { Endpoint, Registration, RegistrationKey } from "./registrations.ts";
import { clientConfigsOf, leadsTo, secretNameOf } from "./registrations.ts";

/** Settings and ports of {@link WebhookTrust}. */
export interface TrustOptions {
  readonly endpoint: Endpoint;
  /** The name or address that the API server expects in the certificate. */
  readonly host: string;
  readonly registrations: readonly RegistrationKey[];
  readonly policy: AuthorityPolicy;
  readonly client: Client;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Receives each new certificate of this replica. */
  readonly present: (leaf: KeyPair) => void;
}

const FIELD_MANAGER = "webhook-certificates";

/**
 * Keeps the API server's trust in one replica. The replicas share a CA in a Secret, and each signs
 * its own certificate with it. All of them rotate the CA and write its bundle, conditionally on the
 * version that they read. They cannot leave that to the leader, which may be an older release
 * without webhooks that ends only once they are ready.
 */
export class WebhookTrust {
  readonly #options: TrustOptions;
  readonly #secret: ObjectKey;
  /** The last certificate that was presented. */
  #leaf: { readonly issuerPem: string; readonly pair: KeyPair } | undefined;
  /** The last bundle that a pass left in all registrations, and the monotonic time of the first. */
  #published = { bundle: "", sinceMs: 0 };

  constructor(options: TrustOptions) {
    this.#options = options;
    this.#secret = { namespace: options.endpoint.namespace, name: secretNameOf(options.endpoint) };
  }

  /**
   * Brings the CA, the certificate and the bundles up to date, and returns the delay until the next
   * pass; undefined if it changed the CA and must run again. Throws 409 if it lost a race.
   */
  async pass(): Promise<number | undefined> {
    const { client, clock, policy, registrations, signal } = this.#options;
    // The Secret is read last, so a bundle never replaces one that came from a newer Secret.
    const live = await Promise.all(
      registrations.map((key) => client.get(key.kind, key, { signal })),
    );
    const secret = await client.get(KINDS.Secret, this.#secret, { signal });
    const read = decodeAuthority(secret && decodeValues(secret.data));
    if (read.kind === "malformed") {
      throw new Error(
        `Secret ${this.#secret.name}: ${read.message}; ` +
          "restore it, or delete it to start with a new CA",
      );
    }
    // The API server verifies the certificates, so its clock decides, and all replicas agree.
    const nowMs = (await client.serverTimeMs({ signal })) ?? clock.nowMs();
    if (read.kind === "absent" || isPremature(read.state.current, nowMs)) {
      await this.#store({ current: await createAuthority(policy, nowMs) }, secret);
      return undefined;
    }
    const leafDueMs = await this.#renew(read.state.current, nowMs);
    const bundle = Buffer.from(trustBundle(read.state)).toString("base64");
    for (const [at, key] of registrations.entries()) await this.#publish(key, live[at], bundle);
    if (this.#published.bundle !== bundle)
      this.#published = { bundle, sinceMs: clock.monotonicMs() };
    const acknowledgedForMs = clock.monotonicMs() - this.#published.sinceMs;
    const step = planAuthority(read.state, policy, nowMs, { acknowledgedForMs });
    if (step.kind === "keep") return Math.min(step.recheckAtMs, leafDueMs) - nowMs;
    await this.#store(await applyAuthorityStep(read.state, step, policy, nowMs), secret);
    return undefined;
  }

  /** Presents a new certificate if one is due, and returns when the next one is. */
  async #renew(issuer: KeyPair, nowMs: number): Promise<number> {
    const { host, policy, present } = this.#options;
    const issuerPem = issuer.certificatePem;
    const dueMsOf = (pair: KeyPair): number => renewAtMs(certificateValidity(pair.certificatePem));
    let pair = this.#leaf?.issuerPem === issuerPem ? this.#leaf.pair : undefined;
    if (pair === undefined || isPremature(pair, nowMs) || nowMs >= dueMsOf(pair)) {
      pair = await issueLeaf(issuer, { host }, policy, nowMs);
      present(pair);
      this.#leaf = { issuerPem, pair };
    }
    return dueMsOf(pair);
  }

  async #publish(
    key: RegistrationKey,
    live: Live<Registration> | undefined,
    bundle: string,
  ): Promise<void> {
    // An installer may create a registration after the pods are ready.
    if (live === undefined) return;
    const { client, endpoint, signal } = this.#options;
    const patch = clientConfigsOf(live)
      .filter(([, config]) => leadsTo(config, endpoint) && config.caBundle !== bundle)
      .map(([pointer]): JsonPatchOperation => ({
        op: "add",
        path: `${pointer}/caBundle`,
        value: bundle,
      }));
    if (patch.length === 0) return;
    patch.push({
      op: "replace",
      path: "/metadata/resourceVersion",
      value: live.metadata.resourceVersion,
    });
    await client.jsonPatch(key.kind, key, patch, { fieldManager: FIELD_MANAGER, signal });
  }

  async #store(state: AuthorityState, read: Live | undefined): Promise<void> {
    const { client, signal } = this.#options;
    const data = encodeValues(encodeAuthority(state));
    const options = { fieldManager: FIELD_MANAGER, signal };
    if (read === undefined) {
      const secret = { apiVersion: "v1", kind: "Secret", metadata: this.#secret, data };
      await client.apply(KINDS.Secret, secret, { ...options, expect: "Create" });
      return;
    }
    // An apply would keep the keys that another manager owns, as after a restore from a backup.
    const patch: readonly JsonPatchOperation[] = [
      { op: "replace", path: "/metadata/resourceVersion", value: read.metadata.resourceVersion },
      { op: "replace", path: "/data", value: data },
    ];
    await client.jsonPatch(KINDS.Secret, this.#secret, patch, options);
  }
}

/** True for a certificate that is not valid yet, because it was made while a clock was ahead. */
function isPremature({ certificatePem }: KeyPair, nowMs: number): boolean {
  return nowMs < certificateValidity(certificatePem).notBeforeMs;
}
