// The children of a store. Its data is not among them: the claims of the index are retained, and
// segments and the master Secret have no owner.
import { LABELS, MANAGED_BY } from "#api/meta/index.ts";
import { S3_STORE_DEFAULTS } from "#api/rawstor/v1alpha1/index.ts";
import { S3_COMPONENT, S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import type { Rendered, RenderedHalt } from "#controllers/objects/index.ts";
import {
  configMap,
  deployment,
  networkPolicy,
  podDisruptionBudget,
  renderHalt,
  service,
} from "#controllers/objects/index.ts";

import { storeNames, type KeptChild } from "../plan/model.ts";
import type { ObservedStore, StoreDefaults, StorePlan } from "../plan/store.ts";
import { gatewayPorts, renderGatewayPod } from "./gateway.ts";
import { renderIndex } from "./index-objects.ts";

/** Labels that select the gateways of a store. */
export function gatewaySelector(store: string): Readonly<Record<string, string>> {
  return { [LABELS.component]: S3_COMPONENT, [LABELS.s3Store]: store };
}

/** Renders all children of a store. */
export function renderStore(
  observed: ObservedStore,
  plan: StorePlan,
  defaults: StoreDefaults,
): readonly (Rendered | KeptChild)[] | RenderedHalt {
  if (plan.halt !== undefined) return renderHalt(plan.halt);
  const { name } = observed.store.metadata;
  const labels = {
    [LABELS.s3Store]: name,
    [LABELS.partOf]: "oaas-operator",
    [LABELS.managedBy]: MANAGED_BY.rawstor,
  };
  return [
    ...renderRecord(observed, labels, defaults),
    ...renderIndex(observed, plan, labels),
    ...renderGateways(observed, plan, { common: labels, defaults }),
  ];
}

/** The store's record. It is in the operator's namespace, so it outlives the stores' namespace. */
function renderRecord(
  { store, hasRecord, report }: ObservedStore,
  labels: Readonly<Record<string, string>>,
  { namespace }: StoreDefaults,
): readonly KeptChild[] {
  if (!hasRecord && (report.kind !== "known" || report.value.index !== "Ready")) return [];
  const name = storeNames(store.metadata.name).record;
  const object = configMap({ name, namespace, labels, data: { initialized: "true" } });
  return [{ object, ownership: "Label", prune: "Keep" }];
}

function renderGateways(
  observed: ObservedStore,
  { restore }: StorePlan,
  { common, defaults }: { common: Readonly<Record<string, string>>; defaults: StoreDefaults },
): readonly Rendered[] {
  const { metadata, spec } = observed.store;
  const { name } = metadata;
  const selector = gatewaySelector(name);
  const labels = { ...common, ...selector, [LABELS.name]: "rawstor-s3-gateway" };
  const base = { name, namespace: S3_NAMESPACE, labels };
  const ports = gatewayPorts(spec);
  const operator = {
    podLabels: { [LABELS.name]: "rawstor-operator" },
    namespace: defaults.namespace,
  };
  const open = ports.map((port) => port.name).filter((port) => port !== "admin");
  const ingress = [
    { from: [], ports: open },
    { from: [operator], ports: ["admin"] },
  ];
  const around = [
    networkPolicy({ ...base, podSelector: selector, ingress }),
    podDisruptionBudget({ ...base, selector, maxUnavailable: 1 }),
    service({ ...base, selector, ports: ports.filter((port) => port.name !== "health") }),
  ];
  const masterUid = observed.secrets.get(storeNames(name).master);
  if (masterUid === undefined) return around;
  const isStopped = restore === "Stopping" || restore === "Running";
  const gateways = deployment({
    ...base,
    replicas: isStopped ? 0 : (spec.replicas ?? S3_STORE_DEFAULTS.replicas),
    selector,
    template: renderGatewayPod(observed, { labels, selector, masterUid }, defaults),
  });
  return [...around, gateways];
}
