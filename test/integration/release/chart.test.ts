// The Helm chart of a release: the same objects as its manifests, and values that reach them.
import { readFile, writeFile } from "node:fs/promises";

import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";
import type { NetworkPolicySpec } from "kubernetes-types/networking/v1.js";

import { MANAGED_BY } from "#api/meta/index.ts";
import { PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";
import type { Manifest } from "#hack/release/chart/manifest.ts";
import { kustomize, objectsOf, withImages } from "#hack/release/config.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/headers.ts";

import { ROOT, SOURCE, UnpackedRelease, VALUES } from "./unpacked.ts";

jest.setTimeout(300_000);

let release: UnpackedRelease;

beforeAll(async () => {
  release = await UnpackedRelease.make();
});

afterAll(async () => await release?.remove());

/**
 * Returns the objects by kind, namespace and name, without the intended differences between the
 * forms.
 */
function comparable(text: string): Readonly<Record<string, object>> {
  const found = objectsOf(text).map((object) => {
    const { kind, metadata } = object;
    const { labels: _, annotations: __, ...rest } = metadata;
    return [`${kind} ${metadata.namespace ?? ""}/${metadata.name}`, { ...object, metadata: rest }];
  });
  return Object.fromEntries(found) as Readonly<Record<string, object>>;
}

describe("the chart", () => {
  it("passes helm lint", async () => {
    expect(await release.helm(["lint", "--strict", release.chart])).toContain("0 chart(s) failed");
  });

  it("is by default what install.yaml and crds.yaml are", async () => {
    const read = (name: string): Promise<string> => readFile(release.path(name), "utf8");
    const wanted = comparable(`${await read("install.yaml")}\n---\n${await read("crds.yaml")}`);
    expect(comparable(await release.template())).toEqual(wanted);
  });

  it("with a watched namespace is what the overlay for it is", async () => {
    const overlay = withImages(await kustomize(ROOT, "config/overlays/namespaced"), SOURCE);
    const args = ["--set", "watchNamespaces={shop}", "--set", "crds.install=false"];
    expect(comparable(await release.template(...args))).toEqual(comparable(overlay));
  });

  it("lets only the installed operators read only the watched Namespaces", async () => {
    const args = ["--set", "watchNamespaces={a,b}", "--set", "rawstor.enabled=false"];
    const objects = comparable(await release.template(...args));
    expect(Object.keys(objects).filter((key) => key.includes("/rawstor-operator"))).toEqual([]);
    expect(objects["ClusterRole /oaas-operator-namespaces"]).toMatchObject({
      rules: [{ resources: ["namespaces"], resourceNames: ["a", "b"], verbs: ["get"] }],
    });
  });

  it("refuses a misspelt value by name", async () => {
    for (const path of ["gatway.replicas", "gateway.replica", "operator.resources.request"]) {
      const { code, stderr } = await release.tryHelm([
        "template",
        "oaas",
        release.chart,
        "--set",
        `${path}=1`,
      ]);
      expect({ path, code }).not.toEqual({ path, code: 0 });
      expect(stderr).toContain(`'${path.split(".").at(path.startsWith("gatway") ? 0 : -1)}'`);
    }
  });

  it.each([
    ["csi.enabled=true,rawstor.enabled=false", "csi.enabled needs rawstor.enabled"],
    ["gateway.tls.secretName=gateway-tls", "secretName"],
    ["gateway.ingress.enabled=true", "gateway.ingress.hosts: name at least one host"],
    ["gateway.httpRoute.enabled=true", "gateway.httpRoute.parentRefs: name at least one Gateway"],
  ])("%s alone is refused", async (values, message) => {
    const { code, stderr } = await release.tryHelm([
      "template",
      "oaas",
      release.chart,
      "--set",
      values,
    ]);
    expect(code).not.toBe(0);
    expect(stderr).toContain(message);
  });
});

interface Pods {
  readonly spec: {
    readonly replicas?: number;
    readonly template: {
      readonly spec: { readonly containers: readonly Readonly<Record<string, unknown>>[] };
    };
  };
}

describe("values", () => {
  let objects: readonly Manifest[];
  const find = <T>(kind: string, name: string): T =>
    objects.find((one) => one.kind === kind && one.metadata.name === name) as unknown as T;

  beforeAll(async () => {
    objects = objectsOf(await release.template("--values", await release.writeValues(VALUES)));
  });

  it("reach pods", () => {
    const operator = find<Pods>("Deployment", "oaas-operator").spec;
    expect(operator).toMatchObject({
      replicas: 3,
      template: {
        spec: { nodeSelector: { pool: "system" }, imagePullSecrets: [{ name: "registry" }] },
      },
    });
    expect(operator.template.spec.containers[0]?.["args"]).toEqual([
      "--log-level=debug",
      "--image-pull-secrets=registry",
      "--storage-class=fast",
      "--odgm-image=mirror.example/odgm@sha256:00",
    ]);
    const gateway = find<Pods>("Deployment", "gateway").spec;
    expect(gateway.replicas).toBeUndefined();
    expect(gateway.template.spec).toMatchObject({
      tolerations: [{ key: "edge", operator: "Exists" }],
      containers: [
        { image: "registry.example/oaas/gateway:1.2.3", resources: { limits: { memory: "1Gi" } } },
      ],
    });
  });

  it("reach what is in front of the gateway, and monitoring", () => {
    expect(find("Service", "gateway")).toMatchObject({
      metadata: { annotations: { "example.com/a": "1" } },
      spec: {
        type: "LoadBalancer",
        ports: [{ name: "http" }, { name: "http-80" }, { name: "public" }],
      },
    });
    const { service } = { service: { name: "gateway", port: { name: "public" } } };
    expect(find("Ingress", "gateway")).toMatchObject({
      spec: {
        ingressClassName: "nginx",
        rules: [
          { host: "a.example.com", http: { paths: [{ backend: { service } }] } },
          { host: "b.example.com", http: { paths: [{ backend: { service } }] } },
        ],
        tls: [{ secretName: "a-tls" }],
      },
    });
    expect(find("HTTPRoute", "gateway")).toMatchObject({
      spec: { parentRefs: [{ name: "public", namespace: "gateways" }], rules: [{}] },
    });
    expect(find("PodMonitor", "oaas-operator")).toMatchObject({
      metadata: { labels: { release: "prometheus" } },
    });
    const { metadata, spec } = find<{ metadata: object; spec: object }>(
      "PrometheusRule",
      "oaas-operator",
    );
    expect(metadata).toMatchObject({ labels: { release: "prometheus" } });
    const rules = JSON.stringify(spec);
    expect(rules).toContain('"runbook_url":"https://docs.example/runbooks/storage-full.md"');
    expect(rules).toContain("{{ $labels.pod }}");
    expect(find("ConfigMap", "oaas-dashboards")).toMatchObject({
      metadata: { labels: { grafana_dashboard: "1" } },
      data: { "class.json": expect.stringContaining('"legendFormat": "{{function}}"') },
    });
    expect(find("StorageClass", "rawstor")).toMatchObject({ parameters: { copies: "3" } });
    expect(find("ValidatingAdmissionPolicyBinding", "rawstor-map-protection")).toHaveProperty(
      "spec.paramRef.selector",
      {},
    );
  });
});

describe("settings of pods and clusters", () => {
  const render = async (values: object, ...args: readonly string[]) => {
    const text = await release.template("--values", await release.writeValues(values), ...args);
    const objects = objectsOf(text);
    const find = (kind: string, name: string) =>
      objects.find((one) => one.kind === kind && one.metadata.name === name);
    const pod = (name: string) => {
      const workload = find("Deployment", name) ?? find("DaemonSet", name);
      return (workload as unknown as Pods).spec.template;
    };
    const argsOf = (name: string) => pod(name).spec.containers[0]?.["args"] as readonly string[];
    return { text, find, pod, args: argsOf };
  };

  it("reach the pods and the Service", async () => {
    const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [] } };
    const service = {
      type: "LoadBalancer",
      externalTrafficPolicy: "Local",
      loadBalancerSourceRanges: ["192.0.2.0/24"],
      ipFamilyPolicy: "PreferDualStack",
    };
    const { find, pod, args } = await render({
      gateway: {
        affinity,
        priorityClassName: "high",
        podAnnotations: { "example.com/note": "a: {{ b }}" },
        podLabels: { team: "shop", "app.kubernetes.io/name": "other" },
        podSecurityContext: { runAsUser: 1000, fsGroup: null },
        extraArgs: ["--log-level=debug"],
        maxWatches: 1_000_000,
        cors: { origins: ["https://a.example", "https://b.example"], credentials: true },
        service: { ...service, nodePort: 30080, labels: { team: "shop" } },
      },
      rawstor: { forceDeletePods: false, mds: { priorityClassName: "" } },
    });
    expect(pod("gateway")).toMatchObject({
      metadata: {
        annotations: { "example.com/note": "a: {{ b }}" },
        labels: { team: "shop", "app.kubernetes.io/name": "gateway" },
      },
      spec: { affinity, priorityClassName: "high" },
    });
    expect(pod("gateway").spec).toHaveProperty("securityContext", {
      runAsNonRoot: true,
      runAsUser: 1000,
      runAsGroup: 65532,
      seccompProfile: { type: "RuntimeDefault" },
    });
    expect(args("gateway").slice(-4)).toEqual([
      "--max-watches=1000000",
      "--cors-origins=https://a.example,https://b.example",
      "--cors-credentials",
      "--log-level=debug",
    ]);
    expect(find("Service", "gateway")).toMatchObject({
      metadata: { labels: { team: "shop" } },
      spec: {
        ...service,
        ports: [{ appProtocol: "kubernetes.io/h2c" }, { nodePort: 30080 }, { port: 8081 }],
      },
    });
    expect(args("rawstor-operator")).toContain("--force-delete-pods=false");
    expect(pod("rawstor-mds").spec).not.toHaveProperty("priorityClassName");
  });

  it("name a collector to the gateway and the operators, whose spans no policy stops", async () => {
    const endpoint = "http://collector.monitoring:4317";
    const tracing = { endpoint, protocol: "grpc", samplingRatio: 0, allClasses: true };
    const { text, pod, args } = await render({ tracing });
    const collector = [
      { name: "OTEL_EXPORTER_OTLP_ENDPOINT", value: endpoint },
      { name: "OTEL_EXPORTER_OTLP_PROTOCOL", value: "grpc" },
    ];
    expect(pod("gateway").spec).toHaveProperty("containers.0.env", [
      ...collector,
      { name: "OTEL_TRACES_SAMPLER", value: "parentbased_traceidratio" },
      { name: "OTEL_TRACES_SAMPLER_ARG", value: "0" },
    ]);
    for (const name of ["oaas-operator", "rawstor-operator"]) {
      expect(pod(name).spec).toHaveProperty("containers.0.env", expect.arrayContaining(collector));
    }
    expect(args("oaas-operator")).toContain("--trace-all-classes");
    expect(text).not.toMatch(/^\s*- Egress$/m);
  });

  it("add the remote API to the Zenoh router, for the same peers", async () => {
    const zenoh = { enabled: true, remoteApi: true };
    await expect(render({ zenoh })).rejects.toThrow("set zenoh.image");
    const { find, pod } = await render({
      zenoh: { ...zenoh, image: "mirror.example/bridge:1" },
      networkPolicy: { zenoh: [] },
    });
    expect(pod("zenoh").spec).toHaveProperty("containers.0.args", [
      '--cfg=mode:"router"',
      "--no-multicast-scouting",
    ]);
    expect(pod("zenoh").spec).toHaveProperty("containers.0.ports.1.containerPort", 10_000);
    expect(find("Service", "zenoh")).toHaveProperty("spec.ports.1.port", 10_000);
    expect(find("NetworkPolicy", "zenoh")).toHaveProperty("spec.ingress.1", {
      ports: [{ port: "remote-api" }],
      from: [expect.objectContaining({ namespaceSelector: {} })],
    });
  });

  it("add a Zenoh router with one pod, which only the given peers and our pods reach", async () => {
    const peer = { ipBlock: { cidr: "192.0.2.0/24" } };
    const zenoh = { enabled: true, image: "mirror.example/zenoh:1" };
    const { find, pod } = await render({ zenoh, networkPolicy: { zenoh: [peer] } });
    expect(pod("zenoh").spec).toHaveProperty("containers.0.image", zenoh.image);
    expect(find("Deployment", "zenoh")).not.toHaveProperty("spec.replicas");
    expect(find("Service", "zenoh")).toHaveProperty("spec.ports.0.port", 7447);
    expect(JSON.stringify([pod("zenoh"), find("Service", "zenoh")])).not.toMatch(
      /remote-api|--cfg/,
    );
    expect(find("NetworkPolicy", "zenoh")).toHaveProperty("spec.ingress.0.from", [
      expect.objectContaining({ namespaceSelector: {} }),
      peer,
    ]);
  });

  it("serve sites, and add a relay with the gateway's image, only where they ask for it", async () => {
    const plain = await render({});
    expect(JSON.stringify(plain.pod("oaas-operator"))).not.toContain("--sites");
    const relay = { enabled: true, service: { type: "NodePort", nodePort: 30444 } };
    const { find, pod } = await render({ sites: { enabled: true }, relay });
    expect(JSON.stringify(pod("oaas-operator"))).toContain('"--sites"');
    expect(pod("relay").spec).toHaveProperty(
      "containers.0.image",
      expect.stringContaining("/gateway:"),
    );
    expect(find("Service", "relay")).toMatchObject({
      spec: { type: "NodePort", ports: [{ port: 8444, nodePort: 30444 }] },
    });
    await expect(render({ relay })).rejects.toThrow("relay.enabled needs sites.enabled");
  });

  it("fit the relay to a cloud load balancer", async () => {
    const withRelay = (relay: object) =>
      render({ sites: { enabled: true }, relay: { enabled: true, ...relay } });
    const service = {
      loadBalancerClass: "example.com/nlb",
      externalTrafficPolicy: "Local",
      ipFamilyPolicy: "PreferDualStack",
    };
    const given = await withRelay({ minReadySeconds: 0, shutdownDelaySeconds: 400, service });
    expect(given.pod("relay").spec).toMatchObject({
      terminationGracePeriodSeconds: 430,
      containers: [{ lifecycle: { preStop: { sleep: { seconds: 400 } } } }],
    });
    expect(given.find("Service", "relay")).toMatchObject({ spec: service });
    expect(given.find("Deployment", "relay")).toHaveProperty("spec.minReadySeconds", 0);
    const older = await withRelay({
      minReadySeconds: null,
      shutdownDelaySeconds: null,
      service: null,
    });
    expect(older.find("Deployment", "relay")).toHaveProperty("spec.minReadySeconds", 30);
    expect(older.text).toEqual((await withRelay({})).text);
  });

  it.each([
    ["relay", "NodePort", "loadBalancerSourceRanges", ["192.0.2.0/24"]],
    ["gateway", "ClusterIP", "loadBalancerSourceRanges", ["192.0.2.0/24"]],
    ["relay", "ClusterIP", "loadBalancerClass", "example.com/nlb"],
  ])("refuse a %s Service of type %s with %s", async (name, type, key, value) => {
    const values = { sites: { enabled: true }, [name]: { service: { type, [key]: value } } };
    await expect(render(values, "--set", "relay.enabled=true")).rejects.toThrow(
      `${name}.service.${key} works only with the type LoadBalancer`,
    );
  });

  it("move every path of the driver to the kubelet's folder", async () => {
    const { pod } = await render({ csi: { enabled: true, kubeletDir: "/var/lib/k0s/kubelet/" } });
    for (const name of ["csi-node", "csi-keeper"]) {
      expect(JSON.stringify(pod(name))).not.toContain("/var/lib/kubelet");
      expect(JSON.stringify(pod(name))).toMatch(/"path":"\/var\/lib\/k0s\/kubelet("|\/plugins)/);
    }
  });

  it("keep the driver off Windows nodes, also with a selector of the user", async () => {
    const { pod } = await render({ csi: { enabled: true, node: { nodeSelector: { pool: "a" } } } });
    for (const name of ["csi-node", "csi-keeper"]) {
      expect(JSON.stringify(pod(name))).toContain('{"kubernetes.io/os":"linux","pool":"a"}');
    }
  });

  it("name no user or group id on OpenShift, which is found by its API", async () => {
    const onOpenShift = ["--api-versions", "security.openshift.io/v1"];
    const values = { csi: { enabled: true }, crds: { install: false } };
    const { text, find, args } = await render(values, ...onOpenShift);
    expect(text).not.toContain("65532");
    expect(find("RoleBinding", "csi-node-privileged")).toBeDefined();
    for (const name of ["oaas-operator", "rawstor-operator"]) {
      expect(args(name)).toContain("--user-ids=assigned");
    }
    const plain = await render({ ...values, openshift: false }, ...onOpenShift);
    expect(plain.text).toContain("65532");
    expect(plain.find("RoleBinding", "csi-node-privileged")).toBeUndefined();
  });

  it("have a VolumeSnapshotClass only where its CRD is, unless a value decides", async () => {
    const withCrds = ["--api-versions", "snapshot.storage.k8s.io/v1"];
    const classOf = async (snapshotClass: object | null, ...args: readonly string[]) => {
      const { find } = await render({ csi: { enabled: true, snapshotClass } }, ...args);
      return find("VolumeSnapshotClass", "rawstor");
    };
    const like = (isDefault: string, deletionPolicy: string) => {
      const annotations = { "snapshot.storage.kubernetes.io/is-default-class": isDefault };
      return { driver: "csi.rawstor.io", deletionPolicy, metadata: { annotations } };
    };
    expect(await classOf({})).toBeUndefined();
    expect(await classOf({ create: false }, ...withCrds)).toBeUndefined();
    expect(await classOf(null, ...withCrds)).toMatchObject(like("true", "Delete"));
    const chosen = { create: true, isDefault: false, deletionPolicy: "Retain" };
    expect(await classOf(chosen)).toMatchObject(like("false", "Retain"));
  });

  it("keep their defaults when --reuse-values brings none of them", async () => {
    const absent = { priorityClassName: null, podSecurityContext: null, podLabels: null };
    const { text } = await render({
      networkPolicy: null,
      gateway: { tls: null, cors: null, extraArgs: null, ...absent },
      rawstor: { forceDeletePods: null, mds: absent },
      csi: { enabled: true, kubeletDir: null, node: absent, sidecars: { snapshotter: null } },
    });
    expect(text).toEqual((await render({ csi: { enabled: true } })).text);
  });
});

