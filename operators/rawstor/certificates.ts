// The CA between mds and its clients, the certificates of both, and a copy of the clients' in the
// namespace of their pods.
import type { Secret } from "kubernetes-types/core/v1.js";

import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";
import { CERTIFICATE_ANNOTATIONS, MANAGED_BY } from "#api/meta/index.ts";
import { mdsClientIdentity, mdsIdentity, mdsTls } from "#api/workload/mds.ts";
import { defaultAuthorityPolicy } from "#controllers/certificates/authority.ts";
import { exposeExpiry } from "#controllers/certificates/expiry.ts";
import type { SecretStore, SecretView } from "#controllers/certificates/keeper.ts";
import { CertificateKeeper } from "#controllers/certificates/keeper.ts";
import { KubeSecretStore } from "#controllers/certificates/secret-store.ts";
import type { Live, OperatorParts } from "#controllers/runtime/index.ts";
import { KINDS, sleep, systemClock, systemTimers } from "#controllers/runtime/index.ts";

import type { OperatorOptions } from "./options.ts";

const AUTHORITY = "rawstor-ca";
/** The Secrets in the operator's namespace. It reads these by name, and no other there. */
export const CERTIFICATE_SECRETS = [AUTHORITY, mdsTls.serverSecret, mdsTls.clientSecret] as const;

const LOOK_MS = 30_000;
/** What was written leads to the next step. */
const SETTLE_MS = 200;

/** Keeps them while this replica leads. */
export function addCertificates(parts: OperatorParts<OperatorOptions>): void {
  const { manager, options, clusterUid, log } = parts;
  const { client } = manager;
  const { namespace } = options;
  const known = new Map<string, Live<Secret>>();
  const store = new KubeSecretStore(client, (name) => known.get(name));
  const [mds, user] = [mdsIdentity(clusterUid), mdsClientIdentity(clusterUid)];
  const keeper = new CertificateKeeper({
    ...{ namespace, clusterUid, store, log, clock: systemClock, policy: defaultAuthorityPolicy },
    authority: AUTHORITY,
    managedBy: MANAGED_BY.rawstor,
    leaves: [
      { secretName: mdsTls.serverSecret, identity: mds, extra: { [mdsTls.peer]: user } },
      { secretName: mdsTls.clientSecret, identity: user, extra: { [mdsTls.peer]: mds } },
    ],
    onTrustChanged: () => undefined,
  });
  exposeExpiry(manager.registry, keeper);
  const hasClients = async (): Promise<boolean> => {
    const name = mdsTls.clientNamespace;
    return (await client.get(KINDS.Namespace, { namespace: "", name })) !== undefined;
  };
  const copy = new ClientCopy(store, hasClients, log);
  const read = async (): Promise<string> => {
    for (const name of CERTIFICATE_SECRETS) {
      const secret = await client.get<Secret>(KINDS.Secret, { namespace, name });
      if (secret === undefined) known.delete(name);
      else known.set(name, secret);
    }
    return [...known.values()].map(({ metadata }) => metadata.resourceVersion).join();
  };
  manager.addRunnable({
    name: "certificates",
    leaderOnly: true,
    run: async (signal) => {
      let unlead: (() => void) | undefined;
      for (let before = ""; !signal.aborted;) {
        let now = before;
        let waitMs = LOOK_MS;
        try {
          now = await read();
          if (unlead === undefined) unlead = keeper.lead();
          else keeper.changed();
          await keeper.settled();
          await copy.bring();
          if (now !== before || known.size < CERTIFICATE_SECRETS.length) waitMs = SETTLE_MS;
        } catch (cause: unknown) {
          if (!signal.aborted) log.warn("certificates not read", { error: errorMessage(cause) });
        }
        await sleep(systemTimers, waitMs, signal);
        before = now;
      }
      unlead?.();
    },
  });
}

/** The clients' certificate where their pods mount it. */
export class ClientCopy {
  readonly #store: SecretStore;
  readonly #hasClients: () => Promise<boolean>;
  readonly #log: Logger;
  #copied = "";
  #trouble = "";

  /** `hasClients`: whether their namespace exists. */
  constructor(store: SecretStore, hasClients: () => Promise<boolean>, log: Logger) {
    this.#store = store;
    this.#hasClients = hasClients;
    this.#log = log;
  }

  /** Copies it unless that is done. */
  async bring(): Promise<void> {
    const secret = this.#store.get(mdsTls.clientSecret);
    const version = secret?.annotations[CERTIFICATE_ANNOTATIONS.renewAt] ?? "";
    const state = `${version} ${secret?.annotations[CERTIFICATE_ANNOTATIONS.bundle] ?? ""}`;
    if (secret === undefined || state === this.#copied || !(await this.#hasClients())) return;
    const { resourceVersion: _, ...rest } = secret;
    const copy: SecretView = { ...rest, namespace: mdsTls.clientNamespace };
    try {
      await this.#store.write(copy, "apply");
      this.#copied = state;
      this.#trouble = "";
    } catch (cause: unknown) {
      // Clients without it speak clear text.
      const trouble = errorMessage(cause);
      if (trouble !== this.#trouble)
        this.#log.info("certificate of clients not copied", { trouble });
      this.#trouble = trouble;
    }
  }
}
