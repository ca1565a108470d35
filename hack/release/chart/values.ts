// The values of the chart. Defaults of replicas, resources and placement are those of config/.
import { assert } from "#api/base/index.ts";
import { DEFAULT_POD_ALLOWANCE } from "#controllers/objects/index.ts";

import { isWorkload, type Manifest, type Workload } from "./manifest.ts";
import { networkPolicyValues } from "./network-policy-values.ts";
import type { Group, Value } from "./schema.ts";
import {
  AFFINITY,
  closed,
  group,
  listOf,
  NAME,
  oneOf,
  RESOURCES,
  SWITCH,
  TEXT,
  TEXT_MAP,
  TOLERATIONS,
  value,
} from "./schema.ts";
import { shutdownDelayOf } from "./shutdown-delay.ts";
import { tracingValues } from "./tracing.ts";
import { KUBELET_DIR } from "./workload.ts";

/** The registry and version of the chart's images. */
export interface ImageSource {
  readonly registry: string;
  readonly version: string;
}

/** Values of the pods of a workload, by its name. */
type PodValues = (workload: string) => Readonly<Record<string, Value>>;

/** All values, with defaults from these objects of config/. */
export function valuesOf(source: ImageSource, config: readonly Manifest[]): Group {
  const workload = (name: string): Workload => {
    const found = config.filter(isWorkload).find(({ metadata }) => metadata.name === name);
    assert(found !== undefined, `config/ has ${name}`);
    return found;
  };
  const pods: PodValues = (name) => podValues(workload(name));
  return group("Values of the chart oaas-operator.", {
    ...common(source),
    operator: group("The operator of packages, classes and objects.", {
      logLevel: value("Of both operators.", oneOf("debug", "info", "warn", "error"), "info"),
      ...pods("oaas-operator"),
    }),
    gateway: gateway(pods),
    ...tenants(),
    protectRetainedData: value(
      "True keeps a class from starting empty beside a retained volume of the same name.",
      SWITCH,
      false,
    ),
    deferNewFormats: value(
      "True keeps stored calls readable for the former release, so that you can roll back.\n" +
        "Meanwhile each class keeps its format, and a new class has no holds or workflows.",
      SWITCH,
      false,
    ),
    networkPolicy: networkPolicyValues(),
    rawstor: rawstor(pods),
    s3: group("S3 on Rawstor: the kinds S3Store, S3Bucket and S3Key.", {
      enabled: value("Whether the operator serves them.", SWITCH, false),
    }),
    csi: csi(pods, sidecars(workload("csi-controller"))),
    monitoring: group("Objects of the Prometheus operator, and dashboards for Grafana.", {
      enabled: value("Whether a PodMonitor, rules, alerts and dashboards exist.", SWITCH, false),
      labels: value("Labels by which Prometheus chooses monitors and rules.", TEXT_MAP, {}),
      interval: value("Time between two readings.", TEXT, "30s"),
      runbooks: value(
        "Where the folder docs/runbooks is published, for links in alerts: https://.../runbooks/",
        TEXT,
        "docs/runbooks/",
      ),
    }),
    sites: group("Classes in several clusters. Environments of one cluster need no setting.", {
      enabled: value("Whether the operator serves them.", SWITCH, false),
    }),
    relay: relay(pods, workload("relay")),
    zenoh: zenoh(pods, workload("zenoh")),
    tracing: tracingValues(),
    global: value("Of a chart that has this one as a part; not used.", { type: "object" }, {}),
  });
}

/** The values that apply to all programs. */
function common({ registry, version }: ImageSource): Group["values"] {
  return {
    image: group("Images: all have one registry and one tag.", {
      registry: value("Registry and folder of the images.", TEXT, registry),
      tag: value("Tag of all images.", TEXT, version),
      pullPolicy: value("When nodes pull.", oneOf(...PULL_POLICIES), "IfNotPresent"),
      references: value(
        "Whole references of single images by name, for digests:\n" +
          "{ odgm: REGISTRY/odgm@sha256:... }.",
        closed(Object.fromEntries(IMAGES.map((name) => [name, TEXT]))),
        {},
      ),
    }),
    imagePullSecrets: value(
      "Secrets for the registry, such as [{ name: registry }]. They must exist in oaas-system,\n" +
        "rawstor-system, rawstor-csi and in each namespace with packages.",
      listOf({ ...closed({ name: NAME }), required: ["name"] }),
      [],
    ),
    watchNamespaces: value("Namespaces that are served; all if empty.", listOf(NAME), []),
    storageClass: value(
      "StorageClass of objects whose class names none; the cluster's default if empty.",
      TEXT,
      "",
    ),
    openshift: value(
      "True leaves user and group ids of all pods to OpenShift; null asks the cluster.",
      { type: ["boolean", "null"] },
      null,
    ),
    leaveMesh: value(
      "True keeps the pods of the platform and of classes out of Istio and Linkerd.\n" +
        "A change restarts them.",
      SWITCH,
      false,
    ),
    crds: group("Custom resource definitions. An uninstall keeps them.", {
      install: value("False where crds.yaml is applied separately.", SWITCH, true),
    }),
    namespaces: group("The namespaces oaas-system and rawstor-system. An uninstall keeps them.", {
      create: value("False where they exist already.", SWITCH, true),
    }),
  };
}

