// The Rawstor CA, and the certificates of mds, its clients, the targets, the operator and, with
// --s3, the gateways' admin port. Those of pods in other namespaces are copied there.
import type { Secret } from "kubernetes-types/core/v1.js";

import { MANAGED_BY } from "#api/meta/index.ts";
import { mdsClientIdentity, mdsIdentity, mdsTls } from "#api/workload/rawstor/mds.ts";
import { ostIdentity, ostTls, rawstorOperatorIdentity } from "#api/workload/rawstor/ost.ts";
import { S3_NAMESPACE, s3AdminTls, s3GatewayIdentity } from "#api/workload/s3/s3.ts";
import { defaultAuthorityPolicy } from "#controllers/runtime/certificates/authority.ts";
import { exposeExpiry } from "#controllers/certificates/expiry.ts";
import { CertificateKeeper, type KeptLeaf } from "#controllers/certificates/keeper.ts";
import type { LeafFiles } from "#controllers/runtime/certificates/secret-data.ts";
import { KubeSecretStore } from "#controllers/certificates/secret-store.ts";
import type { CacheView, OperatorParts } from "#controllers/runtime/index.ts";
import { KINDS, systemClock, systemTimers, whenAborted } from "#controllers/runtime/index.ts";

import { ClientCopy } from "./client-copy.ts";
import type { OperatorOptions } from "./options.ts";

const AUTHORITY = "rawstor-ca";

/** The Secrets to copy, each with the namespace that receives it. */
const CSI_COPIES = [{ secret: mdsTls.clientSecret, namespace: mdsTls.clientNamespace }];
const S3_COPIES = [mdsTls.clientSecret, s3AdminTls.secret].map((secret) => ({
  secret,
  namespace: S3_NAMESPACE,
}));

/** Maintains the certificates while this replica leads. Returns a getter for the operator's own. */
export function addCertificates(
  parts: OperatorParts<OperatorOptions>,
): () => LeafFiles | undefined {
  const { manager, options, clusterUid, log } = parts;
  const { namespace } = options;
  let own: LeafFiles | undefined;
  const leaves = leavesOf(parts, (leaf) => void (own = leaf));
  // The operator may watch these Secrets by name, and no others.
  const secrets = new Map<string, CacheView>(
    [AUTHORITY, ...leaves.map(({ secretName }) => secretName)].map((name) => [
      name,
      manager.view([{ kind: KINDS.Secret, namespaces: [namespace], ...named(name) }]),
    ]),
  );
  const store = new KubeSecretStore(manager.client, (name) =>
    secrets.get(name)?.reader.get<Secret>(KINDS.Secret, { namespace, name }),
  );
  const keeper = new CertificateKeeper({
    namespace,
    clusterUid,
    store,
    log,
    clock: systemClock,
    policy: defaultAuthorityPolicy,
    authority: AUTHORITY,
    managedBy: MANAGED_BY.rawstor,
    leaves,
    onTrustChanged: () => undefined,
  });
  exposeExpiry(manager.registry, keeper);
  const views = [...secrets.values()];
  const copies = (options.s3 ? [...CSI_COPIES, ...S3_COPIES] : CSI_COPIES).map((wanted) => {
    const view = manager.view([{ kind: KINDS.Namespace, ...named(wanted.namespace) }]);
    views.push(view);
    const namespaceUid = (): string | undefined => uidOf(view, wanted.namespace);
    return new ClientCopy({ ...wanted, store, namespaceUid, log, timers: systemTimers });
  });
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
        for (const copy of copies) copy.changed();
      };
      const stops = [...views.map((view) => view.onChange(changed)), keeper.lead()];
      await Promise.all(copies.map((copy) => copy.keep(signal)));
      for (const stop of stops) stop();
    },
  });
  return () => own;
}

function leavesOf(
  { options, clusterUid }: OperatorParts<OperatorOptions>,
  onOwnLeaf: (leaf: LeafFiles) => void,
): readonly KeptLeaf[] {
  const [mds, user] = [mdsIdentity(clusterUid), mdsClientIdentity(clusterUid)];
  const [ost, operator] = [ostIdentity(clusterUid), rawstorOperatorIdentity(clusterUid)];
  const gateways = {
    secretName: s3AdminTls.secret,
    identity: s3GatewayIdentity(clusterUid),
    extra: { [s3AdminTls.peer]: operator },
  };
  return [
    { secretName: mdsTls.serverSecret, identity: mds, extra: { [mdsTls.peer]: user } },
    { secretName: mdsTls.clientSecret, identity: user, extra: { [mdsTls.peer]: mds } },
    { secretName: ostTls.serverSecret, identity: ost, extra: { [ostTls.peer]: operator } },
    { secretName: ostTls.clientSecret, identity: operator, onLeaf: onOwnLeaf },
    ...(options.s3 ? [gateways] : []),
  ];
}

/** Returns the namespace's UID, or undefined if it does not exist or is being deleted. */
function uidOf({ reader }: CacheView, name: string): string | undefined {
  const metadata = reader.get(KINDS.Namespace, { namespace: "", name })?.metadata;
  return metadata?.deletionTimestamp === undefined ? metadata?.uid : undefined;
}

function named(name: string): { readonly fieldSelector: string } {
  return { fieldSelector: `metadata.name=${name}` };
}
