// The additions of `gateway.tls.secretName` to the gateway's objects. config/optional/gateway-tls
// does the same for kustomize, and a test compares the two.
import type { Variables, Workload } from "./manifest.ts";
import type { TemplateText } from "./template-text.ts";

/** Expression for the name of the Secret; empty without TLS. */
export const TLS_SECRET = "($.Values.gateway.tls).secretName";

/** Name and number of the port. */
export const TLS_PORT = { name: "https", number: 8443 } as const;

const VOLUME = "server-tls";
const FOLDER = `/${VOLUME}`;

/** The gateway's variables that name the port and the Secret. */
export function tlsVariables(text: TemplateText): Variables {
  const env = [
    { name: "OPRC_GW_TLS_LISTEN", value: `:${TLS_PORT.number}` },
    { name: "OPRC_GW_SERVER_CERT_DIR", value: FOLDER },
  ];
  return { when: TLS_SECRET, items: env.map((one) => text.itemIf(TLS_SECRET, one)) };
}

/** The gateway's Deployment with the port and the Secret. */
export function markGatewayTls(text: TemplateText, workload: Workload): Workload {
  const { spec } = workload;
  const pod = spec.template.spec;
  const add = (list: readonly unknown[] | undefined, item: object): readonly unknown[] => [
    ...(list ?? []),
    text.itemIf(TLS_SECRET, item),
  ];
  const containers = pod.containers.map((container) => ({
    ...container,
    ports: add(container.ports, { name: TLS_PORT.name, containerPort: TLS_PORT.number }),
    volumeMounts: add(container.volumeMounts, { name: VOLUME, mountPath: FOLDER, readOnly: true }),
  }));
  const secret = { secretName: text.value(`${TLS_SECRET} | quote`), defaultMode: 0o440 };
  const volumes = add(pod.volumes, { name: VOLUME, secret });
  const template = { ...spec.template, spec: { ...pod, containers, volumes } };
  return { ...workload, spec: { ...spec, template } };
}