/** The values that restrict the authors of packages. */
function tenants(): Group["values"] {
  return {
    requireRules: value(
      "True refuses packages without rules. With true or false, the chart owns the Environment\n" +
        "default; null leaves that to you.",
      { type: ["boolean", "null"] },
      null,
    ),
    requireCollectionRules: value(
      "True keeps hand-written OdgmCollections without rules out of the gateway.",
      SWITCH,
      false,
    ),
    restrictFunctionUrls: value(
      "True gives a staticUrl no credential unless it opts in, and lets the gateway call only\n" +
        "functionHosts and the Services that the operator has made.",
      SWITCH,
      false,
    ),
    allowedPodSettings: value(
      "Pod settings that tenants may use, each as [NAMESPACE/]FIELD[:VALUE], such as\n" +
        '"shop/tolerations:gpu=*". ["*"] allows all, [] none, and null\n' +
        `${DEFAULT_POD_ALLOWANCE.join(", ")}.`,
      { ...listOf(TEXT), type: ["array", "null"] },
      null,
    ),
    functionHosts: value(
      "Names, *.domains, addresses and CIDR ranges for restrictFunctionUrls.",
      listOf(TEXT),
      [],
    ),
  };
}

function gateway(pods: PodValues): Group {
  return group("The gateway: REST and gRPC on one port.", {
    ...pods("gateway"),
    service: group("Its Service.", {
      type: value("How it is reached.", oneOf(...SERVICE_TYPES), "ClusterIP"),
      loadBalancerClass: value("Class of a LoadBalancer.", TEXT, ""),
      loadBalancerIP: value("Address of a LoadBalancer, where its provider takes one.", TEXT, ""),
      loadBalancerSourceRanges: value("CIDRs that may reach a LoadBalancer.", listOf(TEXT), []),
      externalTrafficPolicy: value(
        "Local keeps the client's address; for NodePort and LoadBalancer.",
        oneOf("", "Cluster", "Local"),
        "",
      ),
      publicOnPort80: value("True makes port 80 ignore the credentials of classes.", SWITCH, false),
      nodePort: value("Node port of port 80; any if null.", PORT_OR_NULL, null),
      clusterIP: value("Address in the cluster; any if empty.", TEXT, ""),
      ipFamilyPolicy: value("The cluster's default if empty.", oneOf(...IP_FAMILY_POLICIES), ""),
      ipFamilies: value("IPv4, IPv6 or both, in order.", listOf(oneOf("IPv4", "IPv6")), []),
      sessionAffinity: value("ClientIP keeps a client on one pod.", oneOf(...AFFINITIES), ""),
      annotations: value("Annotations of the Service.", TEXT_MAP, {}),
      labels: value("Further labels of the Service.", TEXT_MAP, {}),
    }),
    tls: gatewayTls(),
    maxWatches: value(
      "Streams of watches per pod; 5000 if null.",
      { type: ["integer", "null"], minimum: 1, maximum: 1_000_000 },
      null,
    ),
    ...gatewayCallers(),
    ingress: group("An Ingress in front of it.", {
      enabled: value("Whether there is one.", SWITCH, false),
      className: value("IngressClass; the cluster's default if empty.", TEXT, ""),
      hosts: value("Hosts that it answers for.", listOf(TEXT), []),
      annotations: value("Annotations of the Ingress.", TEXT_MAP, {}),
      tls: value(
        "Certificates, such as [{ hosts: [oaas.example.com], secretName: oaas-tls }].",
        listOf(closed({ hosts: listOf(TEXT), secretName: NAME })),
        [],
      ),
    }),
    httpRoute: group("An HTTPRoute of the Gateway API to it.", {
      enabled: value("Whether there is one.", SWITCH, false),
      parentRefs: value(
        "Gateways, such as [{ name: public, namespace: gateways }].",
        listOf({
          ...closed({ name: NAME, namespace: NAME, sectionName: TEXT, port: { type: "integer" } }),
          required: ["name"],
        }),
        [],
      ),
      hostnames: value("Hosts that it answers for; all if empty.", listOf(TEXT), []),
      annotations: value("Annotations of the HTTPRoute.", TEXT_MAP, {}),
    }),
  });
}

