import type { KeeperOptions } from "#controllers/certificates/keeper.ts";
import { CertificateKeeper as Keeper } from "#controllers/certificates/keeper.ts";
import { gatewayIdentity, operatorIdentity } from "#controllers/odgm-collection/plan/san.ts";

import type { OwnCertificate } from "../grpc/identity.ts";

/** Names of the Secrets in the operator's namespace. */
export const SYSTEM_SECRETS = {
  authority: "oaas-ca",
  operator: "oaas-operator-tls",
  gateway: "gateway-tls",
} as const;

/**
 * Manages the CA for traffic between OaaS programs, and the certificates of the operator and the
 * gateway.
 */
export class CertificateKeeper extends Keeper {
  /** Identities that may ask for routes. */
  readonly routingPeers: ReadonlySet<string>;

  constructor(
    options: Omit<KeeperOptions, "authority" | "leaves" | "managedBy"> & {
      readonly own: OwnCertificate;
    },
  ) {
    const { own, clusterUid, namespace } = options;
    const operator = operatorIdentity(clusterUid, namespace);
    const gateway = gatewayIdentity(clusterUid, namespace);
    super({
      ...options,
      authority: SYSTEM_SECRETS.authority,
      managedBy: "oaas-operator",
      leaves: [
        {
          secretName: SYSTEM_SECRETS.operator,
          identity: operator,
          onLeaf: (leaf) => own.set(leaf),
        },
        // The gateway knows the operator by this name.
        {
          secretName: SYSTEM_SECRETS.gateway,
          identity: gateway,
          extra: { "routing-identity": operator },
        },
      ],
    });
    this.routingPeers = new Set([gateway]);
  }
}
