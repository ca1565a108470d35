// A CA that a script renews, and hand-written objects that are halted while it does.
import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import type { RulesPort } from "#controllers/class-runtime/port.ts";
import { CA_KEY } from "#controllers/class-runtime/render/trust.ts";
import {
  CERTIFICATE_ANNOTATIONS,
  type CertificateRequest,
  type Trust,
} from "#controllers/odgm-collection/port.ts";
import { keyOf, KINDS, type Client } from "#controllers/runtime/index.ts";
import type { Dice, Host } from "#controllers/runtime/testing/index.ts";
import type { PortKeeper } from "#operators/oaas/collection-port.ts";

import { COLLECTIONS, RUNTIMES } from "../world/kinds.ts";
import { all } from "../world/look.ts";
import type { World } from "../world/world.ts";

/** The name of the halted ClassRuntime and of the halted OdgmCollection. */
export const HALTED = "halted";
const KEY = { namespace: "frozen", name: HALTED };
const CLUSTER_UID = "sim-cluster";
const POLL_MS = 2_000;
/** A certificate of the first CA is due this soon, so that it is due while its owner is halted. */
const FIRST_LIFETIME_MS = 60_000;
const LATER = "2031-01-01T00:00:00Z";

/** The operator's CA, of which only the number matters. */
export class SimAuthority {
  #number = 1;
  /** Certificates are short-lived until this time, which {@link deploy} sets. */
  #shortUntilMs = 0;

  get trust(): Trust {
    const [bundle, issuer] = [`bundle-${this.#number}`, `issuer-${this.#number}`];
    return { clusterUid: CLUSTER_UID, bundle, issuer };
  }

  renew(): string {
    this.#number += 1;
    return `the CA is renewed: ${this.trust.bundle}`;
  }

  /** The keeper of one process. */
  keeper({ client, process }: Host<World>): PortKeeper {
    const trustOf = (): Trust => this.trust;
    return {
      get trust() {
        return trustOf();
      },
      lead: () => () => undefined,
      issue: (request: CertificateRequest) => this.#issue(client, request, process.nowMs()),
    };
  }

  /** The port of one process, which notices a renewal by polling, as the operator's does. */
  rules({ process, world }: Host<World>, onRenewal: () => void): RulesPort {
    return {
      clusterUid: CLUSTER_UID,
      caBundle: () => this.trust.bundle,
      gateways: () => undefined,
      start: (wake) => {
        let told = this.#number;
        const poll = (): void => {
          if (told !== this.#number) {
            onRenewal();
            for (const runtime of all(world.sim.server, RUNTIMES)) wake(keyOf(runtime));
          }
          told = this.#number;
          cancel = process.schedule(POLL_MS, poll);
        };
        let cancel = process.schedule(POLL_MS, poll);
        return () => cancel();
      },
    };
  }

  /** Makes a ClassRuntime with rules and an OdgmCollection. */
  deploy({ sim }: World): void {
    this.#shortUntilMs = Math.floor(sim.clock.nowMs()) + FIRST_LIFETIME_MS;
    const functions = [{ name: "echo", provision: { deployment: { image: "example.com/a:1" } } }];
    const resolvedClass = { allow: {}, functions: [{ name: "echo" }] };
    const specs = [
      [RUNTIMES, { class: "frozen.Echo", addons: [], functions, resolvedClass }],
      [COLLECTIONS, { collection: "frozen.Page" }],
    ] as const;
    for (const [kind, spec] of specs) {
      const object = { apiVersion: "oaas.io/v1alpha1", kind: kind.kind, metadata: KEY, spec };
      sim.server.userApply(kind, object);
    }
  }

  /** Suspends both objects, or gives them a spec that is refused or that waits for ever. */
  halt({ sim }: World, dice: Dice): string {
    const withoutRules = { resolvedClass: { allow: null, functions: [{ name: "missing" }] } };
    const runtime = dice.pick([{ suspend: true }, { environment: "nowhere" }, withoutRules]);
    const collection = dice.pick([{ suspend: true }, { options: [BAD_OPTION] }]);
    sim.server.userPatch(RUNTIMES, KEY, { spec: runtime });
    sim.server.userPatch(COLLECTIONS, KEY, { spec: collection });
    return `halt: ${JSON.stringify([runtime, collection])}`;
  }

  /** The children of the halted objects that would make their pods refuse calls. */
  distrusting({ sim: { server } }: World): readonly string[] {
    const isOurs = ({ metadata }: { readonly metadata: { readonly namespace?: string } }) =>
      metadata.namespace === KEY.namespace;
    const [map] = all(server, KINDS.ConfigMap).filter((one) => isOurs(one) && one.data?.[CA_KEY]);
    const [secret] = all(server, KINDS.Secret).filter(
      (one) => isOurs(one) && one.metadata.labels?.[LABELS.certificate] === "true",
    );
    const { bundle, renewAt } = CERTIFICATE_ANNOTATIONS;
    const told = secret?.metadata.annotations ?? {};
    return [
      ...(map?.data?.[CA_KEY] === this.trust.bundle ? [] : ["halted functions lack the new CA"]),
      ...(told[bundle] === this.trust.bundle ? [] : ["halted data pods lack the new CA"]),
      ...(told[renewAt] === LATER ? [] : ["the certificate of halted data pods is not renewed"]),
    ];
  }

  async #issue(
    client: Client,
    { namespace, secretName: name, labels, owner }: CertificateRequest,
    nowMs: number,
  ): Promise<void> {
    const isShort = namespace === KEY.namespace && nowMs < this.#shortUntilMs;
    const renewAt = isShort ? new Date(this.#shortUntilMs).toISOString() : LATER;
    const annotations = {
      [ANNOTATIONS.certificateExpiry]: LATER,
      [CERTIFICATE_ANNOTATIONS.bundle]: this.trust.bundle,
      [CERTIFICATE_ANNOTATIONS.issuer]: this.trust.issuer,
      [CERTIFICATE_ANNOTATIONS.renewAt]: renewAt,
    };
    const ownerReferences = [{ ...owner, controller: true }];
    const metadata = { namespace, name, labels: { ...labels }, annotations, ownerReferences };
    const secret = { apiVersion: "v1", kind: "Secret", metadata };
    await client.apply(KINDS.Secret, secret, { fieldManager: "sim-certificates" });
  }
}

const BAD_OPTION = { name: "mst_sync_interval", value: "soon" };