function gatewayTls(): Group {
  return group("Port 8443 with TLS. The Ingress then uses it.", {
    secretName: value(
      "Secret in oaas-system with tls.crt and tls.key; no TLS if empty. The name gateway-tls\n" +
        "belongs to the operator.",
      { ...TEXT, not: { const: "gateway-tls" } },
      "",
    ),
    nodePort: value("Node port of port 8443; any if null.", PORT_OR_NULL, null),
  });
}

function rawstor(pods: PodValues): Group {
  return group("Rawstor storage: targets on disks of nodes, and volumes on them.", {
    enabled: value("Whether it is installed.", SWITCH, true),
    allowedPathPrefixes: value(
      "Folders of nodes under which the path of an OstTarget may lie; /var/lib/rawstor/disks\n" +
        "if empty. Talos: [/var/mnt].",
      listOf({ type: "string", pattern: "^(/[A-Za-z0-9._-]+)+/?$" }),
      [],
    ),
    forceDeletePods: value(
      "Whether pods of a dead node are force-deleted once all their volumes are fenced.",
      SWITCH,
      true,
    ),
    publishedProtocol: value(
      "Default of an OstTarget's publishedProtocol, which has no authentication.",
      SWITCH,
      true,
    ),
    requireAdoptableBy: value(
      "True refuses the adoption of a retained volume that is reserved for no namespace.",
      SWITCH,
      false,
    ),
    rebalance: value("True moves copies from fuller targets to emptier ones.", SWITCH, false),
    operator: group("Its operator.", pods("rawstor-operator")),
    mds: group("The service that tells clients where volumes are.", {
      ...pods("rawstor-mds"),
      requireTls: value("True refuses connections without TLS.", SWITCH, false),
    }),
  });
}

function gatewayCallers(): Group["values"] {
  return {
    cors: group("Calls from web pages of other origins.", {
      origins: value('Such as [https://shop.example], or ["*"] for all.', listOf(TEXT), []),
      credentials: value('Whether their cookies count; not with "*".', SWITCH, false),
    }),
    checkOrigins: value("True refuses calls and writes from unlisted origins.", SWITCH, false),
    sockets: value("True accepts WebSockets, which bypass path rules of a proxy.", SWITCH, false),
    sandboxResponses: value(
      "True keeps browsers from running scripts in responses.",
      SWITCH,
      false,
    ),
    publicUrl: value("The address in the URL that an http method sees.", TEXT, ""),
    trustedProxies: value("CIDR ranges of proxies whose X-Forwarded-For counts.", listOf(TEXT), []),
    idleTimeoutSeconds: value(
      "How long an idle HTTP/1.1 connection is kept; 75 if null. Google's load balancers need 620.",
      { type: ["integer", "null"], minimum: 1, maximum: 86_400 },
      null,
    ),
  };
}

function relay(pods: PodValues, workload: Workload): Group {
  return group("The relay, through which other clusters reach data pods. Needs sites.enabled.", {
    enabled: value("Whether it is installed.", SWITCH, false),
    ...pods("relay"),
    shutdownDelaySeconds: value(
      "Seconds for a load balancer to deregister a deleted pod, which serves meanwhile.",
      { type: "integer", minimum: 1, maximum: 3_600 },
      shutdownDelayOf(workload),
    ),
    service: group("Its Service, whose address is the peerAddress of this cluster.", {
      type: value("How it is reached.", oneOf(...SERVICE_TYPES), "LoadBalancer"),
      loadBalancerClass: value("Class of a LoadBalancer.", TEXT, ""),
      loadBalancerSourceRanges: value("CIDRs that may reach a LoadBalancer.", listOf(TEXT), []),
      externalTrafficPolicy: value(
        "Local keeps the client's address; for NodePort and LoadBalancer.",
        oneOf("", "Cluster", "Local"),
        "",
      ),
      ipFamilyPolicy: value("The cluster's default if empty.", oneOf(...IP_FAMILY_POLICIES), ""),
      nodePort: value("Node port of port 8444; any if null.", PORT_OR_NULL, null),
      annotations: value("Annotations of the Service.", TEXT_MAP, {}),
    }),
  });
}

function zenoh(pods: PodValues, { spec }: Workload): Group {
  const address = "zenoh.oaas-system.svc:7447";
  return group(`A Zenoh router. List ${address} in zenohRouters of an Environment.`, {
    enabled: value("Whether it is installed.", SWITCH, false),
    image: value("Its image.", TEXT, spec.template.spec.containers[0]?.image),
    remoteApi: value(
      "Serves oaas/zenoh on port 10000. The image must run zenoh-bridge-remote-api.",
      SWITCH,
      false,
    ),
    ...pods("zenoh"),
  });
}

