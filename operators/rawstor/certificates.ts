// The Rawstor CA, and the certificates of mds, its clients, the targets and the operator. That of
// the clients is copied to the namespace of their pods.
import type { Secret } from "kubernetes-types/core/v1.js";

import { MANAGED_BY } from "#api/meta/index.ts";
import { mdsClientIdentity, mdsIdentity, mdsTls } from "#api/workload/mds.ts";
import { ostIdentity, ostTls, rawstorOperatorIdentity } from "#api/workload/ost.ts";
import { defaultAuthorityPolicy } from "#controllers/certificates/authority.ts";
import { exposeExpiry } from "#controllers/certificates/expiry.ts";
import { CertificateKeeper } from "#controllers/certificates/keeper.ts";
import type { LeafFiles } from "#controllers/certificates/secret-data.ts";
import { KubeSecretStore } from "#controllers/certificates/secret-store.ts";
import type { CacheView, OperatorParts } from "#controllers/runtime/index.ts";
import { KINDS, systemClock, systemTimers, whenAborted } from "#controllers/runtime/index.ts";

import { ClientCopy } from "./client-copy.ts";
import type { OperatorOptions } from "./options.ts";

const AUTHORITY = "rawstor-ca";
/** The Secrets in the operator's namespace. It may watch these by name, and no others. */
const CERTIFICATE_SECRETS = [
  AUTHORITY,
  mdsTls.serverSecret,
  mdsTls.clientSecret,
  ostTls.serverSecret,
  ostTls.clientSecret,
] as const;

/** Keeps them while this replica leads. Returns a getter of the operator's own certificate. */
export function addCertificates(
  parts: OperatorParts<OperatorOptions>,
): () => LeafFiles | undefined {
  const { manager, options, clusterUid, log } = parts;
  const { namespace } = options;
  const secrets = new Map<string, CacheView>(
    CERTIFICATE_SECRETS.map((name) => [
      name,
      manager.view([{ kind: KINDS.Secret, namespaces: [namespace], ...named(name) }]),
    ]),
  );
  const clients = manager.view([{ kind: KINDS.Namespace, ...named(mdsTls.clientNamespace) }]);
  const views = [...secrets.values(), clients];
  const store = new KubeSecretStore(manager.client, (name) =>
    secrets.get(name)?.reader.get<Secret>(KINDS.Secret, { namespace, name }),
  );
  const [mds, user] = [mdsIdentity(clusterUid), mdsClientIdentity(clusterUid)];
  const [ost, operator] = [ostIdentity(clusterUid), rawstorOperatorIdentity(clusterUid)];
  let own: LeafFiles | undefined;
  const keeper = new CertificateKeeper({
    namespace,
    clusterUid,
    store,
    log,
    clock: systemClock,
    policy: defaultAuthorityPolicy,
    authority: AUTHORITY,
    managedBy: MANAGED_BY.rawstor,
    leaves: [
      { secretName: mdsTls.serverSecret, identity: mds, extra: { [mdsTls.peer]: user } },
      { secretName: mdsTls.clientSecret, identity: user, extra: { [mdsTls.peer]: mds } },
      { secretName: ostTls.serverSecret, identity: ost, extra: { [ostTls.peer]: operator } },
      { secretName: ostTls.clientSecret, identity: operator, onLeaf: (leaf) => void (own = leaf) },
    ],
    onTrustChanged: () => undefined,
  });
  exposeExpiry(manager.registry, keeper);
  const namespaceUid = (): string | undefined => {
    const key = { namespace: "", name: mdsTls.clientNamespace };
    const metadata = clients.reader.get(KINDS.Namespace, key)?.metadata;
    return metadata?.deletionTimestamp === undefined ? metadata?.uid : undefined;
  };
  const copy = new ClientCopy({ store, namespaceUid, log, timers: systemTimers });
  manager.addRunnable({
    name: "certificates",
    leaderOnly: true,
    run: async (signal) => {
      await Promise.race([
        Promise.all(views.map((view) => view.whenSynced())),
        whenAborted(signal),
      ]);
      if (signal.aborted) return;
      const changed = (): void => {
        keeper.changed();
        copy.changed();
      };
      const stops = [...views.map((view) => view.onChange(changed)), keeper.lead()];
      await copy.keep(signal);
      for (const stop of stops) stop();
    },
  });
  return () => own;
}

function named(name: string): { readonly fieldSelector: string } {
  return { fieldSelector: `metadata.name=${name}` };
}
