/** A NetworkPolicy for the pods with these labels. */
export function policy(name: string, matchLabels: object, rules: object): string {
  const spec = { podSelector: { matchLabels }, policyTypes: ["Ingress", "Egress"], ...rules };
  const head = { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy" };
  return JSON.stringify({ ...head, metadata: { name }, spec });
}