function csi(pods: PodValues, images: Group["values"]): Group {
  return group("Rawstor volumes in pods. Needs privileged pods in rawstor-csi.", {
    enabled: value("Whether the driver is installed.", SWITCH, false),
    kubeletDir: value(
      "The kubelet's root folder. k0s: /var/lib/k0s/kubelet;\n" +
        "MicroK8s: /var/snap/microk8s/common/var/lib/kubelet.",
      { type: "string", pattern: "^(/[A-Za-z0-9._-]+)+/?$" },
      KUBELET_DIR,
    ),
    controller: group("Makes volumes for claims.", pods("csi-controller")),
    node: group("Mounts volumes; runs on every node.", pods("csi-node")),
    sidecars: group("Images of the Kubernetes project.", images),
    storageClass: group(
      "StorageClass rawstor. Copies and failure domain cannot be changed later.",
      {
        isDefault: value("Whether claims without a class take it.", SWITCH, false),
        copies: value("Copies of each volume.", { type: "integer", minimum: 1, maximum: 8 }, 2),
        failureDomain: value("No two copies share one.", oneOf(...FAILURE_DOMAINS), "Host"),
      },
    ),
    snapshotClass: group("VolumeSnapshotClass rawstor. Needs the CRDs of external-snapshotter.", {
      create: value(
        "Whether it is installed; null installs it if the cluster has these CRDs.",
        { type: ["boolean", "null"] },
        null,
      ),
      isDefault: value("Whether snapshots of Rawstor claims take it by default.", SWITCH, true),
      deletionPolicy: value(
        "Whether the data goes with its VolumeSnapshot.",
        oneOf("Delete", "Retain"),
        "Delete",
      ),
    }),
  });
}

const PULL_POLICIES = ["Always", "IfNotPresent", "Never"] as const;
const SERVICE_TYPES = ["ClusterIP", "NodePort", "LoadBalancer"] as const;
const IP_FAMILY_POLICIES = ["", "SingleStack", "PreferDualStack", "RequireDualStack"] as const;
const AFFINITIES = ["", "None", "ClientIP"] as const;
const PORT_OR_NULL = { type: ["integer", "null"], minimum: 1, maximum: 65535 };
const FAILURE_DOMAINS = ["Target", "Host", "Rack", "Zone"] as const;

/** Names that `image.references` takes. */
const IMAGES = [
  "operator-oaas",
  "operator-rawstor",
  "gateway",
  "odgm",
  "runner",
  "mds",
  "ost",
  "csi-driver",
  "s3",
] as const;

function podValues({ spec }: Workload): Readonly<Record<string, Value>> {
  const {
    nodeSelector = {},
    tolerations = [],
    priorityClassName = "",
    containers,
  } = spec.template.spec;
  return {
    ...(spec.replicas === undefined
      ? {}
      : {
          replicas: value(
            "Number of pods; null leaves it to an autoscaler.",
            { type: "integer", minimum: 0 },
            spec.replicas,
          ),
        }),
    ...(spec.minReadySeconds === undefined
      ? {}
      : {
          minReadySeconds: value(
            "Seconds for a load balancer to register a new pod before an old one ends.",
            { type: "integer", minimum: 0, maximum: 599 },
            spec.minReadySeconds,
          ),
        }),
    resources: value("Resources of each pod.", RESOURCES, containers[0]?.resources),
    nodeSelector: value("Labels of nodes that may run them.", TEXT_MAP, nodeSelector),
    tolerations: value("Taints that they tolerate.", TOLERATIONS, tolerations),
    affinity: value("Affinity of the pods.", AFFINITY, {}),
    priorityClassName: value("PriorityClass of the pods; none if empty.", TEXT, priorityClassName),
    podAnnotations: value("Annotations of the pods.", TEXT_MAP, {}),
    podLabels: value("Further labels of the pods.", TEXT_MAP, {}),
    podSecurityContext: value(
      "Fields that replace those of the pods' security context; null removes a field.",
      { type: "object" },
      {},
    ),
    extraArgs: value("Further flags of the program.", listOf(TEXT), []),
    extraEnv: value(
      "Further variables of the program, as in a container's env.",
      listOf({ type: "object", required: ["name"] }),
      [],
    ),
  };
}

function sidecars({ spec }: Workload): Readonly<Record<string, Value>> {
  const [, ...others] = spec.template.spec.containers;
  return Object.fromEntries(
    others.map(({ name, image }) => [name, value(`Image of the ${name}.`, TEXT, image)]),
  );
}
