// Functions that between them set every field that a Knative Service can carry.
import type { ClassRuntime, ClassRuntimeSpec, FunctionSpec } from "#api/oaas/v1alpha1/index.ts";

/** A function spec with only the required fields. */
export const PLAIN: FunctionSpec = { name: "plain", provision: { knative: { image: "plain:1" } } };

/** A function that sets all remaining fields. */
export const FULL: FunctionSpec = {
  name: `Cart.${"long".repeat(25)}`,
  timeoutMs: 600_000,
  provision: {
    knative: {
      image: "registry.example.com/cart:1.4",
      command: ["/cart"],
      args: ["--verbose"],
      port: 9000,
      protocol: "Http",
      minScale: 1,
      maxScale: 20,
      concurrency: 1000,
      env: [
        { name: "PORT", value: "9000" },
        { name: "EMPTY" },
        { name: "TOKEN", valueFrom: { secretKeyRef: { name: "cart", key: "a", optional: true } } },
        { name: "PROFILE", valueFrom: { configMapKeyRef: { name: "cart", key: "b" } } },
      ],
      envFrom: [{ prefix: "P_", configMapRef: { name: "all" } }, { secretRef: { name: "keys" } }],
      resources: { requests: { cpu: "0.25", memory: "0.5Gi" }, limits: { memory: "1Gi" } },
      probes: {
        readiness: { grpc: { service: "cart" }, initialDelaySeconds: 1, successThreshold: 2 },
        liveness: { httpGet: { path: "/live" }, periodSeconds: 6 },
        startup: { exec: { command: ["/cart", "check"] }, failureThreshold: 30 },
      },
      volumes: [
        { name: "scratch", mountPath: "/s", emptyDir: { medium: "Memory", sizeLimit: "64Mi" } },
        { name: "presets", mountPath: "/p", configMap: { name: "presets", optional: true } },
        { name: "licenses", mountPath: "/l", readOnly: true, secret: { name: "licenses" } },
      ],
      serviceAccountName: "cart",
      imagePullPolicy: "Always",
      imagePullSecrets: [{ name: "registry" }],
    },
  },
};

/** A runtime without data and with the template Knative. */
export function runtimeOf(name: string, spec: Partial<ClassRuntimeSpec>) {
  return {
    apiVersion: "oaas.io/v1alpha1",
    kind: "ClassRuntime",
    metadata: { name, namespace: "default" },
    spec: { class: `shop.${name}`, templateHint: "Knative", addons: [], ...spec },
  } satisfies ClassRuntime;
}
