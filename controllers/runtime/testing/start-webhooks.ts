// Serves webhooks to a real API server on the same machine, for tests.
import { randomUUID } from "node:crypto";
import { setTimeout } from "node:timers/promises";

import { apiVersionOf } from "#api/meta/index.ts";

import type { Client } from "../client/client.ts";
import type { ClusterConfig } from "../client/config.ts";
import { isStatus } from "../client/errors.ts";
import { KINDS } from "../kinds/builtin.ts";
import { Manager } from "../lifecycle/operator-process.ts";
import type { Webhook } from "../webhooks/define.ts";
import { CONFIGURATIONS, stepsOf } from "../webhooks/registrations.ts";
import type { Kind } from "../kinds/kind.ts";
import { memoryLogger } from "./memory-logger.ts";

const NAME = "test-webhooks";
/** Exists in every cluster, and is exempt from reviews of the kinds of Kubernetes anyway. */
const NAMESPACE = "kube-system";
const POLL_MS = 25;
const WAIT_MS = 20_000;

/**
 * Serves webhooks on a free port of 127.0.0.1, and resolves once the API server uses them. Apply
 * the CRDs first. `stop` removes the webhooks from the API server.
 */
export async function startWebhooks(options: {
  readonly cluster: ClusterConfig;
  readonly webhooks: readonly Webhook[];
}): Promise<{ readonly stop: () => Promise<void> }> {
  // Only these tests need the certificate library, which is slow to load.
  const { serveWebhooks } = await import("../webhooks/serve.ts");
  const { cluster, webhooks } = options;
  const manager = new Manager({ name: NAME, identity: NAME, cluster, logger: memoryLogger() });
  const serving = serveWebhooks(manager, {
    webhooks,
    namespace: NAMESPACE,
    url: "https://127.0.0.1:0",
  });
  const end = new AbortController();
  const running = manager.run(end.signal);
  const stop = (): Promise<void> => {
    end.abort();
    return running;
  };
  try {
    await Promise.race([running, poll(() => serving.readiness()[0], end.signal)]);
    for (const step of stepsOf(webhooks))
      await whenLoaded(manager.client, CONFIGURATIONS[step], end.signal);
  } catch (cause: unknown) {
    await stop();
    throw cause;
  }
  return { stop };
}

/**
 * Waits until the API server has loaded the present configurations of a kind. It loads them in
 * order, so this adds one more and waits for its effect: a failing condition, which refuses one
 * labelled object without calling anything.
 */
async function whenLoaded(client: Client, kind: Kind, signal: AbortSignal): Promise<void> {
  const name = `probe-${randomUUID()}`;
  const labels = { probe: name };
  const webhook = {
    name: "probe.webhooks.test",
    admissionReviewVersions: ["v1"],
    sideEffects: "None",
    clientConfig: { service: { name, namespace: NAMESPACE } },
    rules: [
      {
        apiGroups: [""],
        apiVersions: ["v1"],
        resources: ["configmaps"],
        operations: ["CREATE", "UPDATE"],
      },
    ],
    objectSelector: { matchLabels: labels },
    matchConditions: [{ name: "fails", expression: "object.missing == 1" }],
  };
  const configuration = {
    apiVersion: apiVersionOf(kind),
    kind: kind.kind,
    metadata: { name },
    webhooks: [webhook],
  };
  const probe = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, namespace: NAMESPACE, labels },
  };
  await client.create(kind, configuration, { fieldManager: NAME });
  await poll(async () => {
    try {
      await client.apply(KINDS.ConfigMap, probe, { fieldManager: NAME });
      return `the API server ignores its ${kind.plural}`;
    } catch (cause: unknown) {
      if (isStatus(cause, 403)) return undefined;
      throw cause;
    }
  }, signal).finally(() => client.delete(kind, { namespace: "", name }));
  await client.delete(KINDS.ConfigMap, probe.metadata);
}

async function poll(
  check: () => Promise<string | undefined> | string | undefined,
  signal: AbortSignal,
): Promise<void> {
  const deadlineMs = performance.now() + WAIT_MS;
  for (let problem = await check(); problem !== undefined; problem = await check()) {
    if (performance.now() > deadlineMs) throw new Error(`the webhooks did not start: ${problem}`);
    await setTimeout(POLL_MS, undefined, { signal });
  }
}
