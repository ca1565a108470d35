import { isDeepStrictEqual } from "node:util";

import { errorReasons, PlatformError, type Clock, type Logger } from "#api/base/index.ts";
import { ANNOTATIONS, CERTIFICATE_ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import { encodePeers, PEERS_FILE, type Peer } from "#api/workload/oaas/programs/peers.ts";

import type {
  AuthorityPolicy,
  AuthorityState,
  PeerTrust,
} from "#controllers/runtime/certificates/authority.ts";
import {
  decodeAuthority,
  decodeLeaf,
  encodeAuthority,
  type LeafFiles,
} from "#controllers/runtime/certificates/secret-data.ts";
import {
  applyAuthorityStep,
  authorityIdsOf,
  certificateValidity,
  createAuthority,
  fingerprint,
  issueLeaf,
  planAuthority,
  promotionDeadlineMs,
  renewAtMs,
  trustBundle,
} from "#controllers/runtime/certificates/authority.ts";

/** A request for a leaf certificate in a Secret. */
export interface LeafRequest {
  readonly namespace: string;
  readonly secretName: string;
  /** The certificate's only URI SAN. */
  readonly identity: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Additional entries for the certificate's Secret. */
  readonly extra?: Readonly<Record<string, string>> | undefined;
  readonly owner?: {
    readonly apiVersion: string;
    readonly kind: string;
    readonly name: string;
    readonly uid: string;
  };
}

/** Which CA is trusted now, and which one signs. */
export interface KeptTrust {
  readonly clusterUid: string;
  /** Fingerprint of the own CAs and of the peers document, so that a change reissues leaves. */
  readonly bundle: string;
  readonly issuer: string;
}

/** A new CA that does not sign yet, in a cluster with peers. */
export interface Rotation {
  /** Its id, from `authorityIdsOf`. */
  readonly authority: string;
  /** The peers that have not acknowledged it. */
  readonly awaited: readonly string[];
  /** When it signs even without them. */
  readonly deadlineMs: number;
}

/** A leaf certificate that the keeper always maintains in the operator's own namespace. */
export interface KeptLeaf {
  readonly secretName: string;
  readonly identity: string;
  /** Additional entries for the certificate's Secret. */
  readonly extra?: Readonly<Record<string, string>>;
  /** Called with the Secret's certificate and key whenever they may have changed. */
  readonly onLeaf?: (leaf: LeafFiles) => void;
}

/** A Secret as the keeper sees and writes it; values are text, not base64. */
export interface SecretView {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly data: Readonly<Record<string, string>>;
  readonly owner?: LeafRequest["owner"];
  /**
   * The version that was read. A write with it fails with `SECRET_CHANGED` if the Secret has
   * changed.
   */
  readonly resourceVersion?: string;
}

/** Reads and writes the keeper's Secrets. */
export interface SecretStore {
  /** A Secret of the operator's own namespace, from the cache. */
  get(name: string): SecretView | undefined;
  /** Writes a Secret by server-side apply. Mode `create` fails if the Secret exists. */
  write(secret: SecretView, mode: "create" | "apply"): Promise<void>;
}

/** A write lost a race with another writer. The caller must read the Secret again. */
export class SecretChangedError extends PlatformError {
  override readonly name = "SecretChangedError";
  readonly code = "SECRET_CHANGED";
}

/** The CA's Secret was edited and can no longer be used for signing. */
export class AuthorityDamagedError extends PlatformError {
  override readonly name = "AuthorityDamagedError";
  readonly code = "AUTHORITY_DAMAGED";
}

/** Value of the label by which the operator watches its own Secrets. */
export const SYSTEM_CERTIFICATE = "system";

const RECHECK_MIN_MS = 1_000;
const RECHECK_MAX_MS = 24 * 60 * 60 * 1000;
const RETRY_MS = 5_000;

/** Settings and ports of {@link CertificateKeeper}. */
export interface KeeperOptions {
  readonly namespace: string;
  readonly clusterUid: string;
  readonly policy: AuthorityPolicy;
  readonly store: SecretStore;
  /** Name of the CA's Secret. */
  readonly authority: string;
  readonly leaves: readonly KeptLeaf[];
  readonly managedBy: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** Called whenever the set of trusted CAs has changed. */
  readonly onTrustChanged: () => void;
  /**
   * The other clusters; none if not given. Call `changed` when they change. Nothing is issued while
   * it returns undefined, because a Secret without its peers would cut a program off from them.
   */
  readonly peers?: () => readonly Peer[] | undefined;
  /**
   * Names the peers that have not acknowledged the CA of this id; if not given, all that are not
   * revoked. Call `changed` when they change.
   */
  readonly awaitedPeers?: ((authority: string) => readonly string[]) | undefined;
}

/**
 * Keeps a CA and certificates that it has signed in Secrets of the operator's own namespace, and
 * issues others on request. Every replica reads; only the leader writes.
 *
 * The CA's Secret: tls.crt, tls.key (signs), next.crt, next.key (trusted, signs later),
 * previous.crt (trusted). Leaf Secrets: ca.crt (bundle), tls.crt, tls.key, peers.json if there are
 * other clusters, and the leaf's extra entries. ca.crt never holds a peer's CA.
 */
export class CertificateKeeper {
  readonly #options: KeeperOptions;
  #authority: AuthorityState | undefined;
  #trust: KeptTrust | undefined;
  /** The peers from which `#trust` was computed; set together with it. */
  #peers: readonly Peer[] = [];
  /** The expiry time of the certificate in each known Secret, by Secret name. */
  readonly #expiry = new Map<string, number>();
  /** Set by each pass of the leader, and reset when it stops leading. */
  #rotation: Rotation | undefined;
  /** The monotonic time at which `#rotation` last changed. A new leader thus waits anew. */
  #rotationSinceMs = 0;
  readonly #rotationListeners = new Set<() => void>();
  #leading = false;
  #working: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: KeeperOptions) {
    this.#options = options;
  }

  /** The bundle and issuer that leaves must have now; undefined until the CA is known. */
  get trust(): KeptTrust | undefined {
    return this.#trust;
  }

  /** PEM of the authorities that are trusted now, without keys; undefined until the CA is known. */
  get bundle(): string | undefined {
    return this.#authority && trustBundle(this.#authority);
  }

  /** The expiry time of each Secret's certificate, in milliseconds since the epoch. */
  get expiry(): ReadonlyMap<string, number> {
    return this.#expiry;
  }

  /** The rotation that waits for peers or their pods. Only the leader knows it. */
  get rotation(): Rotation | undefined {
    return this.#rotation;
  }

  /** Calls the listener when {@link rotation} changes. Returns a function that unsubscribes. */
  onRotation(listener: () => void): () => void {
    this.#rotationListeners.add(listener);
    return () => this.#rotationListeners.delete(listener);
  }

  /**
   * Starts writing, because this replica has become the leader. Returns a function that stops it.
   */
  lead(): () => void {
    this.#leading = true;
    this.changed();
    return () => {
      this.#leading = false;
      this.#rotation = undefined;
      clearTimeout(this.#timer);
    };
  }

  /** Notifies the keeper that one of its Secrets has changed. Returns immediately. */
  changed(): void {
    this.#working = this.#working.then(() => this.#pass());
  }

  /** Resolves when all passes that were requested so far have ended. */
  async settled(): Promise<void> {
    await this.#working;
  }

  /** Issues a certificate into its Secret. */
  async issue(request: LeafRequest): Promise<void> {
    const authority = this.#authority;
    if (authority === undefined) throw new SecretChangedError("the CA is not known yet");
    const leaf = await this.#leaf(authority, request, request.extra ?? {});
    await this.#options.store.write(leaf, "apply");
  }

  async #pass(): Promise<void> {
    const peers = this.#options.peers === undefined ? [] : this.#options.peers();
    if (peers === undefined) return;
    try {
      this.#read(peers);
      if (this.#leading) this.#recheck(await this.#write());
    } catch (cause) {
      // The retry starts from the Secrets' state at that time, so a failure loses nothing.
      this.#options.log.warn("certificates: pass failed, trying again", {
        error: errorReasons(cause),
      });
      if (this.#leading) this.#recheck(this.#options.clock.nowMs() + RETRY_MS);
    }
  }

  #recheck(atMs: number): void {
    clearTimeout(this.#timer);
    const delayMs = recheckDelayMs(atMs, this.#options.clock.nowMs());
    this.#timer = setTimeout(() => this.changed(), delayMs);
    this.#timer.unref();
  }

  /** Loads the CA and the leaves from their Secrets. */
  #read(peers: readonly Peer[]): void {
    const { store, leaves, authority: name, clusterUid } = this.#options;
    for (const { secretName, identity, onLeaf } of leaves) {
      const leaf = decodeLeaf(store.get(secretName)?.data, identity);
      if (leaf === undefined) continue;
      this.#expiry.set(secretName, certificateValidity(leaf.certificatePem).notAfterMs);
      onLeaf?.(leaf);
    }
    const read = decodeAuthority(store.get(name)?.data);
    if (read.kind === "malformed") {
      // Keep using and trusting the known CA, because a new one would cut every connection.
      throw new AuthorityDamagedError(
        `Secret ${name}: ${read.message}; restore it, or delete it to start with a new CA`,
      );
    }
    this.#authority = read.kind === "known" ? read.state : undefined;
    if (this.#authority === undefined) return;
    const { certificatePem } = this.#authority.current;
    this.#expiry.set(name, certificateValidity(certificatePem).notAfterMs);
    this.#peers = peers.filter(({ cluster }) => cluster !== clusterUid);
    const bundle = trustFingerprint(trustBundle(this.#authority), peersData(this.#peers));
    const issuer = fingerprint(certificatePem);
    if (this.#trust?.bundle === bundle && this.#trust.issuer === issuer) return;
    this.#trust = { clusterUid, bundle, issuer };
    this.#options.onTrustChanged();
  }

  /**
   * Creates, rotates or renews the certificates that are due. Returns the time of the next check.
   */
  async #write(): Promise<number> {
    const { clock, policy, log } = this.#options;
    const peers = this.#followPeers();
    const authority = this.#authority;
    if (authority === undefined) {
      await this.#storeAuthority(
        { current: await createAuthority(policy, clock.nowMs()) },
        "create",
      );
      return clock.nowMs() + RETRY_MS;
    }
    const step = planAuthority(authority, policy, clock.nowMs(), peers);
    if (step.kind !== "keep") {
      log.info("certificates: rotating the CA", { step: step.kind });
      const awaited = this.#rotation?.awaited.join(", ") ?? "";
      if (step.kind === "promote-next" && awaited !== "") {
        log.warn("certificates: the new CA signs without an acknowledgement", { awaited });
      }
      const next = await applyAuthorityStep(authority, step, policy, clock.nowMs());
      await this.#storeAuthority(next, "apply");
      return clock.nowMs() + RETRY_MS;
    }
    let atMs = step.recheckAtMs;
    for (const leaf of this.#options.leaves) {
      atMs = Math.min(atMs, await this.#ensure(authority, leaf));
    }
    return atMs;
  }

  /** Updates {@link rotation}, and returns what the plan needs to know of the peers. */
  #followPeers(): PeerTrust | undefined {
    const nowMs = this.#options.clock.monotonicMs();
    const rotation = this.#computeRotation();
    if (!isDeepStrictEqual(rotation, this.#rotation)) {
      [this.#rotation, this.#rotationSinceMs] = [rotation, nowMs];
      for (const listener of [...this.#rotationListeners]) listener();
    }
    if (this.#peers.length === 0) return undefined;
    const isAcknowledged = rotation?.awaited.length === 0;
    return { acknowledgedForMs: isAcknowledged ? nowMs - this.#rotationSinceMs : undefined };
  }

  #computeRotation(): Rotation | undefined {
    const state = this.#authority;
    if (state?.next === undefined || this.#peers.length === 0) return undefined;
    const [authority = ""] = authorityIdsOf(state.next.certificatePem);
    const awaited =
      this.#options.awaitedPeers?.(authority) ??
      this.#peers.filter(({ isRevoked }) => !isRevoked).map(({ cluster }) => cluster);
    return { authority, awaited, deadlineMs: promotionDeadlineMs(state) };
  }

  async #storeAuthority(state: AuthorityState, mode: "create" | "apply"): Promise<void> {
    const { namespace, store, authority: name } = this.#options;
    const present = store.get(name);
    const { resourceVersion } = present ?? {};
    const secret: SecretView = {
      namespace,
      name,
      labels: this.#labels,
      annotations: {},
      data: encodeAuthority(state),
      ...(mode === "apply" && resourceVersion !== undefined ? { resourceVersion } : {}),
    };
    await store.write(secret, mode);
  }

  async #ensure(authority: AuthorityState, wanted: KeptLeaf): Promise<number> {
    const { namespace, store, clock } = this.#options;
    const { secretName, identity, extra = {} } = wanted;
    const present = store.get(secretName);
    const leaf = decodeLeaf(present?.data, identity);
    const renewAt = Date.parse(present?.annotations[CERTIFICATE_ANNOTATIONS.renewAt] ?? "");
    const good =
      present !== undefined &&
      leaf !== undefined &&
      trustFingerprint(leaf.caPem, present.data) === this.#trust?.bundle &&
      Object.entries(extra).every(([key, value]) => present.data[key] === value) &&
      present.annotations[CERTIFICATE_ANNOTATIONS.bundle] === this.#trust?.bundle &&
      present.annotations[CERTIFICATE_ANNOTATIONS.issuer] === this.#trust?.issuer &&
      clock.nowMs() < renewAt;
    if (good) return renewAt;
    const request = { namespace, secretName, identity, labels: this.#labels };
    await store.write(await this.#leaf(authority, request, extra), "apply");
    return clock.nowMs() + RETRY_MS;
  }

  get #labels(): Readonly<Record<string, string>> {
    const { managedBy } = this.#options;
    return { [LABELS.certificate]: SYSTEM_CERTIFICATE, [LABELS.managedBy]: managedBy };
  }

  async #leaf(
    authority: AuthorityState,
    request: LeafRequest,
    extra: Readonly<Record<string, string>>,
  ): Promise<SecretView> {
    const { policy, clock } = this.#options;
    const pair = await issueLeaf(authority.current, request.identity, policy, clock.nowMs());
    const validity = certificateValidity(pair.certificatePem);
    const bundle = trustBundle(authority);
    const peers = peersData(this.#peers);
    return {
      namespace: request.namespace,
      name: request.secretName,
      labels: request.labels,
      annotations: {
        [ANNOTATIONS.certificateExpiry]: new Date(validity.notAfterMs).toISOString(),
        [CERTIFICATE_ANNOTATIONS.renewAt]: new Date(renewAtMs(validity)).toISOString(),
        [CERTIFICATE_ANNOTATIONS.bundle]: trustFingerprint(bundle, peers),
        [CERTIFICATE_ANNOTATIONS.issuer]: fingerprint(authority.current.certificatePem),
      },
      data: {
        "ca.crt": bundle,
        "tls.crt": pair.certificatePem,
        "tls.key": pair.privateKeyPem,
        ...peers,
        ...extra,
      },
      ...(request.owner === undefined ? {} : { owner: request.owner }),
    };
  }
}

function peersData(peers: readonly Peer[]): Readonly<Record<string, string>> {
  return peers.length === 0 ? {} : { [PEERS_FILE]: encodePeers(peers) };
}

function trustFingerprint(bundle: string, data: Readonly<Record<string, string>>): string {
  return fingerprint(bundle + (data[PEERS_FILE] ?? ""));
}

/**
 * The delay until `atMs`. It is at most a day, because the clock may be adjusted, and has a
 * minimum, so that tiny lifetimes do not cause a busy loop.
 */
export function recheckDelayMs(atMs: number, nowMs: number): number {
  return Math.min(RECHECK_MAX_MS, Math.max(RECHECK_MIN_MS, atMs - nowMs));
}
