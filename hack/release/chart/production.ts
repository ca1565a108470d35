// The stricter settings. Each is off by default, because it would stop some existing installations.
// This one list makes values-production.yaml, and the part of the notes that names what is off.
import { Document, isMap, isScalar } from "yaml";

/** Name of the file, in the chart and in the folder of a release. */
export const PRODUCTION_FILE = "values-production.yaml";

interface StrictSetting {
  /** Path of the value. */
  readonly name: string;
  /** The value that turns a switch on. A list of peers is on if it is set to any list. */
  readonly value: boolean | readonly object[];
  /** A sentence on what the setting enforces, for a comment and for the notes. */
  readonly effect: string;
  /** The setting matters only while this switch is true. */
  readonly needs?: string;
}

const namespace = (name: string): object => ({
  namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } },
});

const RAWSTOR = "rawstor.enabled";

/** The settings, in the order of the file and of the notes. */
export const STRICT_SETTINGS: readonly StrictSetting[] = [
  { name: "requireRules", value: true, effect: "Refuses packages without rules." },
  {
    name: "requireCollectionRules",
    value: true,
    effect: "Keeps hand-written OdgmCollections without rules out of the gateway.",
  },
  {
    name: "restrictFunctionUrls",
    value: true,
    effect: "Gives a staticUrl no credential, and lets the gateway call only functionHosts.",
  },
  {
    name: "protectRetainedData",
    value: true,
    effect: "Keeps a class from starting empty beside its retained volume.",
  },
  {
    name: "gateway.checkOrigins",
    value: true,
    effect: "Refuses calls and writes from web pages of unlisted origins.",
  },
  {
    name: "gateway.sandboxResponses",
    value: true,
    effect: "Keeps the HTML of functions from running scripts.",
  },
  {
    name: "gateway.service.publicOnPort80",
    value: true,
    effect: "Makes port 80 ignore the credentials of classes.",
  },
  {
    name: "networkPolicy.egress",
    value: true,
    effect: "Lets the pods of the platform and of classes connect only to what the platform needs.",
  },
  {
    name: "networkPolicy.gateway",
    value: [],
    effect: "Admits only classes to port 8080, which accepts their credentials.",
  },
  {
    name: "networkPolicy.gatewayPublic",
    value: [
      { namespaceSelector: {} },
      ...["0.0.0.0/0", "::/0"].map((cidr) => ({ ipBlock: { cidr } })),
    ],
    effect: "Names who may reach the public port. Replace everyone by your proxy, if you have one.",
  },
  {
    name: "networkPolicy.metrics",
    value: [namespace("monitoring")],
    effect: "Admits only the namespace of Prometheus to metrics. Correct its name.",
  },
  {
    name: "networkPolicy.zenoh",
    value: [],
    effect: "Admits only classes to the Zenoh router.",
    needs: "zenoh.enabled",
  },
  {
    name: "networkPolicy.ost",
    value: [],
    effect: "Admits only Rawstor's own pods to storage targets.",
    needs: RAWSTOR,
  },
  {
    name: "networkPolicy.mds",
    value: [],
    effect: "Admits only Rawstor's own pods to mds.",
    needs: RAWSTOR,
  },
  {
    name: "rawstor.mds.requireTls",
    value: true,
    effect: "Makes mds refuse connections without TLS.",
    needs: RAWSTOR,
  },
  {
    name: "rawstor.publishedProtocol",
    value: false,
    effect: "Closes the protocol without authentication on targets that do not ask for it.",
    needs: RAWSTOR,
  },
  {
    name: "rawstor.requireAdoptableBy",
    value: true,
    effect: "Refuses the adoption of a retained volume that is reserved for no namespace.",
    needs: RAWSTOR,
  },
];

/** The text of {@link PRODUCTION_FILE}. */
export function productionValuesText(): string {
  const document = new Document({}, { aliasDuplicateObjects: false });
  document.commentBefore =
    " Every stricter setting of the chart. Give it to Helm before your own values.\n" +
    " docs/guides/install.md says what each one asks of an existing installation.";
  for (const { name, value, effect } of STRICT_SETTINGS) {
    const path = name.split(".");
    const parents = path.slice(0, -1);
    const key = document.createNode(path.at(-1));
    if (isScalar(key)) key.commentBefore = ` ${effect}`;
    if (!document.hasIn(parents)) document.setIn(parents, document.createNode({}));
    const parent = parents.length === 0 ? document.contents : document.getIn(parents);
    if (isMap(parent)) parent.add({ key, value: document.createNode(value) });
  }
  return document.toString({ lineWidth: 100 });
}

/** Template code that lists the settings that are off, and prints nothing if all are on. */
export function productionNotes(): string {
  const checks = STRICT_SETTINGS.map(({ name, value, needs }) => {
    const isOn =
      typeof value === "boolean"
        ? `(eq (toString ${valueAt(name)}) "${value}")`
        : `(kindIs "slice" ${valueAt(name)})`;
    const isOff = `and ${needs === undefined ? "true" : valueAt(needs)} (not ${isOn})`;
    return `{{- if ${isOff} }}{{ $off = append $off "${name}" }}{{ end }}`;
  });
  return `{{- $off := list }}
${checks.join("\n")}
{{- if $off }}

These settings of ${PRODUCTION_FILE} are off. On a shared cluster, turn them on:
{{ range $off }}
  {{ . }}
{{- end }}
{{- end }}
`;
}

/** The expression of a value. It is nil where the values of an older chart lack a group. */
function valueAt(name: string): string {
  return name.split(".").reduce((group, key) => `(${group}).${key}`, "$.Values");
}
