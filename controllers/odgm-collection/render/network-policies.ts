// The NetworkPolicies of a collection: one for its data pods and, with egress rules, its backups.
import { LABELS, labelValue } from "#api/meta/index.ts";
import { BACKUP_COMPONENT } from "#api/workload/oaas/programs/backup.ts";
import type { CollectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { ODGM_PORTS } from "#api/workload/oaas/programs/odgm.ts";
import type { Rendered } from "#controllers/objects/index.ts";
import { classEgress, networkPolicy, RELAY_EGRESS } from "#controllers/objects/index.ts";

import type { Observed } from "../plan/observed.ts";

type Labels = Readonly<Record<string, string>>;

interface Context {
  readonly names: CollectionNames;
  readonly labels: Labels;
  /** The labels that select the data pods. */
  readonly selector: Labels;
  readonly defaults: {
    readonly systemNamespace: string;
    readonly egressRules?: boolean | undefined;
  };
}

const BACKUPS = { [LABELS.component]: BACKUP_COMPONENT };

/** Backup pods have no policy of their own, so each collection lets them reach it. */
export function renderNetworkPolicies(
  collection: Observed["collection"],
  context: Context,
): readonly Rendered[] {
  const { names, labels, selector, defaults } = context;
  const { namespace } = collection.metadata;
  const ingress = ingressOf(collection, context);
  const own = { name: names.networkPolicy, namespace, labels, podSelector: selector, ingress };
  if (defaults.egressRules !== true) return [networkPolicy(own)];
  const relays = collection.spec.group === undefined ? [] : [RELAY_EGRESS];
  const egress = [...classEgress(defaults.systemNamespace), ...relays];
  return [
    networkPolicy({ ...own, egress }),
    networkPolicy({ name: names.backupPolicy, namespace, labels, podSelector: BACKUPS, egress }),
  ];
}

/**
 * The data port admits the pods of the namespace and the gateway, the link admits members, backups
 * and the gateway, and the admin port only the operator. A grid opens its data port only to the
 * pods of its package. A site also admits the relay, and the data pods of its namespace, among
 * which are the other sites in this cluster. A private collection closes its data port, and admits
 * its labeled clients in place of the gateway.
 */
function ingressOf({ metadata, spec }: Observed["collection"], { selector, defaults }: Context) {
  const system = (name: string) => ({
    podLabels: { [LABELS.name]: name },
    namespace: defaults.systemNamespace,
  });
  const gateway = system("gateway");
  const { gridOf, group, private: isPrivate = false } = spec;
  const clients = { podLabels: { [LABELS.clientOf]: labelValue(metadata.name) } };
  const callers = gridOf === undefined ? {} : { [LABELS.package]: labelValue(gridOf) };
  const relay = group === undefined ? [] : [system("relay")];
  const members = { podLabels: group === undefined ? selector : { [LABELS.component]: "odgm" } };
  return [
    ...(isPrivate ? [] : [{ from: [{ podLabels: callers }, gateway], ports: [ODGM_PORTS.grpc] }]),
    {
      from: [members, { podLabels: BACKUPS }, isPrivate ? clients : gateway, ...relay],
      ports: [ODGM_PORTS.link],
    },
    { from: [system("oaas-operator"), ...relay], ports: [ODGM_PORTS.admin] },
    { from: [], ports: [ODGM_PORTS.health] },
  ];
}
