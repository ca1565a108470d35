// Waits for CustomResourceDefinitions. `kubectl wait --for=condition=Established` is not used,
// because it fails at once on a new definition whose `status.conditions` is still null.
import type { Cluster } from "./engine.ts";
import { waitFor } from "./wait.ts";

interface Definition {
  readonly metadata: { readonly name: string };
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string }[] | null;
  };
}

/**
 * Waits until the named definitions are established, or all of the cluster if none is named.
 * Throws a ClusterError after a minute.
 */
export async function waitForCrds(
  cluster: Pick<Cluster, "kubectl">,
  names: readonly string[] = [],
): Promise<void> {
  await waitFor(
    async () => {
      const { stdout } = await cluster.kubectl(["get", "crd", ...names, "-o", "json"]);
      const found = JSON.parse(stdout) as Definition | { readonly items: readonly Definition[] };
      const pending = ("items" in found ? found.items : [found])
        .filter((definition) => !isEstablished(definition))
        .map(({ metadata }) => metadata.name);
      if (pending.length === 0) return { done: true, value: undefined };
      return { done: false, why: `not established: ${pending.join(", ")}` };
    },
    { what: "the CustomResourceDefinitions", deadlineMs: 60_000 },
  );
}

function isEstablished({ status }: Definition): boolean {
  const conditions = status?.conditions ?? [];
  return conditions.some((one) => one.type === "Established" && one.status === "True");
}