describe("access to the gateway", () => {
  const ingress = { enabled: true, hosts: ["oaas.example.com"] };
  const httpRoute = { enabled: true, parentRefs: [{ name: "public" }] };
  const tls = { secretName: "gateway-server-tls" };
  const render = async (values: object, ...args: readonly string[]): Promise<string> => {
    const path = await release.writeValues({ crds: { install: false }, ...values });
    return await release.template("--values", path, ...args);
  };
  const find = (text: string, kind: string): Manifest | undefined =>
    objectsOf(text).find((one) => one.kind === kind);

  it("with TLS is what the kustomize component makes", async () => {
    const kustomization = {
      resources: ["overlays/production", "optional/ingress"],
      components: ["optional/gateway-tls"],
    };
    await writeFile(release.path("kustomize", "kustomization.yaml"), JSON.stringify(kustomization));
    const wanted = await kustomize(release.path(), "kustomize");
    const text = await render({ gateway: { ingress, tls } });
    expect(comparable(text)).toEqual(comparable(wanted));
    for (const form of [text, wanted]) {
      expect(find(form, "Ingress")).toMatchObject({
        metadata: { annotations: { "nginx.ingress.kubernetes.io/backend-protocol": "HTTPS" } },
        spec: {
          rules: [{ http: { paths: [{ backend: { service: { port: { name: "https" } } } }] } }],
        },
      });
    }
  });

  it("through the HTTPRoute carries no credential of a class", async () => {
    const requestHeaderModifier = { remove: [CALLER_HEADER, PRINCIPAL_HEADER] };
    expect(find(await render({ gateway: { httpRoute } }), "HTTPRoute")).toMatchObject({
      spec: { rules: [{ filters: [{ type: "RequestHeaderModifier", requestHeaderModifier }] }] },
    });
  });

  it("and to targets and metrics is narrowed, and our own pods stay admitted", async () => {
    const proxy = { ipBlock: { cidr: "192.0.2.0/24" } };
    const prometheus = { namespaceSelector: { matchLabels: { team: "monitoring" } } };
    const networkPolicy = {
      gateway: [],
      gatewayTls: [proxy],
      ost: [],
      mds: [],
      metrics: [prometheus],
    };
    const objects = objectsOf(await render({ gateway: { tls }, networkPolicy }));
    const peers = objects
      .filter(({ kind }) => kind === "NetworkPolicy")
      .flatMap(
        ({ metadata, spec }) =>
          (spec as NetworkPolicySpec).ingress?.flatMap(({ ports = [], from }) =>
            ports.map(({ port }) => [`${metadata.name} ${port ?? ""}`, from] as const),
          ) ?? [],
      );
    const managed = { "app.kubernetes.io/managed-by": MANAGED_BY.oaas };
    const classPods = { namespaceSelector: {}, podSelector: { matchLabels: managed } };
    const operator = { "app.kubernetes.io/component": "operator" };
    const metrics = [{ podSelector: { matchLabels: operator } }, prometheus];
    const rawstorPods = ["rawstor-system", "rawstor-csi", "rawstor-s3"].map((name) => ({
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } },
    }));
    expect(Object.fromEntries(peers)).toMatchObject({
      "gateway http": [classPods],
      "gateway public": [classPods],
      "gateway https": [classPods, proxy],
      "gateway health": metrics,
      "oaas-operator health": metrics,
      "rawstor-operator health": metrics,
      "rawstor-mds health": metrics,
      "ost 9090": metrics,
      "ost 7777": rawstorPods,
      "rawstor-mds grpc": rawstorPods,
    });
    for (const name of ["oaas-operator", "rawstor-operator"]) {
      const pods = objects.find((one) => one.kind === "Deployment" && one.metadata.name === name);
      expect(pods).toMatchObject({ spec: { template: { metadata: { labels: operator } } } });
    }
  });

  it("needs rules if requireRules says so; a hook creates the Environment after its CRD", async () => {
    const first = find(await render({ requireRules: true }), "Environment");
    expect(first).toMatchObject({
      metadata: { name: "default", annotations: { "helm.sh/hook": "post-install" } },
      spec: { requireRules: true },
    });
    const installed = ["--api-versions", "oaas.io/v1alpha1"];
    const later = find(await render({ requireRules: false }, ...installed), "Environment");
    expect(later?.spec).toEqual({ requireRules: false });
    expect(later?.metadata.annotations).toEqual({ "helm.sh/resource-policy": "keep" });
  });

  it.each<readonly [object, readonly string[]]>([
    [{}, []],
    [{ httpRoute }, ["open to everyone"]],
    [{ ingress, tls }, ["open to everyone"]],
    [{ ingress }, ["open to everyone"]],
    [{ service: { type: "NodePort" } }, ["open to everyone", "clear text"]],
    [{ service: { type: "LoadBalancer" } }, ["open to everyone", "clear text"]],
  ])("with %j is warned of: %j", async (gateway, warnings) => {
    const values = await release.writeValues({ gateway });
    const [, ...found] = (await release.notes("--values", values)).split("WARNING");
    expect(found).toEqual(warnings.map((warning) => expect.stringContaining(warning)));
  });
});

it("helm show readme lists every value with its default", async () => {
  const readme = await release.helm(["show", "readme", release.chart]);
  expect(readme).toContain('| `csi.kubeletDir` | `"/var/lib/kubelet"` |');
});
