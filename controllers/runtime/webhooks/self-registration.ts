// An operator outside the cluster has no Service and no installer, so it registers its own URL.
import type { Client } from "../client/client.ts";
import { KINDS } from "../kinds/builtin.ts";
import { conversionsOf, resourceOf, type Webhook } from "./define.ts";
import { renderConfiguration, renderConversion } from "./manifests.ts";
import {
  clientConfigsOf,
  CONFIGURATIONS,
  CRD,
  registrationsOf,
  stepsOf,
  type Endpoint,
} from "./registrations.ts";

const WRITER = { fieldManager: "webhook-development" };

/**
 * Points the API server at the endpoint while `run` runs, and undoes that afterwards. Throws if a
 * CRD is missing, or if the webhooks belong to an operator that is installed in the cluster.
 */
export async function whileRegistered(
  client: Client,
  endpoint: Endpoint,
  webhooks: readonly Webhook[],
  run: () => Promise<void>,
): Promise<void> {
  await refuseInstalled(client, endpoint, webhooks);
  const undo: (() => Promise<unknown>)[] = [];
  try {
    for (const conversion of conversionsOf(webhooks)) {
      const key = { namespace: "", name: resourceOf(conversion.hub) };
      const crd = await client.get(CRD, key);
      if (crd === undefined) throw new Error(`the CRD ${key.name} is missing; apply it first`);
      const set = (value: unknown): Promise<unknown> =>
        client.jsonPatch(CRD, key, [{ op: "add", path: "/spec/conversion", value }], WRITER);
      await set(renderConversion(endpoint, conversion, crd));
      const found = crd.spec?.conversion;
      // Only a Service is restored. A URL is from a killed run, and None drops fields silently.
      const installed = renderConversion({ ...endpoint, origin: undefined }, conversion, crd);
      const hasService = found?.webhook?.clientConfig?.service !== undefined;
      undo.push(() => set(hasService ? found : installed));
    }
    for (const step of stepsOf(webhooks)) {
      await client.apply(
        CONFIGURATIONS[step],
        renderConfiguration(endpoint, webhooks, step),
        WRITER,
      );
      undo.push(() => client.delete(CONFIGURATIONS[step], { namespace: "", name: endpoint.name }));
    }
    await run();
  } finally {
    for (const step of undo.toReversed()) await step();
  }
}

async function refuseInstalled(
  client: Client,
  endpoint: Endpoint,
  webhooks: readonly Webhook[],
): Promise<void> {
  for (const key of registrationsOf(endpoint, webhooks)) {
    const live = await client.get(key.kind, key);
    const service = live && clientConfigsOf(live)[0]?.[1].service;
    if (service === undefined) continue;
    // CRDs outlive an installation, so they may name a Service that is gone.
    if (key.kind === CRD && (await client.get(KINDS.Service, service)) === undefined) continue;
    throw new Error(
      `${key.kind.kind} ${key.name} belongs to the operator ` +
        `in the namespace ${service.namespace}; uninstall that, or give no webhook URL`,
    );
  }
}
