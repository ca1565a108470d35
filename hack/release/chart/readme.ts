// The chart's README, which `helm show readme` and chart repositories display.
import type { Group } from "./schema.ts";

/** How to install the chart, and a table of all its values. */
export function readmeOf(chart: string, version: string, values: Group): string {
  return `# ${chart}

Object-as-a-Service and Rawstor storage: two operators, the gateway, mds, the optional CSI driver
and the custom resource definitions. Needs Kubernetes 1.31 or newer and a default StorageClass.

\`\`\`sh
helm install oaas ${chart}-${version}.tgz --namespace oaas-system --create-namespace --wait \\
  --values values-production.yaml --set gateway.sockets=true
\`\`\`

\`values-production.yaml\` is in the chart and in the release. It turns on every stricter setting.
The pods always run in \`oaas-system\`, \`rawstor-system\` and \`rawstor-csi\`.
\`--namespace\` only says where Helm keeps its record.
\`helm uninstall\` leaves the definitions, the namespaces and all data.

## Values

A misspelt value is refused by name.

| Value | Default | Meaning |
|---|---|---|
${rowsOf(values, "").join("\n")}
`;
}

function rowsOf({ values }: Group, prefix: string): readonly string[] {
  return Object.entries(values).flatMap(([name, one]) => {
    if ("values" in one) return rowsOf(one, `${prefix}${name}.`);
    const meaning = one.describe.replaceAll("\n", " ");
    return [`| \`${prefix}${name}\` | \`${JSON.stringify(one.default)}\` | ${meaning} |`];
  });
}
